package report

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

var terminal = TextOptions{Terminal: true}

// randomRun returns a diff of up to three stacks with nested stacks. Many of its updates are the same.
// Each resource has a unique name such as Thing7x, in its logical ID and its path.
func randomRun(r *rand.Rand) *result.Run {
	run, n := &result.Run{Command: "diff"}, 0
	var randomPlan func(s *result.Stack, name string) *plan.Plan
	randomPlan = func(s *result.Stack, name string) *plan.Plan {
		p := &plan.Plan{Stack: name, Region: s.Region}
		for range r.IntN(25) {
			n++
			c := &plan.Change{LogicalID: fmt.Sprintf("Thing%dxA1B2C3D4", n), Type: "AWS::Logs::LogGroup", Action: append(actions, plan.Update, plan.Update, plan.NoChange)[r.IntN(9)]}
			if !c.Gone() && r.IntN(8) > 0 {
				c.Path = fmt.Sprintf("%s/Thing%dx/Resource", s.Name, n)
			}
			if c.Action == plan.Update || c.Action == plan.Replace || c.Action == plan.MayReplace {
				c.Properties = []plan.PropertyChange{[]plan.PropertyChange{
					changed("Tags", `[]`, `[{"Key":"team","Value":"orders"}]`), changed("KmsKeyId", `"a"`, fmt.Sprintf(`"key%dx"`, r.IntN(3))), changed("RetentionInDays", "30", "7"),
				}[r.IntN(3)]}
			}
			c.Route.Sticky = r.IntN(6) == 0
			if c.Action != plan.NoChange && r.IntN(12) == 0 {
				c.Refused = fmt.Sprintf("cause%dx", n)
				s.Message += ", " + name + "." + c.LogicalID
				s.Remedy += fmt.Sprintf("%s.%s: remedy%dx\n", name, c.LogicalID, n)
				s.Refusals = append(s.Refusals, result.Refusal{Location: plan.Location{Stack: name, LogicalID: c.LogicalID}, Remedy: fmt.Sprintf("remedy%dx", n)})
			}
			if c.Action == plan.Create && len(s.Risks) < 4 && r.IntN(3) == 0 {
				s.Risks = append(s.Risks, result.Risk{Stack: name, LogicalID: c.LogicalID, Path: c.Path, Type: c.Type, Message: fmt.Sprintf("risk%dx", n), Remedy: fmt.Sprintf("advice%dx", n)})
			}
			p.Changes = append(p.Changes, c)
		}
		if r.IntN(3) == 0 {
			n++
			p.Outputs = []plan.OutputChange{{Name: fmt.Sprintf("Output%dx", n), Action: plan.Create, New: "v", HasNew: true}}
		}
		if r.IntN(4) == 0 {
			p.Children = []*plan.Plan{randomPlan(s, name+"~Nested")}
		}
		return p
	}
	for i := range 1 + r.IntN(3) {
		s := &result.Stack{Name: fmt.Sprint("Stack", i), Region: "eu-west-1", Outcome: result.Success}
		s.Plan = randomPlan(s, s.Name)
		if s.Changed = s.Plan.Changed(); s.Message != "" {
			s.Outcome, s.Stop = result.Failed, result.StopRefusals
		}
		run.Add(s)
	}
	return run
}

