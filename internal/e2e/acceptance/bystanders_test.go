package acceptance

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/internal/sandbox"
)

// An appCopy names one of several deployments of the app in the account. It is the suffix of their
// stack names.
type appCopy string

const (
	// dev is the deployment that the test's commits change.
	dev appCopy = "dev"
	// prod is a deployment that shares its state bucket, its mapping file and the stack named Ci
	// with dev.
	prod appCopy = "prod"
	// preview is a deployment that keeps its state in a different bucket from dev's.
	preview appCopy = "preview"
	// legacy is a deployment that CloudFormation manages. It has only the resources in named.json.
	legacy appCopy = "legacy"
)

var bystanders = []appCopy{prod, preview, legacy}

const otherStateBucket = "cdkd-state-previews"

func (c appCopy) stateBucket() string {
	if c == dev || c == prod {
		return everydayStateBucket
	}
	return otherStateBucket
}

// A baseline records the account's contents before the dev copy of the app is first deployed. Later
// comparisons with it show whether a command changed another copy's resources.
type baseline struct {
	assemblies  map[appCopy]string
	resources   map[string]bool // keyed by [liveResource.key]
	description description
}

func (r liveResource) key() string { return r.typ + " " + r.ids[0] }

// deployBystanders deploys the copies of the app that commands on the dev copy must never affect.
// Each copy also gets all resources in named.json. The resulting contents of the account are saved
// in e.baseline.
func (e *environment) deployBystanders(t *testing.T) {
	e.S3.AddBucket(otherStateBucket, EdgeRegion, "")
	call(t, ssm.NewFromConfig(e.Config()).PutParameter, &ssm.PutParameterInput{Name: new("/cdk-bootstrap/hnb659fds/version"), Value: new("30"), Type: "String"})
	call(t, iam.NewFromConfig(e.Config()).CreateRole, &iam.CreateRoleInput{RoleName: new("imported"), AssumeRolePolicyDocument: new(
		`{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "states.amazonaws.com"}}]}`)})
	e.baseline = baseline{assemblies: map[appCopy]string{}, resources: map[string]bool{}}
	u := newUser(t, e)
	for _, c := range bystanders {
		owners := map[string]appCopy{}
		for id, body := range namedResources(t) {
			var r struct{ Type string }
			check(t, json.Unmarshal(body, &r))
			owners[id], e.app.types[r.Type] = c, true
		}
		e.baseline.assemblies[c] = withNamed(t, e.app.assembly(c, nil), c, owners)
		u.runAs(c, append([]string{"deploy", "--all", "--yes", fmt.Sprint("--ownership-tag=", c != legacy)}, e.app.DeployFlags...)...)
		// Reading the test data also writes an item to each data store that is still empty.
		e.itemsOf(t, c)
	}
	// Hand the legacy copy to CloudFormation with the export command. The emulated CloudFormation
	// can import many resource types, but can create only a few.
	u.runAs(legacy, "export", "Named-legacy", "--yes", "--include-non-importable")
	resources := e.read(t)
	for _, r := range resources {
		e.baseline.resources[r.key()] = true
	}
	e.baseline.description = e.describeBystanders(t, resources)
	if exported, _ := e.CloudFormation.Stack(EdgeRegion, "Named-legacy"); len(exported.Resources) != len(namedResources(t)) {
		t.Fatalf("CloudFormation has %v, want all named resources", exported.Resources)
	}
}

// runAs runs a command on c, a deployment of the app other than dev, and fails the test if the
// command fails.
func (u *user) runAs(c appCopy, args ...string) {
	if output, code := u.start(c, u.env.baseline.assemblies[c], args); code != 0 {
		u.t.Fatalf("the command for deployment %s exited with %d:\n%s", c, code, output)
	}
}

// itemsOf returns, as text, the test data in the tables, queues and other data stores of a copy of
// the app other than dev.
func (e *environment) itemsOf(t *testing.T, c appCopy) string {
	queue := call(t, sqs.NewFromConfig(e.Config()).GetQueueUrl, &sqs.GetQueueUrlInput{QueueName: new(fixedName(c, "Queue"))})
	return fmt.Sprint(c, " has the items ", e.items(t, c), []string{
		e.message(t, queue.QueueUrl), e.tableItem(t, new(fixedName(c, "Table"))), e.object(fixedName(c, "Bucket")),
	})
}

// describeBystanders describes the resources of all copies of the app except dev. The description
// includes IDs and timestamps, so that it changes if a resource is recreated.
func (e *environment) describeBystanders(t *testing.T, resources []liveResource) (d description) {
	f := flattener{strings.NewReplacer(), regexp.MustCompile(`\.LatestRestorableTime$`)} // ignored because it advances with the clock
	found := map[string]bool{}
	for _, r := range resources {
		if e.baseline.resources[r.key()] {
			found[r.key()], d = true, append(d, f.resource(t, r.key(), r)...)
		}
	}
	// Read the test data only if all resources still exist, because reading a deleted data store
	// would abort the test.
	if len(found) == len(e.baseline.resources) {
		for _, c := range bystanders {
			d = append(d, e.itemsOf(t, c))
		}
	}
	stack, _ := e.CloudFormation.Stack(EdgeRegion, "Named-legacy")
	d = append(d, fmt.Sprint("CloudFormation has ", stack.Status, stack.Resources))
	slices.Sort(d)
	return slices.DeleteFunc(d, func(line string) bool {
		return strings.HasPrefix(line, "AWS::IAM::Role imported.Policies."+fixedName(dev, "Policy"))
	})
}

var readAction = regexp.MustCompile(`^(Get|List|Describe|Head|GET )`)

// checkBystanders checks that a command on the dev copy of the app left the other copies alone:
// their settings and data must be unchanged, and their plans empty. It does nothing if sent, the
// command's requests, contains only reads.
func (u *user) checkBystanders(sent []sandbox.Request) {
	if !slices.ContainsFunc(sent, func(r sandbox.Request) bool { return !readAction.MatchString(r.Action) }) {
		return
	}
	u.live = u.env.read(u.t)
	if before, now := u.env.baseline.description, u.env.describeBystanders(u.t, u.live); !slices.Equal(before, now) {
		u.t.Fatalf("the command changed another deployment's resources. Only before:\n%s\nOnly now:\n%s", before.without(now), now.without(before))
	}
	u.runAs(prod, "diff", "--all", "--fail")
	u.runAs(preview, "diff", "--all", "--fail")
}
