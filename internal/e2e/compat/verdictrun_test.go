package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/crossregion"
)

var verdictProgram = flag.String("program", program, "take the verdicts from the build at `PATH`")

// A verdictRun runs the commands of one case.
type verdictRun struct {
	verdictCase
	t      *testing.T
	dir    string
	env    []string
	inputs []string // as name=value
	found  verdict
}

// observe returns the program's verdict. expected affects only the time.
func (c verdictCase) observe(t *testing.T, expected verdict) verdict {
	r := &verdictRun{verdictCase: c, t: t, dir: t.TempDir(), found: verdict{}}
	r.writeAssembly(t, filepath.Join(r.dir, "base"), r.before)
	r.writeAssembly(t, filepath.Join(r.dir, "head"), r.after)
	r.env = append([]string{"HOME=" + r.dir, "AWS_EC2_METADATA_DISABLED=true", "GOMAXPROCS=1"}, programEnv()...)
	r.inputs = append(strings.Fields(r.diffInput), "app=head", "all=true")
	if r.form == passedParameter {
		r.inputs = append(r.inputs, "parameters=Input="+r.value.new)
	}
	switch c.mode {
	case againstBaseApp:
		r.inputs = append(r.inputs, "base-app=base")
		r.readDiff(expected)
	case againstCloudFormation, onlyNewChanges:
		r.declareBase()
		r.readDiff(expected)
	case againstState:
		r.deployBase()
		r.readDiff(expected)
	case approvalMode:
		r.readApprovals(r.deployBase())
	case revertMode:
		r.readRevert()
	}
	maps.DeleteFunc(r.found, func(_, value string) bool { return value == "" })
	return r.found
}

// readDiff tries each fail-on condition. Those that pass in expected share one run, unless that run fails.
func (r *verdictRun) readDiff(expected verdict) {
	if r.renames[0] != "" {
		check(r.t, os.WriteFile(filepath.Join(r.dir, "cdkd-moves.json"), []byte(r.mappingFile()), 0o644))
	}
	r.readJSON()
	var alone, together []string
	for _, condition := range failConditions {
		if expected[condition] == "0" {
			together = append(together, condition)
		} else {
			alone = append(alone, condition)
		}
	}
	if together != nil && r.readStep(together...) != 0 {
		alone = append(alone, together...)
	}
	for _, condition := range alone {
		r.readStep(condition)
	}
}

func (r *verdictRun) startCloud() *sandbox.Sandbox {
	cloud, err := sandbox.StartFor(r.t, sandbox.Options{})
	check(r.t, err)
	r.t.Cleanup(func() { cloud.Close() })
	r.env = append(r.env, cloud.Env()...)
	return cloud
}

func (r *verdictRun) stacksIn(dir string) []*assembly.Stack {
	app, err := assembly.ReadAsWritten(filepath.Join(r.dir, dir))
	check(r.t, err)
	return app.Stacks
}

func (r *verdictRun) declareBase() {
	cloud := r.startCloud()
	r.writeAssembly(r.t, filepath.Join(r.dir, "deployed"), r.deployedApp())
	cloud.CloudFormation.Declare(r.stacksIn("deployed")...)
	if r.status != "" {
		cloud.CloudFormation.SetStatus(region, "Shop", r.status)
	}
	r.inputs = append(r.inputs, "against=cloudformation")
	if r.mode == onlyNewChanges {
		r.inputs = append(r.inputs, "base-app=base", "only-new-changes=true")
	}
}

func (r *verdictRun) deployBase() *sandbox.Sandbox {
	cloud := r.startCloud()
	store := func(name, text string) {
		if strings.Contains(r.before["Shop"]+r.after["Shop"], name) {
			_, err := ssm.NewFromConfig(cloud.Config()).PutParameter(r.t.Context(), &ssm.PutParameterInput{Name: &name, Value: &text, Type: "String", Overwrite: aws.Bool(true)})
			check(r.t, err)
		}
	}
	store("/stage", "prod")
	store("/old", r.value.old)
	store("/new", r.value.new)
	store("/current", r.value.old)
	if strings.Contains(r.before["Shop"], handlerToken) {
		r.addHandler(cloud)
	}
	if r.shape == otherRegion {
		crossregion.Install(r.t, cloud)
	}
	r.inputs = append(r.inputs, "state-bucket="+bucket)
	// The emulator has these types only in Cloud Control.
	r.deploy(cloud, "--app base --via-cc-api AWS::RDS::DBInstance --via-cc-api AWS::EC2::SecurityGroup "+r.deployFlags)
	store("/current", r.value.new)
	return cloud
}

// addHandler creates the function of [handlerToken], which accepts every request.
func (r *verdictRun) addHandler(cloud *sandbox.Sandbox) {
	createHandler(r.t, cloud, func(ctx context.Context, event map[string]any) (any, error) {
		return nil, sandbox.Respond(ctx, event, map[string]any{})
	})
}

func (r *verdictRun) deploy(cloud *sandbox.Sandbox, flags string) {
	cloud.S3.AddBucket(bucket, region, "")
	args := append(strings.Fields("deploy --all "+flags), "--state-bucket", bucket)
	if _, stderr, code := r.run(args, nil); code != 0 {
		r.t.Fatalf("the first deploy exited with %d\n%s", code, stderr)
	}
}