func TestEachChangeRiskAndRefusalInTheJSONIsInEveryRendering(t *testing.T) {
	for seed := range uint64(100) {
		run := randomRun(rand.New(rand.NewPCG(seed, 0)))
		text, err := JSON(run)
		if err != nil {
			t.Fatal(err)
		}
		pipe := Text(run)
		renderings := map[string]string{"pipe": pipe, "terminal": terminal.Text(run), "markdown": Markdown(run)}
		want := func(facts ...string) {
			for name, got := range renderings {
				for _, fact := range facts {
					if !strings.Contains(got, fact) {
						t.Fatalf("seed %d: the %s rendering lacks %q:\n%s", seed, name, fact, got)
					}
				}
			}
		}
		var check func(node *value.Object)
		check = func(node *value.Object) {
			counts := map[string]int{}
			for _, c := range objects(node, "changes") {
				id := c.String("logicalId")
				want(strings.TrimSuffix(id, "A1B2C3D4"))
				if cause := c.String("refused"); cause != "" {
					want(cause, strings.Replace(cause, "cause", "remedy", 1))
				}
				marker := map[string]string{"CREATE": "[+]", "UPDATE": "[~]", "DELETE": "[-]"}[c.String("changeType")]
				_, below, found := strings.Cut(pipe, "\n  "+marker+" "+id+" ("+c.String("resourceType")+")")
				if !found {
					t.Fatalf("seed %d: a script finds no line for %s:\n%s", seed, id, pipe)
				}
				for _, p := range objects(c, "propertyChanges") {
					checkOwnDetails(t, id, p, below, renderings["markdown"])
				}
				if !c.Has("retained") {
					counts[c.String("changeType")]++
				}
			}
			if totals := fmt.Sprintf("\n%d to create, %d to update, %d to delete", counts["CREATE"], counts["UPDATE"], counts["DELETE"]); len(counts) > 0 && !strings.Contains(pipe, totals) {
				t.Fatalf("seed %d: a script finds no %q:\n%s", seed, totals, pipe)
			}
			for _, o := range objects(node, "outputChanges") {
				want(o.String("name"))
			}
			for _, r := range objects(node, "risks") {
				want(r.String("message"), r.String("remedy"))
			}
			for _, child := range objects(node, "children") {
				check(child)
			}
		}
		for _, node := range parse(text).([]any) {
			check(node.(*value.Object))
		}
		if n := Destructive(run); n > 0 {
			want(fmt.Sprintf("%d destructive change", n))
		}
	}
}

func objects(node *value.Object, member string) (all []*value.Object) {
	for _, v := range node.List(member) {
		all = append(all, v.(*value.Object))
	}
	return all
}

var firstDetails = regexp.MustCompile(`(\n {6}.*)+`)

// checkOwnDetails checks that the first differences after a resource's name are its own, as they
// must be for each member of a group.
func checkOwnDetails(t *testing.T, id string, property *value.Object, pipeBelow, markdown string) {
	t.Helper()
	newValue := value.JSON(property.Value("newValue"))
	newValue = strings.Trim(newValue, "[]")
	for _, details := range []string{firstDetails.FindString(pipeBelow), rowOf(markdown, id)} {
		if !strings.Contains(details, property.String("path")) || !strings.Contains(details, newValue) {
			t.Fatalf("want %s: %s after %s, got %q", property.String("path"), newValue, id, details)
		}
	}
}

// appendixGroup matches the members of a row that only counts them, below the name of the first.
var appendixGroup = regexp.MustCompile("(Thing\\d+x)\\w*` and \\d+ more:\n\n(?:- .*\n)+")

// rowOf returns the one table row that a reader finds for a resource, or "".
func rowOf(markdown, id string) string {
	for _, group := range appendixGroup.FindAllStringSubmatch(markdown, -1) {
		if strings.Contains(group[0], "(`"+id+"`, ") {
			id = group[1]
		}
	}
	for line := range strings.Lines(markdown) {
		if strings.HasPrefix(line, "| ") && strings.Contains(line, strings.TrimSuffix(id, "A1B2C3D4")+"`") {
			return line
		}
	}
	return ""
}

