package cli

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

var (
	walks     = flag.Int("walks", 4, "how many random sequences TestDeployAndDestroySucceedAfterRandomFailures runs")
	firstWalk = flag.Int("first-walk", 1, "the seed of the first of them")
)

// TestDeployAndDestroySucceedAfterRandomFailures runs a seeded random sequence of deploys, failed
// deploys, rollbacks and destroys on one stack, most with injected faults. Afterwards a deploy must
// leave no diff or drift, and a destroy must leave no resources.
func TestDeployAndDestroySucceedAfterRandomFailures(t *testing.T) {
	tier.Require(t, tier.Full)
	lab := newCrashLab(t)
	var runs, disturbed, advised, wrong atomic.Int64
	t.Run("", func(t *testing.T) {
		for seed := *firstWalk; seed < *firstWalk+*walks; seed++ {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				k := &walk{crashWorld: lab.world(t), dice: rand.New(rand.NewPCG(uint64(seed), 0))}
				defer func() {
					runs.Add(int64(k.runs))
					disturbed.Add(int64(k.disturbed))
					if t.Failed() {
						wrong.Add(1)
						t.Logf("the walk:\n%s", &k.log)
					} else if k.refused {
						advised.Add(1)
					}
				}()
				k.take()
			})
		}
	})
	t.Logf("%d walks of %d runs, %d of them disturbed: %d needed what a refusal advised, %d ended wrong",
		*walks, runs.Load(), disturbed.Load(), advised.Load(), wrong.Load())
}

// A killed run's create cannot be looked up if its name derives from a resource that a later run
// deleted before it could resolve that create. Walk 66 sometimes meets this limit.
func TestDestroyAsksAboutAKilledCreateWhoseNameIsUnknown(t *testing.T) {
	tier.Require(t, tier.Full)
	k := &walk{crashWorld: newCrashLab(t).world(t), has: make([]bool, len(traits))}
	defer func() { t.Log(&k.log) }()
	empty := listResources(t, k.aws.Sandbox)
	k.prepare([][]string{deployCrash})
	k.writeApp(true)
	k.disturb(deployWalk, "killed", sandbox.Fault{ID: "disturbed", Action: "CreateTopic", Count: 1, After: true, Hold: true, Drop: true}, syscall.SIGKILL)
	k.writeApp(false)
	k.disturb(deployWalk, "denied", sandbox.Fault{ID: "disturbed", Service: "ssm", Action: "ListTagsForResource", Status: 403, Code: "AccessDeniedException"}, nil)
	k.finish(destroyWalk)
	if left := listResources(t, k.aws.Sandbox); !k.refused || !slices.Equal(left, empty) {
		t.Errorf("the destroy asked for a manual step: %t; it left %q", k.refused, left)
	}
}

// traits are optional edits to the base app. Each changes or adds a resource; null removes it. The
// prefix Inner/ selects the nested template.
var traits = []string{
	`{"Queue": {"Properties": {"VisibilityTimeout": 50}}}`,
	`{"Queue": {"Properties": {"QueueName": "declared"}}}`,
	`{"Topic": {"Properties": {"TopicName": "declared"}}}`,
	`{"Alarm": {"Properties": {"Threshold": 2}}}`,
	`{"Alarm": null}`,
	`{"Thing": {"Properties": {"Size": 4}}}`,
	`{"Settings": {"Properties": {"Name": "changed"}}}`,
	`{"Settings": null}`,
	`{"Key": null}`,
	`{"Table": {"Properties": {"KeySchema": [{"AttributeName": "key", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "key", "AttributeType": "S"}]}}}`,
	`{"Role": {"Properties": {"Path": "/crash/"}}}`,
	`{"Subnet": {"Properties": {"CidrBlock": "10.7.2.0/24"}}}`,
	`{"Subnet": {"Properties": {"CidrBlock": "10.7.3.0/24"}}}`,
	`{"Vpc": {"Properties": {"CidrBlock": "10.7.0.0/17"}}}`,
	`{"Added": {"Type": "AWS::SNS::Topic", "Properties": {}}}`,
	`{"Grant": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "grant", "Roles": [{"Ref": "Role"}], "PolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Action": "sqs:SendMessage", "Resource": {"Fn::GetAtt": ["Queue", "Arn"]}}]}}}}`,
	`{"Feed": {"Type": "AWS::SNS::Subscription", "Properties": {"TopicArn": {"Ref": "Topic"}, "Protocol": "sqs", "Endpoint": {"Fn::GetAtt": ["Queue", "Arn"]}}}}`,
	`{"Team": {"Type": "AWS::IAM::Group", "Properties": {}}, "Firewall": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "walk", "VpcId": {"Ref": "Vpc"},
		"SecurityGroupIngress": [{"IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/8"}]}}}`,
	`{"Rule": {"Type": "AWS::Events::Rule", "Properties": {"ScheduleExpression": "rate(1 day)", "Targets": [{"Id": "t", "Arn": {"Ref": "Topic"}}]}}}`,
	`{"Second": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.template.json"},
		"Properties": {"TemplateURL": "https://example.com/inner.json", "Parameters": {"Topic": {"Ref": "Queue"}}}}}`,
	`{"Inner/Net": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.8.0.0/16"}}}`,
	`{"Inner/Net": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.9.0.0/16"}}, "Inner/Jobs": {"Type": "AWS::SQS::Queue", "Properties": {}}}`,
	`{"Function": {"Properties": {"FunctionName": "declared"}}}`,
}

