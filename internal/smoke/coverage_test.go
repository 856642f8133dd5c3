package smoke_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

// commonestTypes are the 25 types that the most apps declare. Each costs under ten cents for one run.
var commonestTypes = strings.Fields(`AWS::ApiGateway::RestApi AWS::EC2::EIP AWS::EC2::InternetGateway AWS::EC2::NatGateway AWS::EC2::Route
	AWS::EC2::RouteTable AWS::EC2::SecurityGroup AWS::EC2::Subnet AWS::EC2::SubnetRouteTableAssociation AWS::EC2::VPC
	AWS::EC2::VPCGatewayAttachment AWS::ECS::TaskDefinition AWS::Events::Rule AWS::IAM::Policy AWS::IAM::Role AWS::KMS::Key
	AWS::Lambda::Function AWS::Lambda::Permission AWS::Logs::LogGroup AWS::S3::Bucket AWS::S3::BucketPolicy AWS::SNS::Topic
	AWS::SQS::Queue AWS::SSM::Parameter AWS::StepFunctions::StateMachine`)

type declaration struct {
	Type       string
	Properties json.RawMessage
}

func declarations(t *testing.T, template string) map[string]declaration {
	t.Helper()
	text, err := os.ReadFile(template)
	if err != nil {
		t.Fatal(err)
	}
	var body struct{ Resources map[string]declaration }
	if err := json.Unmarshal(text, &body); err != nil {
		t.Fatalf("%s: %v", template, err)
	}
	return body.Resources
}

func TestCommonestTypesAreThoseOfTheCorpusAndProductionStacks(t *testing.T) {
	t.Setenv("CDKD_CORPUS_ALL", "true")
	apps := map[string]int{}
	for _, a := range externaldata.Corpus(t) {
		for typ := range a.ResourceTypes {
			apps[typ]++
		}
	}
	for _, s := range externaldata.Production(t) {
		declared := map[string]bool{}
		for _, r := range declarations(t, s.Steps[len(s.Steps)-1].Template) {
			declared[r.Type] = true
		}
		for typ := range declared {
			apps[typ]++
		}
	}
	// The smoke test has a custom resource of its own, and the CDK's metadata is never deployed.
	maps.DeleteFunc(apps, func(typ string, _ int) bool { return strings.HasPrefix(typ, "Custom::") || typ == "AWS::CDK::Metadata" })
	ranked := slices.SortedFunc(maps.Keys(apps), func(a, b string) int { return cmp.Or(apps[b]-apps[a], strings.Compare(a, b)) })
	got := slices.Sorted(slices.Values(ranked[:25]))
	if !slices.Equal(got, commonestTypes) {
		t.Errorf("the commonest types are %v, want %v", got, commonestTypes)
	}
}

// The rehearsal of a successful run also checks that these edits are deployed.
func TestEachCommonTypeHasAPropertyThatDependsOnTheStep(t *testing.T) {
	templates, err := filepath.Glob("stacks/*.template.json")
	if err != nil {
		t.Fatal(err)
	}
	usesStep := regexp.MustCompile(`"First"|"Step"|\$\{Step\}`)
	edited := map[string]bool{}
	for _, template := range templates {
		for _, r := range declarations(t, template) {
			edited[r.Type] = edited[r.Type] || usesStep.Match(r.Properties)
		}
	}
	for _, typ := range commonestTypes {
		if !edited[typ] {
			t.Errorf("no stack edits an %s", typ)
		}
	}
}

// wantWholeLives checks that the run created, edited and deleted a resource of each type.
func (r *rehearsal) wantWholeLives(types []string) {
	r.t.Helper()
	for _, typ := range types {
		for _, done := range []string{"created", "updated|replaced", "deleted"} {
			if !regexp.MustCompile(`(` + done + `) +\S+ \S+ \(` + typ + `[,)]`).MatchString(r.log.String()) {
				r.t.Errorf("no %s was %s", typ, done)
			}
		}
	}
}