// everydayRun returns a diff of three stacks with a replacement, its consequence, a shorter
// retention, a common tag and a reference to another stack.
func everydayRun() *result.Run {
	update := func(id, path, typ string, properties ...plan.PropertyChange) *plan.Change {
		return &plan.Change{LogicalID: id, Path: path + "/Resource", Type: "AWS::" + typ, Action: plan.Update, Properties: properties}
	}
	pager := update("Pager3330101C", "Jobs/Pager", "SNS::Topic", plan.PropertyChange{Path: "TopicName", New: "pager", HasNew: true, Replaces: true})
	pager.Action = plan.Replace
	actions := changed("AlarmActions", `["arn:aws:sns:eu-west-1:123456789012:old"]`, `[{"Ref":"Pager3330101C"}]`)
	actions.Propagated, actions.Unresolved = true, true
	jobs := &plan.Plan{Stack: "Jobs", Changes: []*plan.Change{
		update("DeadLetters1A2B3C4D", "Jobs/DeadLetters", "CloudWatch::Alarm", actions), pager,
		update("Refunds5E6F7A8B", "Jobs/Refunds", "SQS::Queue", plan.PropertyChange{Path: "MessageRetentionPeriod", New: value.Int(60), HasNew: true}),
		update("Worker11F36D0F", "Jobs/Worker", "Lambda::Function", changed("Environment", `{"Variables":{"LEVEL":"info","TABLE":"orders"}}`,
			`{"Variables":{"LEVEL":"debug","TABLE":{"Fn::GetStackOutput":{"StackName":"Data","Region":"eu-west-1","OutputName":"PublishOutputRefOrdersTable315BB997C0FFEE00"}}}}`)),
	}}
	for _, name := range []string{"Mail", "Sms", "Push", "Fax"} {
		jobs.Changes = append(jobs.Changes, update(name+"9C0D1E2F", "Jobs/"+name, "SQS::Queue", plan.PropertyChange{Path: "Tags", New: parse(`[{"Key":"team","Value":"orders"}]`), HasNew: true}))
	}
	data := &plan.Plan{Stack: "Data", Changes: []*plan.Change{
		{LogicalID: "OrdersTable315BB997", Path: "Data/OrdersTable/Resource", Type: "AWS::DynamoDB::Table", Action: plan.Create},
		update("Uploads4F6EB0FD", "Data/Uploads", "S3::Bucket", changed("LifecycleConfiguration", `{"Rules":[{"ExpirationInDays":30,"Status":"Enabled"}]}`, `{"Rules":[{"ExpirationInDays":7,"Status":"Enabled"}]}`)),
	}, Outputs: []plan.OutputChange{{Name: "PublishOutputRefOrdersTable315BB997C0FFEE00", Action: plan.Create, HasNew: true, Unresolved: true}}}
	run := &result.Run{Command: "diff"}
	for _, p := range []*plan.Plan{{Stack: "Auth"}, data, jobs} {
		p.Region = "eu-west-1"
		s := &result.Stack{Name: p.Stack, Region: p.Region, Outcome: result.NoChange, Plan: p, Changed: p.Changed()}
		if s.Changed {
			s.Outcome = result.Success
		}
		run.Add(s)
	}
	return run
}

func TestEverydayPlanMatchesGoldenFiles(t *testing.T) {
	const deploy = "cdkd-action deploy --all"
	run := everydayRun()
	renderings := map[string]string{
		"everyday.txt":          TextOptions{Deploy: deploy}.Text(run),
		"everyday.terminal.txt": TextOptions{Terminal: true, Deploy: deploy}.Text(run),
		"everyday.md":           Markdown(run),
	}
	for name, got := range renderings {
		golden(t, name, got)
		words := strings.Join(strings.Fields(strings.ReplaceAll(got, "`", "")), " ")
		for _, fact := range []string{"Plan: ", " in 2 of 3 stacks", "from 4 days to 1 minute", "ExpirationInDays: 30 → 7", "${Data/OrdersTable}", "follows Jobs/Pager", "1 output generated by the CDK"} {
			if !strings.Contains(words, fact) {
				t.Errorf("%s lacks %q", name, fact)
			}
		}
		if strings.Contains(got, "PublishOutput") || strings.Count(got, `"team"`) != 1 {
			t.Errorf("%s names a generated output or repeats the tag", name)
		}
	}
	golden(t, "everyday.ansi", Colored(renderings["everyday.terminal.txt"]))
}

// The README and the guides show pictures of these comments, each in the mode that it describes.
func TestExampleCommentsMatchGoldenFiles(t *testing.T) {
	run := everydayRun()
	jobs := run.Stacks[2].Plan
	statement := `{"Statement":[{"Effect":"Allow","Action":[%s],"Resource":"arn:aws:s3:::invoices/*"}]}`
	grant := changed("PolicyDocument", fmt.Sprintf(statement, `"s3:PutObject"`), fmt.Sprintf(statement, `"s3:PutObject","s3:DeleteObject"`))
	jobs.Changes = append(jobs.Changes[:3],
		&plan.Change{LogicalID: "WorkerRole8DD27D41", Path: "Jobs/Worker/Role/Resource", Type: "AWS::IAM::Role", Action: plan.NoChange, PhysicalID: "worker"},
		&plan.Change{LogicalID: "WorkerPolicy1750E153", Path: "Jobs/Worker/Policy/Resource", Type: "AWS::IAM::Policy", Action: plan.Update,
			Properties: []plan.PropertyChange{grant}, Desired: value.NewObject("Roles", []any{"worker"}, "PolicyDocument", grant.New)})
	run.Stacks[1] = &result.Stack{Name: "Data", Outcome: result.NoChange, Plan: &plan.Plan{Stack: "Data"}}
	golden(t, "example-plan.md", Markdown(run))

	jobs.Changes[1].Route.Sticky = true
	run.FailOn, run.CheckFailed = []string{"data-loss", "likely-to-fail"}, true
	golden(t, "example.md", Markdown(run))

	jobs.Changes[1].Route.Sticky = false
	for _, s := range run.Stacks {
		s.Plan.FromTemplates, s.Plan.AgainstCloudFormation = true, true
	}
	golden(t, "example-cloudformation.md", Markdown(run))
}