// A walk is a seeded random sequence of runs.
type walk struct {
	*crashWorld
	dice *rand.Rand
	has  []bool // which entries of traits are applied to the app
	log  strings.Builder

	runs, disturbed int
}

var (
	deployWalk  = []string{"deploy", "--app", "walk", "--replace", "--force-stateful-recreation", "true"}
	destroyWalk = []string{"destroy", "--app", "walk", "--yes"}
)

func (k *walk) take() {
	empty := listResources(k.t, k.aws.Sandbox)
	if k.dice.IntN(5) > 0 {
		k.prepare([][]string{deployCrash})
	}
	k.has = make([]bool, len(traits))
	k.writeApp(false)
	undoable := false
	for range 3 + k.dice.IntN(3) {
		args := deployWalk
		switch n := k.dice.IntN(10); {
		case n == 0:
			args = destroyWalk
		case n < 5 && undoable:
			args = rollBack
		default:
			k.vary(k.dice.IntN(2) == 0)
			if k.dice.IntN(2) == 0 {
				args = append(slices.Clip(args), "--no-rollback")
			}
			undoable = true
		}
		k.step(args)
	}
	if k.dice.IntN(4) > 0 {
		k.vary(false)
		k.finish(deployWalk)
		k.summarizeBucket(listResources(k.t, k.aws.Sandbox)) // fails the test if a resource in AWS is missing from state
		k.settleLateCreates()
		k.finish([]string{"diff", "--app", "walk", "--fail"})
		k.finish([]string{"drift", "--all"})
	}
	k.finish(destroyWalk)
	if left := listResources(k.t, k.aws.Sandbox); !slices.Equal(left, empty) {
		k.t.Errorf("the destroy left %q", left)
	}
}

// vary turns up to five of the app's optional edits (see traits) on or off.
func (k *walk) vary(failing bool) {
	for range k.dice.IntN(6) {
		i := k.dice.IntN(len(traits))
		k.has[i] = !k.has[i]
		fmt.Fprintf(&k.log, "# %t: %s\n", k.has[i], traits[i])
	}
	k.writeApp(failing)
}

// writeApp writes the app with its traits. If failing is set, its last resource fails.
func (k *walk) writeApp(failing bool) {
	dir := filepath.Join(k.dir, "walk")
	k.check(os.RemoveAll(dir))
	k.check(os.CopyFS(dir, os.DirFS("testdata/crash")))
	k.writeTemplate(filepath.Join(dir, "inner.template.json"), "Inner/", false)
	k.writeTemplate(filepath.Join(dir, "Crash.template.json"), "", failing)
}

