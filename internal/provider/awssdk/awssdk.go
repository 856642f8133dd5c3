// Package awssdk defines the resource types that are provisioned directly through the AWS SDK.
//
// Files are named after services. A definition holds only type-specific behavior; [provider.Driver]
// handles names, tags, retries and waits, and checks that every property is supported. A binding
// ([provider.Binding]) maps template properties to the input of an SDK call.
//
// A comment such as "a queue is identified by its URL" gives the format of the physical ID. That
// format must not change, because existing state uses it. SDK operations are referenced statically,
// so that the linker can drop the unused ones.
package awssdk

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"golang.org/x/sync/errgroup"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/routine"
)

// Resources returns the definitions of all types in this package.
func Resources() []provider.Resource {
	return slices.Concat(
		sqsResources(),
		snsResources(),
		iamResources(),
		lambdaResources(),
		s3Resources(),
		dynamodbResources(),
		logsResources(),
		ssmResources(),
		eventsResources(),
		stepFunctionsResources(),
		cloudwatchResources(),
		secretsManagerResources(),
		kmsResources(),
		ec2Resources(),
		route53Resources(),
		apiGatewayResources(),
		apiGatewayV2Resources(),
		elbv2Resources(),
		ecsResources(),
		cloudFrontResources(),
		cognitoResources(),
		kinesisResources(),
		firehoseResources(),
		ecrResources(),
		codeBuildResources(),
		autoScalingResources(),
		rdsResources(),
		schedulerResources(),
		glueResources(),
		cloudTrailResources(),
		appSyncResources(),
		efsResources(),
		elastiCacheResources(),
		acmResources(),
		cloudMapResources(),
		wafResources(),
	)
}

// maxConcurrentCalls limits the concurrent calls for one resource.
const maxConcurrentCalls = 8

// forEach calls do concurrently for each element, waits for all calls, and returns the first error.
// A failure does not cancel the other calls.
func forEach[T any](ctx context.Context, list []T, do func(context.Context, T) error) error {
	var g errgroup.Group
	g.SetLimit(maxConcurrentCalls)
	for _, e := range list {
		step := func(ctx context.Context) error { return do(ctx, e) }
		g.Go(func() error { return routine.Try(func() error { return retry.Step(ctx, step) }) })
	}
	return g.Wait()
}

// arn builds the ARN of a resource in the stack's region and account.
func arn(r *provider.Request, service, resource string) string {
	return fmt.Sprintf("arn:%s:%s:%s:%s:%s", r.Stack.Partition, service, r.Stack.Region, r.Stack.AccountID, resource)
}

// names returns the physical name of each request.
func names(rs []*provider.Request) []string {
	var all []string
	for _, r := range rs {
		all = append(all, r.Name)
	}
	return all
}

// globalARN builds an ARN without a region, for a global service such as IAM or CloudFront.
func globalARN(r *provider.Request, service, resource string) string {
	return fmt.Sprintf("arn:%s:%s::%s:%s", r.Stack.Partition, service, r.Stack.AccountID, resource)
}

// urlSuffix is the domain of the stack's partition.
func urlSuffix(r *provider.Request) string {
	switch r.Stack.Partition {
	case "aws-cn":
		return "amazonaws.com.cn"
	case "aws-iso":
		return "c2s.ic.gov"
	case "aws-iso-b":
		return "sc2s.sgov.gov"
	case "aws-iso-e":
		return "cloud.adc-e.uk"
	case "aws-iso-f":
		return "csp.hci.ic.gov"
	case "aws-eusc":
		return "amazonaws.eu"
	}
	return "amazonaws.com"
}

// byID returns a binding that puts the physical ID in the named fields of an SDK input, and sends
// no properties.
func byID[In any](members ...string) *provider.Binding[In] {
	return provider.Bind[In](provider.Only(), provider.ID(members...))
}

// createBy returns a Create function that makes one call and takes the physical ID from the
// response.
func createBy[C, In, Out, O any](client func(*provider.Session) *C, op provider.Operation[C, In, Out, O], in *provider.Binding[In], id func(*Out) *string) func(context.Context, *provider.Request) (provider.Created, error) {
	return func(ctx context.Context, r *provider.Request) (provider.Created, error) {
		out, err := provider.Invoke(ctx, r, client, op, in)
		if err != nil {
			return provider.Created{}, err
		}
		return provider.Created{PhysicalID: aws.ToString(id(out))}, nil
	}
}

