package corpus

import (
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox/cloudformation"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

var migrationSeed = flag.Int("migration-seed", 1, "selects the assemblies of TestSampledAppsMigrateFromCloudFormationAndBack")

const migrationSample = 50

// Each app in a sample of the corpus is imported from CloudFormation, deployed without changes, and
// exported back. A dry run may reject the app because of a documented limitation, but if the dry
// run passes, the real command must succeed.
func TestSampledAppsMigrateFromCloudFormationAndBack(t *testing.T) {
	tier.Require(t, tier.Full)
	t.Setenv("CDKD_CORPUS_ALL", "true")
	corpus := slices.DeleteFunc(entries(t), func(e entry) bool { return skipReason(e) != "" })
	rank := func(e entry) string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, *migrationSeed, e.Name))) }
	slices.SortFunc(corpus, func(a, b entry) int { return strings.Compare(rank(a), rank(b)) })
	corpus = slices.DeleteFunc(corpus, func(e entry) bool { return !regexp.MustCompile(os.Getenv("CDKD_CORPUS_ONLY")).MatchString(e.Name) })
	corpus = corpus[:min(len(corpus), migrationSample)]
	lab, completed := startLab(t), 0
	for _, e := range corpus {
		t.Run(e.Name, func(t *testing.T) {
			if refusal := lab.migrate(t, e); refusal != nil && !migrationLimits.MatchString(refusal.Error()) {
				t.Error(refusal)
			} else if refusal != nil {
				t.Logf("refused: %v", refusal)
			} else if !t.Failed() {
				completed++
			}
		})
	}
	t.Logf("completed %d of %d", completed, len(corpus))
}

// migrationLimits matches the errors for the limitations of import and export that
// docs/guides/migrating.md or the error itself explains.
var migrationLimits = regexp.MustCompile(`a CloudFormation stack of its own|cannot import it, and|which the export changes|has nested stacks|no resource that CloudFormation can import`)

var publicAttributes = regexp.MustCompile(`--public-attributes '([^']+)'`)

// migrate imports an app from CloudFormation and exports it again. It returns the error if a dry
// run refuses the app.
func (l *lab) migrate(t *testing.T, e entry) error {
	ctx, cancel := context.WithTimeout(retry.Faster(t.Context(), 100), 10*time.Minute)
	defer cancel()
	deploy, created := l.startInCloudFormation(t, ctx, e)

	in := engine.ImportOptions{Selection: deploy.Selection, Parameters: deploy.Parameters, DryRun: true}
	_, err := newEngine(t, l.s, nil).ImportStacks(ctx, in, nil)
	for _, advice := range publicAttributes.FindAllStringSubmatch(fmt.Sprint(err, engine.Remedy(err)), -1) {
		in.PublicAttributes = append(in.PublicAttributes, strings.Split(advice[1], ",")...)
	}
	if in.PublicAttributes != nil {
		_, err = newEngine(t, l.s, nil).ImportStacks(ctx, in, nil)
	}
	if err != nil {
		return err
	}
	in.DryRun = false
	if _, err := newEngine(t, l.s, nil).ImportStacks(ctx, in, nil); err != nil {
		t.Fatalf("import: %v", err)
	}
	l.wantNoResourceChanges(t, "the import")
	for _, r := range recorded(t, ctx, newEngine(t, l.s, nil)) {
		n := slices.IndexFunc(created, func(c resource) bool { return c.stack == r.stack && c.region == r.region && c.logicalID == r.logicalID })
		if was := created[n].row.PhysicalID; was != r.row.PhysicalID && !slices.Contains(typesWithTwoIDForms, r.row.ResourceType) {
			t.Errorf("%s had a different physical ID before the import: %s", r, was)
		}
	}
	run, err := newEngine(t, l.s, nil).Deploy(ctx, deploy)
	if fault := unexpectedOutcome(run, err, result.NoChange); fault != "" {
		t.Fatalf("deploy after the import: %s", fault)
	}

	out := engine.ExportOptions{Selection: deploy.Selection, Parameters: deploy.Parameters, IncludeNonImportable: true, DryRun: true}
	_, err = newEngine(t, l.s, nil).Export(ctx, out, nil)
	if out.AllowInterruption = strings.Contains(fmt.Sprint(err, engine.Remedy(err)), "allow-interruption"); out.AllowInterruption {
		t.Logf("needs consent: %v", err)
		_, err = newEngine(t, l.s, nil).Export(ctx, out, nil)
	}
	if err != nil {
		return err
	}
	out.DryRun = false
	if _, err := newEngine(t, l.s, nil).Export(ctx, out, nil); err != nil {
		t.Fatalf("export: %v", err)
	}
	if refs, err := newEngine(t, l.s, nil).StateList(ctx); err != nil || len(refs) > 0 {
		t.Errorf("state after the export: %v, %v", refs, err)
	}
	return nil
}

