// Package reference resolves a template's external references: Availability Zones, SSM parameters,
// secrets, and exports of CloudFormation stacks.
//
// Results are cached per run and region. Throttled requests are retried; other errors get only the
// SDK's retries.
package reference

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/dynamicref"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/routine"
)

// A Resolver resolves references with one AWS configuration. It is safe for concurrent use.
type Resolver struct {
	// Warn, if set, receives warnings about resolved values.
	Warn func(text string)
	// Decrypt, if set, resolves the argument of a reference to an encrypted response.
	Decrypt func(ctx context.Context, argument string) (string, error)
	// Writes, if set, has the versions of secrets that the run wrote.
	Writes *Writes

	config aws.Config

	mu     sync.Mutex
	asked  map[string]*answer
	region map[string]*Resolver

	// revisions holds the result of [Resolver.Revision] for each parameter that SSMParameters has
	// read. Each is stored under both its name and its ARN.
	revisions sync.Map
}

type answer struct {
	done   chan struct{}
	value  any
	secret bool
	err    error
}

// New returns a resolver for the region of config.
func New(config aws.Config) *Resolver {
	return &Resolver{config: config, asked: map[string]*answer{}, region: map[string]*Resolver{}}
}

// An Error means that a reference could not be resolved.
type Error struct {
	Doing string
	Err   error
}

func (e *Error) Error() string { return e.Doing + ": " + e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }

// once calls ask once for each distinct question, which is the cache key, and shares the result
// between concurrent callers. It retries throttling, and does not cache errors, which may be
// transient.
func (r *Resolver) once(ctx context.Context, question string, ask func() (any, bool, error)) (any, bool, error) {
	r.mu.Lock()
	a, ok := r.asked[question]
	if !ok {
		a = &answer{done: make(chan struct{})}
		r.asked[question] = a
	}
	r.mu.Unlock()
	if ok {
		select {
		case <-a.done:
			return a.value, a.secret, a.err
		case <-ctx.Done():
			return nil, false, context.Cause(ctx)
		}
	}
	a.err = routine.Try(func() error { // waiters must be released even after a panic
		return retry.Do(ctx, retry.ForReading(), retry.Task{Name: question}, func(context.Context) (err error) {
			a.value, a.secret, err = ask()
			return err
		})
	})
	if a.err != nil {
		r.mu.Lock()
		delete(r.asked, question)
		r.mu.Unlock()
	}
	close(a.done)
	return a.value, a.secret, a.err
}