func (k *walk) writeTemplate(path, prefix string, failing bool) {
	type resource struct {
		Type           string
		Properties     map[string]any
		Metadata       any      `json:",omitempty"`
		DeletionPolicy string   `json:",omitempty"`
		DependsOn      []string `json:",omitempty"`
	}
	var template struct {
		Resources           map[string]*resource
		Parameters, Outputs any `json:",omitempty"`
	}
	text, err := os.ReadFile(path)
	k.check(err)
	k.check(json.Unmarshal(text, &template))
	for i, trait := range traits {
		var changes map[string]*resource
		k.check(json.Unmarshal([]byte(trait), &changes))
		for id, r := range changes {
			switch id, here := strings.CutPrefix(id, prefix); {
			case !k.has[i], !here, strings.Contains(id, "/"):
			case r == nil:
				delete(template.Resources, id)
			case r.Type != "":
				template.Resources[id] = r
			default:
				maps.Copy(template.Resources[id].Properties, r.Properties)
			}
		}
	}
	if failing {
		k.log.WriteString("# fails\n")
		template.Resources["Added"] = &resource{Type: "AWS::SNS::Topic", Properties: map[string]any{}}
		template.Resources["Never"] = &resource{Type: "AWS::SSM::Parameter", DependsOn: slices.Sorted(maps.Keys(template.Resources)),
			Properties: map[string]any{"Type": "String", "Name": json.RawMessage(conflictingName), "Value": "held"}}
	}
	if nested := template.Resources["Inner"]; nested != nil { // a changed template needs a different URL
		inner, err := os.ReadFile(filepath.Join(filepath.Dir(path), "inner.template.json"))
		k.check(err)
		for _, r := range template.Resources {
			if r.Type == nested.Type {
				r.Properties["TemplateURL"] = fmt.Sprintf("https://example.com/%x.json", sha256.Sum256(inner))
			}
		}
	}
	text, err = json.Marshal(template)
	k.check(err)
	k.check(os.WriteFile(path, text, 0o600))
}