// updateBy returns an Update function that makes one call.
func updateBy[C, In, Out, O any](client func(*provider.Session) *C, op provider.Operation[C, In, Out, O], in *provider.Binding[In]) func(context.Context, *provider.Request, provider.Diff) (provider.Updated, error) {
	return func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
		_, err := provider.Invoke(ctx, r, client, op, in)
		return provider.Updated{}, err
	}
}

// tagSlice converts a tag map to a list of SDK tags, sorted by key.
func tagSlice[T any](tags map[string]string, make func(k, v *string) T) []T {
	var out []T
	for _, k := range slices.Sorted(maps.Keys(tags)) {
		v := tags[k]
		out = append(out, make(&k, &v))
	}
	return out
}

// tagMap converts a list of SDK tags to a map.
func tagMap[T any](list []T, of func(T) (k, v *string)) map[string]string {
	tags := map[string]string{}
	for _, t := range list {
		k, v := of(t)
		tags[aws.ToString(k)] = aws.ToString(v)
	}
	return tags
}

// text returns a scalar property as text, "" when it is absent.
func text(o *value.Object, property string) string {
	s, _ := scalar(o.Value(property))
	return s
}

// scalar formats a scalar as a string. An integer becomes plain digits, whatever its notation in
// the template.
func scalar(v any) (string, bool) {
	if n, ok := v.(json.Number); ok {
		if i, ok := value.Integer(n); ok {
			return strconv.FormatInt(i, 10), true
		}
	}
	return value.Text(v)
}

// texts returns a property that is a list of scalars.
func texts(o *value.Object, property string) []string { return scalars(o.List(property)) }

// scalars formats the scalars in a list as strings, and skips its other elements.
func scalars(list []any) []string {
	var out []string
	for _, v := range list {
		if s, ok := scalar(v); ok {
			out = append(out, s)
		}
	}
	return out
}

// document returns a JSON document property as a string. The template may give an object or a
// string.
func document(o *value.Object, property string) string { return documentText(o.Value(property)) }

// documentText is like [document], for the property's value.
func documentText(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		return v
	default:
		return value.JSON(v)
	}
}

// parsed parses text if it is a JSON object, so that it can be compared with a template value.
// Otherwise it returns text.
func parsed(text string) any {
	if o, err := value.ParseObject([]byte(text)); err == nil {
		return o
	}
	return text
}

// tagList converts a tag map to a Tags property, sorted by key. It omits the engine's and AWS's
// internal tags.
func tagList(tags map[string]string) []any {
	var out []any
	for _, k := range slices.Sorted(maps.Keys(tags)) {
		if !strings.HasPrefix(k, internalTagPrefix) && !strings.HasPrefix(k, "aws:") {
			out = append(out, value.NewObject("Key", k, "Value", tags[k]))
		}
	}
	return out
}

// internalTagPrefix is the key prefix of the engine's internal tags.
const internalTagPrefix = "cdkd-action:"