// Colors are chosen by a line's words, so rewording a heading must not lose its color.
func TestHeadingsOfRenderedReportsHaveColors(t *testing.T) {
	unchecked := diffRun()
	unchecked.Stacks[0].Unchecked = []string{"quotas"}
	rolledBack := &result.Run{Command: "rollback"}
	rolledBack.Add(&result.Stack{Name: "Shop", Outcome: result.Success, Changed: true, Counts: result.Counts{Deleted: 1}})
	texts := []string{Text(unchecked), Text(rolledBack)}
	files, _ := filepath.Glob("testdata/*.txt") // other tests keep them equal to the renderer's output
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, string(text))
	}
	colored := Colored(strings.Join(texts, "\n"))
	for _, start := range []string{
		"Destructive changes:", "Deploy of ", "Likely to fail:", "Not checked:",
		"Stack ", "Nested stack:", "Access changes:", "Already merged but not deployed:", "Plan: ", "No changes in ",
		"Deployed ", "Destroyed ", "Rolled back ", "Next:", "warning:", "[requires replacement]", "[may require replacement]",
		"See: ", "Not shown: ",
	} {
		if !regexp.MustCompile("\x1b\\[[1-9][0-9;]*m" + regexp.QuoteMeta(start)).MatchString(colored) {
			t.Errorf("no report has %q in color", start)
		}
	}
}

func TestColorsChangeNoText(t *testing.T) {
	escape := regexp.MustCompile("\x1b\\[[0-9;]+m")
	for _, run := range []*result.Run{everydayRun(), diffRun(), failedRun()} {
		text := terminal.Text(run)
		if colored := Colored(text); colored == text || escape.ReplaceAllString(colored, "") != text {
			t.Errorf("want colors and the same text, got %q", colored)
		}
	}
}

func TestAdviceRevealsAHiddenValue(t *testing.T) {
	run := everydayRun()
	_, entry, _ := strings.Cut(Text(run), "--show-values ")
	entry, _, _ = strings.Cut(entry, "\n")
	for _, entry := range []string{entry, "*:Environment.Variables.*", "Jobs/Worker:Environment"} {
		run.ShowValues = []string{entry}
		if got := Text(run); CheckShowValues(run.ShowValues) != nil || !strings.Contains(got, `LEVEL: "info" → "debug"`) {
			t.Errorf("%q does not show the value:\n%s", entry, got)
		}
	}
	known := changed("Value", `"a"`, `"b"`)
	known.Secret = true
	if got := Text(diffRunOf(&plan.Change{LogicalID: "P", Action: plan.Update, Properties: []plan.PropertyChange{known}})); strings.Contains(got, "show-values") {
		t.Errorf("want no advice for a secret that stays hidden:\n%s", got)
	}
}

