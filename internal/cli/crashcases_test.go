package cli

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/cli/stall"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A disturbance is a fault injected into one request of a run.
type disturbance struct {
	name  string
	fault sandbox.Fault
	kill  bool // the program is killed while the fault holds the request
	lasts bool // later requests also fail
	// ends is how long requests keep failing if lasts is set, counted from the first failure. Zero
	// means forever.
	ends time.Duration
}

// shortStalls is an environment setting that makes the program under test give up sooner on a
// stalled connection.
const shortStalls = "TEST_SHORT_STALLS=true"

func init() {
	if slices.Contains(os.Environ(), shortStalls) {
		stall.Limit = 5 * time.Second
	}
}

var disturbances = []disturbance{
	{name: "killed before", fault: sandbox.Fault{Hold: true, Drop: true}, kill: true},
	{name: "killed after", fault: sandbox.Fault{Hold: true, Drop: true, After: true}, kill: true},
	{name: "answer lost", fault: sandbox.Fault{Drop: true, After: true}},
	{name: "stalled", fault: sandbox.Fault{Hold: true, Drop: true, After: true}},
	{name: "answered 500", fault: sandbox.Fault{Status: http.StatusInternalServerError, Code: "InternalFailure", Message: "as the test wants it"}},
	{name: "throttled", fault: sandbox.Fault{Status: http.StatusBadRequest, Code: "ThrottlingException", Message: "as the test wants it"}},
	{name: "denied", fault: sandbox.Fault{Status: http.StatusForbidden, Code: "AccessDenied", Message: "as the test wants it"}},
}

// A crashStory is a test scenario: a command to inject faults into, and the command that must
// recover afterwards.
type crashStory struct {
	name   string
	before [][]string // setup commands, run without faults; the last may fail
	run    []string
	after  []string
}

// crashApps defines the versions of the app as edits to its template.
var crashApps = map[string][][2]string{
	"crash": nil,
	// Updates resources, adds one, and adds another that AWS rejects after the rest are done.
	"broken": {
		{`"VisibilityTimeout": 45`, `"VisibilityTimeout": 50`},
		{`"Threshold": 1`, `"Threshold": 2`},
		{`"Size": 3`, `"Size": 4`},
		{`"Name": "crash"`, `"Name": "broken"`},
		{`"Role": {`, `"Added": {"Type": "AWS::SNS::Topic", "Properties": {}},
    "Never": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": ` + conflictingName + `, "Value": "held"}, "DependsOn": ["Added", "Queue", "Alarm", "Thing", "Settings"]},
    "Role": {`},
	},
	// This version replaces three resources. The table and role keep their names, so each is
	// deleted before it is recreated. The subnet has no name, so it is deleted after its
	// replacement exists.
	"renewed": {
		{`"AttributeName": "id", "KeyType"`, `"AttributeName": "key", "KeyType"`},
		{`"AttributeName": "id", "AttributeType"`, `"AttributeName": "key", "AttributeType"`},
		{`"Role": {
      "Type": "AWS::IAM::Role",
      "Properties": {`, `"Role": {
      "Type": "AWS::IAM::Role",
      "Properties": {"Path": "/crash/", `},
		{`"CidrBlock": "10.7.1.0/24"`, `"CidrBlock": "10.7.2.0/24"`},
	},
}

var (
	deployCrash  = []string{"deploy", "--app", "crash"}
	deployBroken = []string{"deploy", "--app", "broken"}
	renewCrash   = []string{"deploy", "--app", "renewed", "--replace", "--force-stateful-recreation", "Table"}
	destroyCrash = []string{"destroy", "--app", "crash", "--yes"}
	// With no stack named, rollback selects the stack that has changes to roll back.
	rollBack = []string{"rollback", "--yes"}
)