func (k *walk) check(err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

// step runs a command and may inject a fault into one mutating request. Any outcome except a panic
// is accepted.
func (k *walk) step(args []string) {
	how := "calmly"
	var f sandbox.Fault
	var signal os.Signal
	switch n := k.dice.IntN(10); {
	case n < 2:
	case n < 6:
		how, f, signal = "killed", sandbox.Fault{Hold: true, Drop: true}, syscall.SIGKILL
	case n < 7:
		how, f, signal = "cancelled without an answer", sandbox.Fault{Hold: true, Drop: true}, syscall.SIGINT
	case n < 9:
		how, f, signal = "cancelled", sandbox.Fault{Delay: 200 * time.Millisecond}, syscall.SIGINT
	default:
		how, f = "denied", sandbox.Fault{Status: 403, Code: "AccessDenied", Message: "as the test wants it"}
	}
	f.ID, f.Count, f.After = "disturbed", 1, f.Hold && k.dice.IntN(3) > 0
	f.Changing, f.Nth = true, 2+k.dice.IntN(4+k.dice.IntN(22))
	k.disturb(args, how, f, signal)
}

// disturb runs a command with a fault, and sends it the signal, if any, when the fault fires.
func (k *walk) disturb(args []string, how string, f sandbox.Fault, signal os.Signal) {
	k.aws.ClearLog()
	if how != "calmly" {
		f.Optional = true // the command may send fewer requests
		k.aws.AddFault(f)
	}
	cmd, out := k.command(args)
	others := k.aws.Connections()
	k.check(cmd.Start())
	ended, end := context.WithTimeout(k.t.Context(), 8*time.Minute)
	defer end()
	exited := make(chan struct{})
	go func() { cmd.Wait(); close(exited); end() }()
	faulted := func(r sandbox.Request) bool { return r.Fault == f.ID && (!f.Hold || r.State != sandbox.Open) }
	if _, err := k.aws.Await(ended, 1, faulted); err == nil && signal != nil {
		cmd.Process.Signal(signal)
	}
	if <-ended.Done(); ended.Err() == context.DeadlineExceeded {
		cmd.Process.Kill()
		<-exited
		k.t.Fatalf("%s is still running:\n%s", args[0], out)
	}
	k.aws.RemoveFault("")
	k.awaitIdle(others)
	k.runs++
	if i := slices.IndexFunc(k.aws.Log(), faulted); i >= 0 {
		r := k.aws.Log()[i]
		how = fmt.Sprintf("%s at %s:%s %s (which had its effect: %t)", how, r.Service, r.Action, r.Resource, f.After || f.Delay > 0)
		k.disturbed++
	} else {
		how = "calmly"
	}
	fmt.Fprintf(&k.log, "$ %s, %s: %s\n%s", strings.Join(args, " "), how, cmd.ProcessState, out)
	if strings.Contains(out.String(), "panic") {
		k.t.Errorf("%s panicked", args[0])
	}
	k.age()
	k.expireResponses("cdkd/Crash/us-east-1/")
}

// untrackedSubnet matches the warning that a suggested import will replace a subnet's state entry and
// leave the old subnet in AWS.
var untrackedSubnet = regexp.MustCompile(`(subnet-\w+), currently in state, will remain in AWS`)

// finish runs a command that must eventually succeed. If the command fails, finish follows the
// advice in the error and tries again.
func (k *walk) finish(args []string) {
	k.t.Helper()
	output, ok := k.runWithoutFaults(args)
	for again, irreversible := 0, false; !ok && again < 3; again++ {
		switch imports := advisedImport.FindAllStringSubmatch(output, -1); {
		case strings.Contains(output, "roll back that run") && !irreversible:
			output, _ = k.runWithoutFaults(rollBack)
			irreversible = strings.Contains(output, "nothing was rolled back")
		case args[0] == "destroy" && discardNever.MatchString(output):
			k.finish(strings.Fields(strings.ReplaceAll(discardNever.FindString(output), "'", "")))
		case imports != nil:
			for _, r := range imports {
				k.runWithoutFaults([]string{"import", r[1], "--resource", r[2], "--app", "walk", "--yes", "--force"})
			}
			// Delete the subnets that the imports left untracked, because they would block the
			// deletion of their VPC.
			for _, left := range untrackedSubnet.FindAllStringSubmatch(output, -1) {
				if _, err := ec2.NewFromConfig(k.aws.Config()).DeleteSubnet(k.t.Context(), &ec2.DeleteSubnetInput{SubnetId: &left[1]}); err != nil {
					k.t.Fatal(err)
				}
			}
		case !strings.Contains(output, "Next: deploy again"):
			k.t.Fatalf("%s did not succeed", args[0])
		}
		k.refused = true
		output, ok = k.runWithoutFaults(args)
	}
	if !ok {
		k.t.Fatalf("%s did not succeed", args[0])
	}
}

func (k *walk) runWithoutFaults(args []string) (output string, ok bool) {
	cmd, out := k.command(args)
	err := cmd.Run()
	fmt.Fprintf(&k.log, "$ %s: %s\n%s", strings.Join(args, " "), cmd.ProcessState, out)
	return out.String(), err == nil
}

// settleLateCreates resolves the creates that a killed run may have sent but that no later deploy
// found. Plans list such a create for two minutes, because the request could still reach AWS.
// Instead of waiting, settleLateCreates backdates the create-token ledger and deploys again.
func (k *walk) settleLateCreates() {
	if output, _ := k.runWithoutFaults([]string{"diff", "--app", "walk"}); !strings.Contains(output, "only if an earlier run created it") {
		return
	}
	past := time.Now().Add(-time.Hour).UnixMilli()
	for _, o := range k.aws.S3.Objects(stateBucket) {
		if strings.HasSuffix(o.Key, "create-tokens.json") {
			k.aws.S3.PutObject(stateBucket, o.Key, ledgerTime.ReplaceAll(o.Body, fmt.Appendf(nil, "${1}%d", past)))
		}
	}
	k.finish(deployWalk)
	deployOutput, _ := k.runWithoutFaults(deployWalk)
	for _, command := range slices.Compact(slices.Sorted(slices.Values(advisedDiscard.FindAllString(deployOutput, -1)))) {
		k.refused = true
		k.finish(strings.Fields(strings.ReplaceAll(command, "'", "")))
	}
}

// advisedDiscard matches the advice for a create whose result cannot be looked up.
var advisedDiscard = regexp.MustCompile(`state orphan \S+ --pending \S+ --yes`)

// discardNever matches that advice for the only resource whose name derives from another's ID;
// see conflictingName. No other resource may need it in a destroy.
var discardNever = regexp.MustCompile(`state orphan Crash --pending '?Never\S* --yes`)

var ledgerTime = regexp.MustCompile(`("(?:firstSent|failed|abandoned)At":\s*)\d+`)