func TestReferencesAreNamedByConstructPath(t *testing.T) {
	jobs := scopesOf(everydayRun())[2]
	for text, want := range map[string]string{
		`{"Ref":"Pager3330101C"}`:                                                "${Jobs/Pager}",
		`[{"Fn::GetAtt":["Refunds5E6F7A8B","Arn"]}]`:                             "[${Jobs/Refunds.Arn}]",
		`"${Refunds5E6F7A8B.Arn}/${AWS::Region}/${Other}"`:                       `"${Jobs/Refunds.Arn}/${AWS::Region}/${Other}"`,
		`${Data.PublishOutputFnGetAttUploads4F6EB0FDArn0A1B2C3D in eu-west-1}`:   "${Data/Uploads.Arn}",
		`${Edge.PublishOutputRefCert5C9FAEC10A1B2C3D in us-east-1 via arn:x}`:    "${Edge/Cert in us-east-1 via arn:x}",
		`{"Fn::ImportValue":"Data:ExportsOutputRefUploads4F6EB0FD0A1B2C3D"}`:     "${Data/Uploads}",
		`${Fn::ImportValue Data:ExportsOutputFnGetAttGone4F6EB0FDArn0A1B2C3D}/*`: "${Data/Gone.Arn}/*",
		`${Data.Url}`: `${Data.Url}`,
	} {
		if got := jobs.references(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	const message = `Pager3330101C (AWS::SNS::Topic) uses Data.Uploads4F6EB0FD (AWS::S3::Bucket); add "Data.Uploads4F6EB0FD"`
	if got, want := jobs.message(message), `Jobs/Pager (AWS::SNS::Topic) uses Data/Uploads (AWS::S3::Bucket); add "Data.Uploads4F6EB0FD"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRefusalComesFirstAndOnce(t *testing.T) {
	run := everydayRun()
	jobs, cause := run.Stacks[2], "its name is taken"
	jobs.Plan.Changes[1].Refused = cause
	jobs.Outcome, run.Outcome = result.Failed, result.Failed
	jobs.Stop, jobs.Message, jobs.Remedy = result.StopRefusals, "any wording", "Jobs.Pager3330101C: choose another name"
	jobs.Warnings = []string{"Pager3330101C (AWS::SNS::Topic) requires replacement, which would fail the deploy: " + cause}
	jobs.Refusals = []result.Refusal{{Location: plan.Location{Stack: "Jobs", LogicalID: "Pager3330101C"}, Remedy: "choose another name", Warning: jobs.Warnings[0]}}
	got := Text(run)
	if want := "Refused: replace Jobs/Pager (Jobs.Pager3330101C, AWS::SNS::Topic): " + cause + "\n  Destructive: "; !strings.HasPrefix(got, want) {
		t.Errorf("want the text to start with %q:\n%s", want, got)
	}
	for _, got := range []string{got, Markdown(run)} {
		// In text, the row's annotation has the cause too.
		if strings.Count(strings.Replace(got, "[refused: "+cause, "", 1), cause) != 1 || strings.Count(got, "choose another name") != 1 || !strings.Contains(got, " would be refused") || !regexp.MustCompile(`Plan: (1 to replace|replace 1 resource), `).MatchString(got) {
			t.Errorf("want one refusal, and the counts of the plan:\n%s", got)
		}
	}
}

func TestFailedDeployNamesWhatStaysDeployedAndWhatWasSent(t *testing.T) {
	run := everydayRun()
	run.Command, run.Outcome = "deploy", result.Failed
	run.Stacks[1].Counts = result.Counts{Updated: 19}
	jobs := run.Stacks[2]
	jobs.Outcome, jobs.RolledBack, jobs.Counts = result.Failed, true, result.Counts{Updated: 2, Failed: 1}
	jobs.Failures = []result.Failure{{LogicalID: "Refunds5E6F7A8B", Path: "Jobs/Refunds/Resource", Type: "AWS::SQS::Queue", Action: plan.Update,
		Message: "update Refunds5E6F7A8B (AWS::SQS::Queue): no such value", Remedy: "check the properties", Page: guideTo("aws-refused"), Kind: "aws-refused"}}
	want := `
Jobs in eu-west-1: update of Jobs/Refunds (AWS::SQS::Queue) failed
  no such value
  this deploy set:
    + MessageRetentionPeriod: 60
See: ` + guideTo("aws-refused") + `

Deploy of Jobs failed and was rolled back
Data stays deployed: 19 updated.
1 failed · no changes in Auth
Next: check the properties
`
	if got := Text(run); got != want {
		t.Errorf("got%s\nwant%s", got, want)
	}
	for _, got := range []string{Markdown(run), NewResultSection(run, "").Body} {
		if !strings.Contains(got, "`Data` stays deployed: 19 updated.") || !strings.Contains(got, "What this deploy set</summary>\n\n```diff\n+ MessageRetentionPeriod: 60\n") {
			t.Errorf("want the same facts in:\n%s", got)
		}
	}
}

func TestWrappingKeepsCommandsWhole(t *testing.T) {
	const command = "cdkd-action state destroy Api --stack-region eu-west-1 --state-bucket a-long-name-of-a-bucket"
	run := everydayRun()
	for _, s := range run.Stacks {
		s.Warnings = []string{strings.Repeat("word ", 30) + "run `" + command + "`; otherwise " + strings.Repeat("word ", 30)}
	}
	got := Text(run)
	if strings.Count(got, command) != 1 {
		t.Errorf("want the warning once, with its command on one line:\n%s", got)
	}
	for line := range strings.Lines(got) {
		if columns(line) > DefaultWidth+1 {
			t.Errorf("too long: %s", line)
		}
	}
}