// in returns the resolver of another region.
func (r *Resolver) in(region string) *Resolver {
	if region == "" || region == r.config.Region {
		return r
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if o, ok := r.region[region]; ok {
		return o
	}
	config := r.config.Copy()
	config.Region = region
	o := New(config)
	o.Warn, o.Decrypt, o.Writes = r.Warn, r.Decrypt, r.Writes
	r.region[region] = o
	return o
}

// regionName validates a region, which becomes part of a host name.
var regionName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,30}$`)

// AvailabilityZones returns the sorted names of a region's zones that need no opt-in. Like
// Fn::GetAZs, it excludes Local Zones and Wavelength Zones.
func (r *Resolver) AvailabilityZones(ctx context.Context, region string) ([]string, error) {
	region = strings.ToLower(region)
	if !regionName.MatchString(region) {
		return nil, fmt.Errorf("%q is not the name of a region", region)
	}
	r = r.in(region)
	v, _, err := r.once(ctx, "zones", func() (any, bool, error) {
		out, err := ec2.NewFromConfig(r.config).DescribeAvailabilityZones(ctx, &ec2.DescribeAvailabilityZonesInput{
			Filters: []ec2types.Filter{
				{Name: aws.String("region-name"), Values: []string{region}},
				{Name: aws.String("state"), Values: []string{"available"}},
			},
		})
		if err != nil {
			return nil, false, fmt.Errorf("list the availability zones of %s: %w", region, err)
		}
		var zones []string
		for _, z := range out.AvailabilityZones {
			standard := z.ZoneType == nil || *z.ZoneType == "availability-zone"
			if standard && (z.OptInStatus == "" || z.OptInStatus == ec2types.AvailabilityZoneOptInStatusOptInNotRequired) {
				zones = append(zones, aws.ToString(z.ZoneName))
			}
		}
		if len(zones) == 0 {
			return nil, false, fmt.Errorf("%s has no availability zones that this account can use", region)
		}
		slices.Sort(zones)
		return zones, false, nil
	})
	if err != nil {
		return nil, err
	}
	return slices.Clone(v.([]string)), nil
}

// SSMParameters reads the SSM parameters behind template parameters of type
// AWS::SSM::Parameter::Value<…>. It fails if any of them is a SecureString or does not exist.
func (r *Resolver) SSMParameters(ctx context.Context, names []string) (map[string]string, error) {
	values := map[string]string{}
	for group := range slices.Chunk(slices.Compact(slices.Sorted(slices.Values(names))), 10) { // GetParameters takes at most 10 names
		out, err := retry.Read(ctx, retry.Task{}, func(ctx context.Context) (*ssm.GetParametersOutput, error) {
			return ssm.NewFromConfig(r.config).GetParameters(ctx, &ssm.GetParametersInput{Names: group})
		})
		if err != nil {
			return nil, &Error{"read SSM parameters " + strings.Join(group, ", "), err}
		}
		for _, p := range out.Parameters {
			if p.Type == ssmtypes.ParameterTypeSecureString {
				return nil, &Error{"read SSM parameter " + aws.ToString(p.Name), errors.New("template parameters do not support SecureString; use a dynamic reference")}
			}
			// Include the modification time, because a recreated parameter restarts at version 1.
			revision := fmt.Sprint(p.Version, aws.ToTime(p.LastModifiedDate).UnixMilli())
			// The request may have used the name or the ARN. SSM returns a requested version or
			// label separately, as the selector.
			for _, id := range []*string{p.Name, p.ARN} {
				if id != nil {
					key := *id + aws.ToString(p.Selector)
					values[key] = aws.ToString(p.Value)
					r.revisions.Store(key, revision)
				}
			}
		}
		var missing []string
		for _, name := range group {
			if _, ok := values[name]; !ok {
				missing = append(missing, name)
			}
		}
		if missing != nil {
			return nil, &Error{"read SSM parameters in " + r.config.Region, errors.New("found no " + strings.Join(missing, ", "))}
		}
	}
	return values, nil
}

// Revision returns a string that changes whenever a parameter read by SSMParameters is rewritten.
func (r *Resolver) Revision(name string) string {
	v, _ := r.revisions.Load(name)
	revision, _ := v.(string)
	return revision
}

// ForgetParameters clears the cached SSM parameter values.
func (r *Resolver) ForgetParameters() { r.forget("plain:", "resolve:ssm:") }

// ForgetSecrets clears the cached values of Secrets Manager secrets.
func (r *Resolver) ForgetSecrets() { r.forget("resolve:secretsmanager:") }

func (r *Resolver) forget(prefixes ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.asked, func(question string, _ *answer) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(question, prefix) })
	})
	for _, other := range r.region {
		other.forget(prefixes...)
	}
}

// Dynamic resolves {{resolve:service:reference}}. secret reports whether the text must never be
// shown or stored; it is true whenever that is in doubt.
func (r *Resolver) Dynamic(ctx context.Context, service, reference string) (text string, secret bool, err error) {
	if service == dynamicref.Response && r.Decrypt != nil {
		text, err = r.Decrypt(ctx, reference)
		return text, true, err
	}
	v, secret, err := r.once(ctx, "resolve:"+service+":"+reference, func() (any, bool, error) {
		switch service {
		case "secretsmanager":
			text, err := r.secretsManager(ctx, reference)
			return text, true, err
		case "ssm", "ssm-secure":
			return r.parameter(ctx, service, reference, true)
		}
		return nil, false, errors.New("unknown service; expected ssm, ssm-secure or secretsmanager")
	})
	if err != nil {
		return "", false, &Error{"resolve {{resolve:" + service + ":" + reference + "}}", err}
	}
	return v.(string), secret, nil
}

// DynamicIn is Dynamic in another region.
func (r *Resolver) DynamicIn(ctx context.Context, region, service, reference string) (text string, secret bool, err error) {
	if !regionName.MatchString(region) {
		return "", false, fmt.Errorf("%q is not the name of a region", region)
	}
	return r.in(region).Dynamic(ctx, service, reference)
}

// Plain reads an SSM parameter without decryption, so that a plan-only run needs no KMS access. For
// a secret parameter it returns no text, and plain is false.
func (r *Resolver) Plain(ctx context.Context, region, name string) (text string, plain bool, err error) {
	if region != "" && !regionName.MatchString(region) {
		return "", false, fmt.Errorf("%q is not the name of a region", region)
	}
	r = r.in(region)
	v, hidden, err := r.once(ctx, "plain:"+name, func() (any, bool, error) { return r.parameter(ctx, "ssm", name, false) })
	if err != nil || hidden {
		return "", false, err
	}
	return v.(string), true, nil
}

func (r *Resolver) parameter(ctx context.Context, service, name string, decrypt bool) (any, bool, error) {
	out, err := ssm.NewFromConfig(r.config).GetParameter(ctx, &ssm.GetParameterInput{Name: &name, WithDecryption: aws.Bool(decrypt)})
	if err != nil {
		return nil, false, err
	}
	kind := out.Parameter.Type
	if service == "ssm-secure" && kind != ssmtypes.ParameterTypeSecureString {
		return nil, false, errors.New("the parameter is not a SecureString; use {{resolve:ssm:…}}")
	}
	public := kind == ssmtypes.ParameterTypeString || kind == ssmtypes.ParameterTypeStringList
	if !public && kind != ssmtypes.ParameterTypeSecureString && decrypt && r.Warn != nil {
		r.Warn(fmt.Sprintf("SSM parameter %s has unknown type %q; treating its value as a secret", name, kind))
	}
	return aws.ToString(out.Parameter.Value), !public, nil
}

// secretsManager resolves id[:SecretString[:json-key[:version-stage[:version-id]]]],
// where id may be an ARN with colons of its own.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/dynamic-references-secretsmanager.html
func (r *Resolver) secretsManager(ctx context.Context, reference string) (string, error) {
	parsed := dynamicref.New(dynamicref.SecretsManager, reference)
	id, part := parsed.Name, make([]string, 4)
	copy(part, parsed.Selectors)
	switch {
	case part[0] == "SecretBinary":
		return "", errors.New("only SecretString can be referred to")
	case part[0] != "SecretString" && part[0] != "":
		return "", errors.New("expected SecretString after the secret name")
	case len(parsed.Selectors) > len(part):
		return "", errors.New("only a JSON key, version stage and version ID may follow SecretString")
	}
	key, stage, version := part[1], part[2], part[3]
	if id == "" {
		return "", errors.New("the secret name is missing")
	}

	in := &secretsmanager.GetSecretValueInput{SecretId: &id}
	if stage != "" {
		in.VersionStage = &stage
	}
	if version != "" {
		in.VersionId = &version
	}
	from := r
	if f := strings.Split(id, ":"); f[0] == "arn" {
		if len(f) != 7 || !regionName.MatchString(f[3]) {
			return "", fmt.Errorf("%s is not the ARN of a secret", id)
		}
		from = r.in(f[3])
	}
	out, err := from.secretValue(ctx, in)
	if err != nil {
		return "", err
	}
	if out.SecretString == nil {
		return "", errors.New("the secret has no string value")
	}
	if key == "" {
		return *out.SecretString, nil
	}
	// Do not include the parse error: it could quote the secret.
	o, err := value.ParseObject([]byte(*out.SecretString))
	if err != nil {
		return "", fmt.Errorf("the secret is not a JSON object, so it has no key %s", key)
	}
	v, ok := o.Get(key)
	if !ok {
		return "", fmt.Errorf("the secret has no key %s", key)
	}
	if text, ok := value.Text(v); ok {
		return text, nil
	}
	return value.JSON(v), nil
}

// ErrNoExport means that no CloudFormation stack exports the name.
var ErrNoExport = errors.New("no such export")

// Export reads an export of a stack that CloudFormation deployed.
func (r *Resolver) Export(ctx context.Context, name string) (string, error) {
	v, _, err := r.once(ctx, "exports", func() (any, bool, error) {
		exports := map[string]string{}
		pages := cloudformation.NewListExportsPaginator(cloudformation.NewFromConfig(r.config), &cloudformation.ListExportsInput{})
		for page, err := range paging.All(ctx, pages) {
			if err != nil {
				return nil, false, fmt.Errorf("list CloudFormation's exports in %s: %w", r.config.Region, err)
			}
			for _, e := range page.Exports {
				exports[aws.ToString(e.Name)] = aws.ToString(e.Value)
			}
		}
		return exports, false, nil
	})
	if err != nil {
		return "", err
	}
	text, ok := v.(map[string]string)[name]
	if !ok {
		return "", fmt.Errorf("export %s in %s: %w", name, r.config.Region, ErrNoExport)
	}
	return text, nil
}

// StackOutput reads an output of a stack that CloudFormation deployed.
func (r *Resolver) StackOutput(ctx context.Context, stack, output, region string) (string, error) {
	r = r.in(region)
	v, _, err := r.once(ctx, "stack:"+stack, func() (any, bool, error) {
		out, err := cloudformation.NewFromConfig(r.config).DescribeStacks(ctx, &cloudformation.DescribeStacksInput{StackName: &stack})
		if err != nil {
			return nil, false, fmt.Errorf("describe CloudFormation stack %s in %s: %w", stack, r.config.Region, err)
		}
		outputs := map[string]string{}
		for _, s := range out.Stacks {
			for _, o := range s.Outputs {
				outputs[aws.ToString(o.OutputKey)] = aws.ToString(o.OutputValue)
			}
		}
		return outputs, false, nil
	})
	if err != nil {
		return "", err
	}
	text, ok := v.(map[string]string)[output]
	if !ok {
		return "", fmt.Errorf("stack %s in %s has no output %s: %w", stack, r.config.Region, output, ErrNoExport)
	}
	return text, nil
}