func (r *verdictRun) run(args, env []string) (stdout, stderr string, code int) {
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(r.t.Context(), *verdictProgram, args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = r.dir, slices.Concat(r.env, env), &out, &errs
	if err := cmd.Run(); cmd.ProcessState == nil {
		r.t.Fatal(err)
	}
	if testing.Verbose() {
		r.t.Logf("%s %s\n%s%s", args, env, &errs, &out)
	}
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}

// A jsonPlan is the part of a stack's JSON that names resources.
type jsonPlan struct {
	Changes  []struct{ LogicalID, ChangeType string }
	Risks    []struct{ LogicalID, Kind string }
	Children []jsonPlan
}

// readJSON runs the diff on the command line.
func (r *verdictRun) readJSON() {
	args := []string{"diff", "--json", "--fail-on=any-change"}
	for _, input := range r.inputs {
		args = append(args, "--"+input)
	}
	stdout, stderr, code := r.run(args, nil)
	r.found["any-change"] = strconv.Itoa(code)
	r.findSecret("json", stdout)
	r.findSecret("log", stderr)
	var plans []jsonPlan
	if json.Unmarshal([]byte(stdout), &plans) != nil {
		r.found["changes"] = "no-plan"
	}
	for i := 0; i < len(plans); i++ {
		for _, c := range plans[i].Changes {
			r.found.add("changes", c.ChangeType+":"+c.LogicalID)
		}
		for _, risk := range plans[i].Risks {
			r.found.add("risks", risk.Kind+":"+risk.LogicalID)
		}
		plans = append(plans, plans[i].Children...)
	}
}

var (
	workflowAnnotation = regexp.MustCompile(`(?m)^::(error|warning)\b(.*)$`)
	routingAnnotation  = regexp.MustCompile(`\[(?:via |returning to |recreate via )[^]]*]`)
	headline           = regexp.MustCompile(`(?m)^#.*`)
	headlineCount      = regexp.MustCompile(`\d+ to (possibly )?\w+|undoes \d+`)
	digestOutput       = regexp.MustCompile(`(?m)^plan-digest<<.*\n(.*)`)
	randomID           = regexp.MustCompile(`::(Secret|SecurityGroup|BackupPlan|Collection|DSQL::Cluster)"`) // the digest covers physical IDs
	declaredID         = regexp.MustCompile(`"(\w+)": {"Type": "\w+::[\w:]+", "Properties"`)
)

// runAction runs the Action with the case's inputs and the given ones.
func (r *verdictRun) runAction(inputs ...string) (stdout, stderr string, code int) {
	env := []string{"GITHUB_ACTIONS=true", "GITHUB_OUTPUT=outputs", "GITHUB_STEP_SUMMARY=summary"}
	for _, input := range slices.Concat(inputs, r.inputs) {
		name, text, _ := strings.Cut(input, "=")
		env = append(env, "INPUT_"+strings.ToUpper(name)+"="+text)
	}
	for _, name := range []string{"outputs", "summary"} {
		check(r.t, os.WriteFile(filepath.Join(r.dir, name), nil, 0o644))
	}
	return r.run([]string{"action"}, env)
}

// readStep runs the diff as the Action, and returns its exit code.
func (r *verdictRun) readStep(conditions ...string) int {
	stdout, stderr, code := r.runAction("command=diff", "fail-on="+strings.Join(conditions, ","))
	outputs := r.read("outputs")
	for place, text := range map[string]string{"log": stdout + stderr, "summary": r.read("summary"), "outputs": outputs} {
		r.findSecret(place, text)
		for _, route := range routingAnnotation.FindAllString(strings.NewReplacer(`\`, "", "`", "").Replace(text), -1) {
			r.found.add("routing", place+":"+strings.ReplaceAll(route, " ", "_"))
		}
	}
	if m := digestOutput.FindStringSubmatch(outputs); m != nil && !randomID.MatchString(r.before["Shop"]) {
		r.found["digest"] = m[1][max(0, len(m[1])-12):]
	}
	if r.shape != "" {
		r.found["headline"] = strings.ReplaceAll(strings.Join(headlineCount.FindAllString(headline.FindString(r.read("summary")), -1), ","), " ", "-")
	}
	outcome := strconv.Itoa(code)
	var annotations []string
	for _, m := range workflowAnnotation.FindAllStringSubmatch(stdout, -1) {
		switch named := r.resourcesIn(m[2]); {
		case named == "":
		case strings.Contains(m[2], "title=fail-on"):
			outcome += ":" + named
		default:
			annotations = append(annotations, m[1]+":"+named)
		}
	}
	if slices.Sort(annotations); annotations != nil {
		r.found["annotations"] = strings.Join(annotations, ",")
	}
	for _, condition := range conditions {
		r.found[condition] = outcome
	}
	return code
}

func (r *verdictRun) read(name string) string {
	data, err := os.ReadFile(filepath.Join(r.dir, name))
	check(r.t, err)
	return string(data)
}

func (r *verdictRun) findSecret(place, text string) {
	for line := range strings.Lines(text) {
		if strings.Contains(line, plantedSecret) && !strings.HasPrefix(line, "::add-mask::") {
			r.found.add("secret", place)
		}
	}
}

// resourcesIn returns the logical IDs that a text mentions, joined by "+".
func (r *verdictRun) resourcesIn(text string) string {
	named := map[string]bool{}
	for _, m := range declaredID.FindAllStringSubmatch(fmt.Sprint(r.deployedApp(), r.before, r.after), -1) {
		if strings.Contains(text, m[1]) || strings.Contains(text, translateName(m[1])) {
			named[m[1]] = true
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(named)), "+")
}