// typesWithTwoIDForms lists the types whose physical ID may differ after an import, because their
// provider accepts CloudFormation's form of the ID as well as its own.
var typesWithTwoIDForms = []string{
	"AWS::CloudWatch::AnomalyDetector", "AWS::EC2::SecurityGroupIngress", "AWS::ElasticLoadBalancingV2::ListenerCertificate",
	"AWS::IAM::UserToGroupAddition",
}

// startInCloudFormation makes an app look as if cdk deploy had created it. It deploys the app,
// registers the resources with the emulated CloudFormation, and empties the state bucket. The
// emulator gives the resources physical IDs in CloudFormation's formats.
func (l *lab) startInCloudFormation(t *testing.T, ctx context.Context, e entry) (engine.DeployOptions, []resource) {
	stacks, deploy, _ := l.setUp(t, ctx, e)
	// Skip stacks without resources, as cdk deploy does.
	stacks = slices.DeleteFunc(stacks, func(s *assembly.Stack) bool { return resources(s) == 0 })
	deploy.Selection = only(deploy.Assembly, stacks...)
	deploy.Exclusively, deploy.ResourceTimeout = true, 5*time.Minute
	run, err := newEngine(t, l.s, nil).Deploy(ctx, deploy)
	if fault := unexpectedOutcome(run, err, result.Success); fault != "" {
		t.Fatalf("deploy: %s", fault)
	}
	for _, s := range stacks {
		parameters := map[string]string{}
		for _, p := range s.Template.Parameters {
			if v, ok := deploy.Parameters[s.Name+":"+p.Name]; ok {
				parameters[p.Name] = v
			}
		}
		l.cdkBootstrap(t, ctx, s)
		seed := l.seed(t, ctx, s.Name, regionOf(s), &assembly.Nested{Template: s.Template, Nested: s.Nested})
		if err := l.s.CloudFormation.Seed(ctx, regionOf(s), s.Name, parameters, seed); err != nil {
			t.Fatal(err)
		}
	}
	created := recorded(t, ctx, newEngine(t, l.s, nil))
	for _, o := range l.s.S3.Objects(bucket) {
		if _, err := s3.NewFromConfig(l.s.LenientConfig()).DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: new(bucket), Key: &o.Key}); err != nil {
			t.Fatal(err)
		}
	}
	l.s.ClearLog()
	return deploy, created
}

func (l *lab) seed(t *testing.T, ctx context.Context, stack, region string, n *assembly.Nested) cloudformation.Seed {
	shown, err := newEngine(t, l.s, nil).StateShow(ctx, stack, region)
	if err != nil {
		t.Fatal(err)
	}
	seed := cloudformation.Seed{Template: value.JSON(n.Template.Body), Resources: map[string]cloudformation.Existing{}, Nested: map[string]cloudformation.Seed{}}
	for _, id := range shown.Record.LogicalIDs() {
		row, model := shown.Record.Row(id), value.NewObject()
		for _, members := range []*value.Object{row.Properties, row.Attributes} {
			for name, v := range members.All() {
				model.Set(name, v)
			}
		}
		seed.Resources[id] = cloudformation.Existing{ID: row.PhysicalID, Model: model}
		if child := n.Nested[id]; child != nil {
			seed.Nested[id] = l.seed(t, ctx, stack+"~"+id, region, child)
		}
	}
	return seed
}

// cdkBootstrap creates the SSM parameter with the CDK's bootstrap version, which the stack's
// BootstrapVersion parameter refers to.
func (l *lab) cdkBootstrap(t *testing.T, ctx context.Context, s *assembly.Stack) {
	name := s.Template.Body.Object("Parameters").Object("BootstrapVersion").String("Default")
	if name == "" {
		return
	}
	config := l.s.LenientConfig()
	config.Region = regionOf(s)
	if _, err := ssm.NewFromConfig(config).PutParameter(ctx, &ssm.PutParameterInput{Name: &name, Value: new("30"), Type: "String", Overwrite: new(true)}); err != nil {
		t.Fatal(err)
	}
}