// crashStories lists the scenarios. In "failed deploy", the deploy rolls back automatically.
var crashStories = []crashStory{
	{"deploy", nil, deployCrash, deployCrash},
	{"failed deploy", [][]string{deployCrash}, deployBroken, deployCrash},
	{"rollback", [][]string{deployCrash, append(slices.Clip(deployBroken), "--no-rollback")}, rollBack, rollBack},
	{"destroy", [][]string{deployCrash}, destroyCrash, destroyCrash},
	{deployedAgain, [][]string{deployCrash}, destroyCrash, deployCrash},
	{"replacement", [][]string{deployCrash}, renewCrash, renewCrash},
}

// deployedAgain names the scenario in which a deploy must recreate resources that a killed destroy
// deleted but left in state. Its test cases are selected separately, because its requests repeat
// those of the destroy scenario and would be skipped as already covered.
const deployedAgain = "destroy, then deploy"

// app returns the version of the test app that must be deployed when the scenario ends.
func (s crashStory) app() string {
	if s.name == "replacement" {
		return "renewed"
	}
	return "crash"
}

// A crashCase is a test case that injects one fault into one request.
type crashCase struct {
	name string
	disturbance
}

// everyCase returns a test case for every combination of request and fault. With -share, the
// combinations are spread so that each shard has a mix of all requests and all faults.
func everyCase(log []sandbox.Request) (cases []crashCase) {
	for way, d := range disturbances {
		for i := range log {
			if !share.has(way + i) {
				continue
			}
			d.fault.Nth = i + 1
			cases = append(cases, crashCase{fmt.Sprintf("%s %d", d.name, i+1), d})
		}
	}
	return cases
}

// kinds tracks the kinds of request that already have a case.
type kinds struct {
	seen map[sandbox.Fault]bool
	ways []disturbance
	turn int // selects the fault in ways that the next case injects
}

// volatile matches the parts of a name that differ between runs.
var volatile = regexp.MustCompile(`\b(vpc|subnet|user)-\w+|[0-9a-f-]{36}|\b[A-Z0-9]{26}\b`)

// address matches a sandbox's URL, which differs between sandboxes.
var address = regexp.MustCompile(`^http://[^/]+`)

// cases returns a test case for the first request of each kind in log, where a kind is an API
// action and its target. It skips kinds that an earlier scenario covered, except for requests to
// the state bucket.
func (k *kinds) cases(log []sandbox.Request) (cases []crashCase) {
	here := map[sandbox.Fault]bool{}
	for _, r := range log {
		about, own := strings.CutPrefix(address.ReplaceAllString(r.Resource, ""), stateBucket+"/")
		switch {
		case strings.HasSuffix(about, "/handover.json"):
			// Skip this request, because not every run sends it. handover.json is read only if the
			// drift baseline is captured late.
			continue
		case strings.HasSuffix(about, ".jsonl"):
			about = ".jsonl"
		case strings.HasPrefix(about, "custom-resource-responses/"):
			about = "custom-resource-responses/"
		default:
			if at := volatile.FindStringIndex(about); at != nil {
				about = about[:at[0]]
			}
		}
		kind := sandbox.Fault{Service: r.Service, Action: r.Action, Mentions: about, Nth: 1}
		if here[kind] || !own && k.seen[kind] {
			continue
		}
		here[kind], k.seen[kind] = true, true
		d := k.ways[k.turn%len(k.ways)]
		k.turn++
		d.fault.Service, d.fault.Action, d.fault.Mentions, d.fault.Nth = kind.Service, kind.Action, kind.Mentions, kind.Nth
		cases = append(cases, crashCase{fmt.Sprintf("%s %s:%s %s", d.name, r.Service, r.Action, about), d})
	}
	return cases
}

// conflictingName evaluates to a name that the nested stack's SSM parameter already has. It depends
// on the topic Added, so the name conflict cannot be detected during planning and makes the create
// fail.
const conflictingName = `{"Fn::Select": [0, {"Fn::Split": [",", {"Fn::Sub": "Crash-Inner-Name,${Added}"}]}]}`