// difference returns the elements of a that are not in b.
func difference(a, b []string) []string {
	var out []string
	for _, s := range a {
		if !slices.Contains(b, s) && !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

// generateName generates a name of at most limit letters, digits and hyphens from the stack name and
// logical ID. It is for types whose request does not already contain a generated name, such as a
// CloudTrail trail.
func generateName(r *provider.Request, limit int) string {
	return plan.NameRule{Max: limit}.Generate(r.Stack.Name, r.LogicalID)
}

// lastSegment returns the text after the last separator.
func lastSegment(s, separator string) string {
	return s[strings.LastIndex(s, separator)+1:]
}

// errEmpty returns the error for a required list that is empty.
func errEmpty(property string) error {
	return fmt.Errorf("%s is empty: at least one entry is required", property)
}

func isARN(s string) bool { return strings.HasPrefix(s, "arn:") }

// isUnresolved reports whether a property is set but its value is not known yet. That can happen in
// [provider.Resource.Known], which is also called before the resource is created.
func isUnresolved(r *provider.Request, property string) bool {
	_, known := value.Text(r.Properties.Value(property))
	return r.Properties.Has(property) && !known
}

// withTags stores the result of reading an existing resource's tags in h. It returns only
// throttling and server errors. Any other error, such as AccessDenied, is kept in h.Unread, because
// the engine has other ways to decide whether the stack owns the resource.
func withTags(h *provider.Holder, tags map[string]string, err error) (*provider.Holder, error) {
	switch (retry.Classifier{}).Of(err) {
	case retry.Throttle, retry.Server:
		return nil, fmt.Errorf("read the tags of %s: %w", h.PhysicalID, err)
	}
	h.Tags, h.Unread = tags, err
	return h, nil
}

// withoutCreationTime handles a failure to read the creation time of the existing resource h. It
// returns throttling and server errors. After any other error, it returns h without a creation
// time.
func withoutCreationTime(h *provider.Holder, err error) (*provider.Holder, error) {
	switch (retry.Classifier{}).Of(err) {
	case retry.Throttle, retry.Server:
		return nil, fmt.Errorf("read the creation time of %s: %w", h.PhysicalID, err)
	}
	return h, nil
}

// mayReconfigure reports whether a create that AWS rejected as a duplicate may update the existing
// resource h instead. The resource must have an ownership tag and must also belong to this stack.
// The tag's presence is not enough, because another stack may have set it.
func mayReconfigure(ctx context.Context, r *provider.Request, h *provider.Holder) bool {
	return h != nil && provider.HasOwnerTag(h.Tags) && owns(ctx, r, h)
}

// mayReuse reports whether a create may reuse h, the existing resource with the requested name.
func mayReuse(ctx context.Context, r *provider.Request, h *provider.Holder) bool {
	return mayReuseUnchecked(r) || owns(ctx, r, h)
}

// mayReuseUnchecked reports whether a create may reuse an existing resource with the requested name
// without checking who owns it. That is allowed if an earlier lookup showed that the stack owns the
// resource, or if a rollback restores a resource whose name the template declares.
func mayReuseUnchecked(r *provider.Request) bool { return r.Held || (r.Restores && r.Declared) }

// owns reports whether h, the existing resource with the requested name, belongs to the stack. That
// includes a resource from an earlier attempt of this create, which has the request's ownership
// tag. If the deploy role may not tag resources, both tags are empty, and that also counts as a
// match.
func owns(ctx context.Context, r *provider.Request, h *provider.Holder) bool {
	return r.Held || (h != nil && (provider.TaggedAlike(r.OwnerTag, h.Tags) || (r.Owns != nil && r.Owns(ctx, h))))
}

// errCreatedConcurrently wraps the error of a create whose name was free when the engine checked
// it, but now belongs to a resource that the stack does not own.
func errCreatedConcurrently(refusal error) error {
	return fmt.Errorf("another process created it after the name check: %w", refusal)
}

// nonNilTags returns tags as a non-nil map, because nil in [provider.Holder.Tags] means that the
// tags could not be read.
func nonNilTags(tags map[string]string) map[string]string {
	if tags == nil {
		return map[string]string{}
	}
	return tags
}

// reconfigure completes a create that found an existing resource, by updating that resource. The
// resource keeps its ownership tag, because this request did not create it.
func reconfigure(ctx context.Context, r *provider.Request, res provider.Resource, id string) (provider.Created, error) {
	update := *r
	update.PhysicalID, update.Name, update.Previous = id, text(r.Properties, res.Name), &value.Object{}
	var out provider.Updated
	var err error
	if settings := provider.Without(r.Properties, []string{res.Name, "Tags", "FifoQueue"}); settings.Len() > 0 {
		out, err = res.Update(ctx, &update, provider.Compare(update.Previous, update.Properties))
	}
	tags := provider.TagMap(r.Properties.Value("Tags"))
	delete(tags, provider.OwnerTagKey)
	if err == nil && len(tags) > 0 {
		err = res.Tags.Add(ctx, &update, tags)
	}
	if err != nil {
		return provider.Created{}, err
	}
	return provider.Created{PhysicalID: id, Attributes: out.Attributes}, nil
}

// byTag wraps a [provider.Resource.Find] function that searches by the ownership tag, a tag whose
// value is unique to one create. If the request has no such tag, the wrapper returns ErrUntagged
// without searching.
func byTag(find func(context.Context, *provider.Request) (string, error)) func(context.Context, *provider.Request) (string, error) {
	return func(ctx context.Context, r *provider.Request) (string, error) {
		if r.OwnerTag == "" {
			return "", provider.ErrUntagged
		}
		return find(ctx, r)
	}
}

// everyPage collects the items from all pages of a paginator.
func everyPage[Out, O, T any](ctx context.Context, pages paging.Paginator[Out, O], of func(*Out) []T) (all []T, _ error) {
	for page, err := range paging.All(ctx, pages) {
		if err != nil {
			return nil, err
		}
		all = append(all, of(page)...)
	}
	return all, nil
}
