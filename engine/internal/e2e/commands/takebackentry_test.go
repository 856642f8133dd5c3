package commands_test

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/loss"
	"github.com/org/cdkd-action/internal/sandbox"
)

func (s *tenant) object(key string) []byte {
	o, _ := s.S3.Object(s.bucket, key)
	return o.Body
}

func (s *tenant) secretValue(name string) string {
	return *enginetest.Must(secretsmanager.NewFromConfig(s.Config()).GetSecretValue(s.t.Context(), &secretsmanager.GetSecretValueInput{SecretId: &name})).SecretString
}

func (s *tenant) setParameter(name, text string) {
	enginetest.Must(ssm.NewFromConfig(s.Config()).PutParameter(s.t.Context(), &ssm.PutParameterInput{Name: &name, Value: &text, Overwrite: new(true)}))
}

func (s *tenant) parameter(name string) string {
	return *enginetest.Must(ssm.NewFromConfig(s.Config()).GetParameter(s.t.Context(), &ssm.GetParameterInput{Name: &name})).Parameter.Value
}

// leaveBy leaves resources in AWS, by a destroy or by the rollback of their first deploy.
func (s *tenant) leaveBy(route, resources string) {
	s.t.Helper()
	if route == "Rollback" {
		s.rollBack(resources)
	} else {
		s.leave(resources)
	}
}

// driftAndLeave leaves the subjects recorded with their first version, while AWS has those of edited.
// It returns the app's other stacks, and the stack and logical ID suffix that take the subjects back.
func (r *trial) driftAndLeave(route string, edited []subject) (stacks map[string]string, stack, suffix string) {
	const other = `"Other": {"Type": "AWS::SQS::Queue"}`
	if route == "Rollback" {
		r.rollBack(r.declare(false, ""))
	} else {
		r.want(r.deploy(r.declare(false, "")), result.Success)
	}
	r.noteRows()
	recorded := r.object(r.stateKey())
	r.want(r.deploy((&trial{tenant: r.tenant, subjects: edited}).declare(true, "")), result.Success)
	if route == "Rollback" {
		r.destroy()
		r.S3.PutObject(r.bucket, r.retainedKey(), []byte(`{"retainedVersion": 1, "resources": []}`))
	}
	r.S3.PutObject(r.bucket, r.stateKey(), recorded)
	switch route {
	case "Destroy":
		r.destroy()
	case "Removal":
		r.want(r.deploy(other), result.Success)
	case "Rename":
		return map[string]string{}, r.name, "Renamed"
	case "Handover":
		return map[string]string{r.name: other}, r.name + "Next", ""
	}
	return map[string]string{}, r.name, ""
}

func TestTakingBackFollowsTheStoredEntry(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	all := subjects(t, account)
	adopting := slices.DeleteFunc(slices.Clone(all), func(s subject) bool { return !s.Adopts })

	for route, subjects := range map[string][]subject{"Destroy": all, "Removal": all, "Rollback": all, "Rename": adopting, "Handover": adopting} {
		t.Run("an unchanged app keeps manual changes/"+route, func(t *testing.T) {
			r := &trial{tenant: account.stack(t, "Same"+route), subjects: subjects}
			stacks, stack, suffix := r.driftAndLeave(route, subjects)
			want := r.settings()
			stacks[stack] = r.declare(false, suffix)
			run := r.run(stacks, false)
			r.want(run, result.Success)
			p := run.Stacks[slices.IndexFunc(run.Stacks, func(s *result.Stack) bool { return s.Name == stack })].Plan
			got := r.settings()
			for _, s := range subjects {
				if c := p.Change(logicalIDOf(s.Type) + suffix); !c.TakesBack() || c.Properties != nil {
					t.Errorf("%s: planned %s of %+v, want to take it back unchanged", s.Type, c.Action, c.Properties)
				}
				if got[s.Type] != want[s.Type] {
					t.Errorf("%s has\n%s\nwant:\n%s", s.Type, got[s.Type], want[s.Type])
				}
			}
		})
	}

	t.Run("changed tags keep undeclared keys", func(t *testing.T) {
		r := &trial{tenant: account.stack(t, "Tags"), subjects: all}
		tagged := slices.Clone(all)
		for i, s := range tagged {
			tagged[i].after = s.before.Clone()
			switch tags := tagged[i].after.Value("Tags").(type) {
			case []any:
				tagged[i].after.Set("Tags", append(tags, value.NewObject("Key", "backup", "Value", "daily")))
			case *value.Object:
				tags.Set("backup", "daily")
			}
		}
		r.driftAndLeave("Destroy", tagged)
		before := r.settings()
		r.want(r.deploy(r.declare(true, "")), result.Success)
		checked := 0
		for typ, got := range r.settings() {
			if !strings.Contains(before[typ], "backup:daily") {
				continue
			}
			if checked++; !strings.Contains(got, "backup:daily") || !strings.Contains(got, "added:x") || strings.Contains(got, "dropped:x") {
				t.Errorf("%s has %s", typ, got)
			}
		}
		if checked < len(all)/2 {
			t.Errorf("only %d of %d types show their tags", checked, len(all))
		}
	})

	ownerTag := regexp.MustCompile(`("(?:ownerTag|cdkd-action:create)": ")\w`)
	for name, c := range map[string]struct {
		route    string
		generate bool
	}{"Destroy": {"Destroy", false}, "Rollback": {"Rollback", false}, "DestroyGenerated": {"Destroy", true}, "RollbackGenerated": {"Rollback", true}} {
		t.Run("another ownership tag rules it out/"+name, func(t *testing.T) {
			r := &trial{tenant: account.stack(t, "Not"+name), subjects: all, generate: c.generate}
			if c.generate {
				r.subjects = adopting
			}
			app, key := r.declare(false, ""), r.stateKey()
			if c.route == "Rollback" {
				r.rollBack(app)
				r.noteRows()
			} else {
				r.want(r.deploy(app), result.Success)
				r.noteRows()
				r.destroy()
				key = r.retainedKey()
			}
			// With other tags on record, the resources in AWS are those of another deployment.
			r.S3.PutObject(r.bucket, key, ownerTag.ReplaceAll(r.object(key), []byte("${1}X")))
			ledger := strings.Replace(r.stateKey(), "state.json", "create-tokens.json", 1)
			enginetest.Must(s3.NewFromConfig(r.Config()).DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: &r.bucket, Key: &ledger}))
			p, checked := r.plan(app).Stacks[0].Plan, 0
			for _, s := range r.subjects {
				if r.rows[s.Type].OwnerTag == "" || s.Type == "AWS::CloudWatch::Dashboard" { // moto drops a dashboard's tags
					continue
				}
				if checked++; p.Change(logicalIDOf(s.Type)).Action != plan.Create {
					t.Errorf("%s is taken back", s.Type)
				}
			}
			if r.want(r.deploy(app), result.Failed); checked < len(r.subjects)/2 {
				t.Errorf("only %d of %d types have an ownership tag", checked, len(r.subjects))
			}
		})
	}
}

func TestSuccessorOfAnOrphanIsLeftAlone(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	for name, properties := range map[string]string{"Declared": `"TopicName": "events", `, "Generated": ""} {
		t.Run(name, func(t *testing.T) {
			s, other := account.stack(t, name), account.stack(t, name+"Elsewhere")
			app := retainedP("SNS::Topic", properties+`"DisplayName": "ours"`)
			s.rollBack(app)
			enginetest.Must(sns.NewFromConfig(s.Config()).DeleteTopic(t.Context(), &sns.DeleteTopicInput{TopicArn: &s.record().Orphans[0].State.PhysicalID}))
			other.name = name
			other.want(other.deploy(strings.Replace(app, "ours", "theirs", 1)), result.Success)
			s.writes = nil
			if s.want(s.deploy(app), result.Failed); s.writes != nil || s.record().Row("P") != nil {
				t.Errorf("the stack took the topic, or sent %v", s.writes)
			}
		})
	}
}

func TestImportedResourceIsTakenBackDespiteItsOwnershipTag(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	app := retainedP("Logs::LogGroup", `"LogGroupName": "imported"`)
	s := account.stack(t, "Shop")
	s.importP("Shop", app, account.stack(t, "First").leave(app))
	s.destroy()
	run := s.deploy(app)
	if s.want(run, result.Success); !run.Stacks[0].Plan.Change("P").TakesBack() {
		t.Error("the log group is not taken back")
	}
}

func (s *tenant) deployWithBaselines(resources string) *result.Run {
	enginetest.WriteApp(s.t, s.options.Assembly, map[string]string{s.name: resources})
	e := engine.New(s.config)
	defer e.CaptureBaselines(s.context())
	return enginetest.Must(e.Deploy(s.context(), s.options))
}

func TestValueSetByHandSurvivesAndIsDrift(t *testing.T) {
	t.Parallel()
	s, app := newSharedAccount(t).stack(t, "Shop"), retainedP("SSM::Parameter", `"Name": "p", "Type": "String", "Value": "REPLACE_ME"`)
	enginetest.Must(s3.NewFromConfig(s.Config()).PutBucketVersioning(t.Context(), versioningOn(s.bucket)))
	s.setParameter(s.leave(app), "hunter2")
	s.options.Baselines = true
	s.rollBack(app)
	run := s.deployWithBaselines(app)
	if s.want(run, result.Success); s.record().Row("P").Observed == nil {
		t.Fatal("the deploy saved no baseline")
	}
	if s.parameter("p") != "hunter2" || run.Stacks[0].Warnings != nil {
		t.Errorf("the value is %s, with the warnings %v", s.parameter("p"), run.Stacks[0].Warnings)
	}
	for _, name := range []string{"state.json", "pending.json", "rollback-journal.json", "retained.json"} {
		for _, v := range s.S3.Versions(s.bucket, strings.Replace(s.stateKey(), "state.json", name, 1)) {
			if bytes.Contains(v.Body, []byte("hunter2")) {
				t.Errorf("a version of %s has the value: %s", name, v.Body)
			}
		}
	}
	drifted := engine.New(s.config).Drift(s.context(), engine.DriftOptions{Recorded: engine.RecordSelection{Stacks: []string{s.name}}})
	if drifted.Count(result.DriftFound) != 1 {
		t.Errorf("got %+v, want drift", drifted.Stacks[0])
	}
}

func TestValueThatMayHaveChangedIsSent(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	for _, route := range []string{"Destroy", "Rollback"} {
		secret := func(name, text string) string {
			return retainedP("SecretsManager::Secret", fmt.Sprintf(`"Name": %q, "SecretString": %s`, name, text))
		}
		t.Run("a new access key/"+route, func(t *testing.T) {
			s := account.stack(t, "Key"+route)
			app := `"U": {"Type": "AWS::IAM::User"}, "K": {"Type": "AWS::IAM::AccessKey", "Properties": {"UserName": {"Ref": "U"}}}, ` + secret(s.name, `{"Ref": "K"}`)
			s.leaveBy(route, app)
			if route == "Destroy" { // as an older release stored it
				old := regexp.MustCompile(`"SecretString": "\w+"`).ReplaceAll(s.object(s.retainedKey()), []byte(`"SecretString": null`))
				s.S3.PutObject(s.bucket, s.retainedKey(), bytes.ReplaceAll(old, []byte(`"exact": true,`), nil))
			}
			if s.want(s.deploy(app), result.Success); s.secretValue(s.name) != s.record().Row("K").PhysicalID {
				t.Errorf("the secret has %s, want the new key", s.secretValue(s.name))
			}
		})
		t.Run("a changed literal/"+route, func(t *testing.T) {
			s := account.stack(t, "Literal"+route)
			s.leaveBy(route, secret(s.name, `"first"`))
			if s.want(s.deploy(secret(s.name, `"second"`)), result.Success); s.secretValue(s.name) != "second" {
				t.Errorf("the secret has %s", s.secretValue(s.name))
			}
		})
		t.Run("a masked value/"+route, func(t *testing.T) {
			s := account.stack(t, "Masked"+route)
			app := func(more string) string {
				return secret(s.name, `{"Ref": "Word"}`) + more + `}, "Parameters": {"Word": {"Type": "String", "NoEcho": true}`
			}
			if s.options.Parameters = map[string]string{"Word": "first-word"}; route == "Rollback" {
				s.want(s.deploy(app(failsAfterP)), result.Failed)
			} else {
				s.leave(app(""))
			}
			if list := s.object(s.retainedKey()); bytes.Contains(list, []byte("first-word")) {
				t.Errorf("the list is %s", list)
			}
			s.options.Parameters["Word"] = "second-word"
			if s.want(s.deploy(app("")), result.Success); s.secretValue(s.name) != "second-word" {
				t.Errorf("the secret has %s", s.secretValue(s.name))
			}
		})
		for name, c := range map[string]struct {
			policy string
			sent   bool
		}{"Recreated": {"Delete", true}, "Retained": {"Retain", false}} {
			t.Run("a reference under the same name/"+name+route, func(t *testing.T) {
				s := account.stack(t, name+route)
				app := fmt.Sprintf(`"G": {"Type": "AWS::Logs::LogGroup", "DeletionPolicy": %q, "Properties": {"LogGroupName": "target%s"}}, `, c.policy, s.name) +
					retainedP("SNS::Topic", fmt.Sprintf(`"TopicName": %q, "DisplayName": {"Ref": "G"}`, s.name))
				s.leaveBy(route, app)
				s.writes = nil
				if s.want(s.deploy(app), result.Success); strings.Contains(fmt.Sprint(s.writes), "SetTopicAttributes") != c.sent {
					t.Errorf("sent %v", s.writes)
				}
			})
		}
	}
}

func TestEntryThatIsNotExactIsComparedWithAWS(t *testing.T) {
	t.Parallel()
	s, app := newSharedAccount(t).stack(t, "Shop"), retainedP("S3::Bucket", `"BucketName": "unfinished", "VersioningConfiguration": {"Status": "Enabled"}`)
	s.rejections = map[string]string{"PutBucketVersioning": "InvalidRequest"}
	s.want(s.deploy(app), result.Failed)
	s.destroy()
	s.rejections = nil
	s.want(s.deploy(app), result.Success)
	if got := enginetest.Must(s3.NewFromConfig(s.Config()).GetBucketVersioning(t.Context(), &s3.GetBucketVersioningInput{Bucket: new("unfinished")})); got.Status != "Enabled" {
		t.Errorf("versioning is %q", got.Status)
	}
}

func TestUserPoolReturnsOnlyToItsLogicalIDAndOnlyByAnUpdate(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	pool := func(more string) string { return retainedP("Cognito::UserPool", `"UserPoolName": "users"`+more) }
	const attribute = `, "Schema": [{"Name": "plan", "AttributeDataType": "String", "Mutable": true}]`
	for name, c := range map[string]struct {
		before, after string
		returns       bool
	}{
		"Unchanged":        {pool(""), pool(""), true},
		"Updatable":        {pool(""), pool(`, "EmailVerificationSubject": "Hello"`), true},
		"SignIn":           {pool(""), pool(`, "UsernameAttributes": ["email"]`), false},
		"RemovedAttribute": {pool(attribute), pool(""), false},
		"EditedAttribute":  {pool(attribute), pool(strings.Replace(attribute, "true", "false", 1)), false},
	} {
		for _, route := range []string{"Destroy", "Rollback"} {
			t.Run(name+route, func(t *testing.T) {
				s := account.stack(t, name+route)
				s.leaveBy(route, c.before)
				original := regexp.MustCompile(`us-east-1_\w+`).FindString(string(s.object(s.stateKey())) + string(s.object(s.retainedKey())))
				s.options.LoseData = nil
				app := c.after + "," + strings.Replace(c.before, `"P"`, `"Twin"`, 1)
				for _, run := range []*result.Run{s.plan(app), s.deploy(app)} {
					if warnings := fmt.Sprint(run.Stacks[0].Warnings); run.Outcome.ExitCode() != 0 || strings.Contains(warnings, "--resource P="+original) == c.returns {
						t.Errorf("%s %s, with the warnings %s", run.Outcome, enginetest.Failures(run), warnings)
					}
				}
				if record := s.record(); (record.Row("P").PhysicalID == original) != c.returns || record.Row("Twin").PhysicalID == original {
					t.Errorf("P is %s and Twin is %s; the original is %s", record.Row("P").PhysicalID, record.Row("Twin").PhysicalID, original)
				}
			})
		}
	}
}

func TestAdviceForARefusedTakeBackWorks(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	table := func(name, more string) string {
		return strings.Replace(retainedP("DynamoDB::Table", fmt.Sprintf(`"TableName": %q, %s`, name, more)), `"UpdateReplacePolicy": "Retain", `, "", 1)
	}
	group := func(name, class string) string {
		return retainedP("Logs::LogGroup", fmt.Sprintf(`"LogGroupName": %q, "LogGroupClass": %q`, name, class))
	}
	bus := func(name, more string) string {
		return retainedP("Events::EventBus", fmt.Sprintf(`"Name": %q%s`, name, more))
	}
	const source = `, "EventSourceName": "aws.partner/example.com/orders"`
	rekeyed := strings.ReplaceAll(tableByID, `"id"`, `"pk"`)
	for name, c := range map[string]struct{ left, refused, advice, followed string }{
		"Rename":  {table("one", tableByID), table("one", rekeyed), "change the declared TableName", table("two", rekeyed)},
		"Replace": {table("three", tableByID), table("three", rekeyed), "set replace", table("three", rekeyed)},
		"Class":   {group("a", "STANDARD"), group("a", "INFREQUENT_ACCESS"), "change the declared LogGroupName", group("b", "INFREQUENT_ACCESS")},
		"Revert":  {bus("four", ""), bus("four", source), "revert the change to take four back", bus("four", "")},
		"Declare": {bus("five", ""), bus("five", source), "declare another Name", bus("six", "")},
	} {
		t.Run(name, func(t *testing.T) {
			s := account.stack(t, name)
			s.leave(c.left)
			run := s.deploy(c.refused)
			s.want(run, result.Failed)
			if remedy := run.Stacks[0].Failures[0].Remedy; !strings.Contains(remedy, c.advice) || strings.Contains(remedy, "in recreate") {
				t.Errorf("the remedy is: %s", remedy)
			}
			s.options.DeleteFirst = name == "Replace"
			s.want(s.deploy(c.followed), result.Success)
		})
	}
}

func TestOriginalKeyIsNamedUntilADeploySucceeds(t *testing.T) {
	t.Parallel()
	s := newSharedAccount(t).stack(t, "Shop")
	app := `"K": {"Type": "AWS::KMS::Key", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain"}, ` + retainedP("S3::Bucket",
		`"BucketEncryption": {"ServerSideEncryptionConfiguration": [{"ServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": {"Fn::GetAtt": ["K", "Arn"]}}}]}`)
	s.want(s.deploy(app), result.Success)
	original := s.record().Row("K").PhysicalID
	s.destroy()
	for attempt := range 3 {
		st := s.plan(app).Stacks[0]
		_, atRisk := loss.Destructive(st.Plan, loss.Alert)[st.Plan.Change("P")]
		if !atRisk || !strings.Contains(fmt.Sprint(st.Warnings), "--resource K="+original) {
			t.Errorf("after %d failures: at risk: %t; warnings: %v", attempt, atRisk, st.Warnings)
		}
		s.rollBack(app)
	}

	enginetest.WriteApp(t, s.options.Assembly, map[string]string{s.name: app})
	enginetest.Must(engine.New(s.config).Import(s.context(), engine.ImportOptions{Selection: s.options.Selection, Resources: map[string]string{"K": original}, Force: true}))
	run := s.deploy(app)
	if s.want(run, result.Success); loss.Of(run.Stacks[0].Plan) != nil || !strings.Contains(value.JSON(s.record().Row("P").Properties), original) {
		t.Errorf("after the import: %v, %s", run.Stacks[0].Warnings, value.JSON(s.record().Row("P").Properties))
	}
	if warnings := fmt.Sprint(run.Stacks[0].Warnings); strings.Contains(warnings, "empty") {
		t.Errorf("the original is called empty: %s", warnings)
	}
}

func TestScrubCoversTheRetainedList(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	enginetest.Must(secretsmanager.NewFromConfig(account.Config()).CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{Name: new("word"), SecretString: new("hunter2-word")}))
	const reference = "{{resolve:secretsmanager:word}}"
	for name, versioned := range map[string]bool{"Versioned": true, "Unversioned": false} {
		t.Run(name, func(t *testing.T) {
			s := account.stack(t, name)
			if versioned {
				enginetest.Must(s3.NewFromConfig(s.Config()).PutBucketVersioning(t.Context(), versioningOn(s.bucket)))
			}
			s.leave(retainedP("SNS::Topic", `"DisplayName": "`+reference+`"`))
			clean := s.object(s.retainedKey())
			if !bytes.Contains(clean, []byte(reference)) {
				t.Fatalf("the list is %s", clean)
			}
			s.S3.PutObject(s.bucket, s.retainedKey(), bytes.ReplaceAll(clean, []byte(reference), []byte("hunter2-word")))
			for i, wantClean := range []bool{false, false, true} {
				done := enginetest.Must(engine.New(s.config).Scrub(s.context(), engine.ScrubOptions{Selection: s.options.Selection, DryRun: i != 1}))[0]
				if done.Err != nil || done.Clean() != wantClean {
					t.Errorf("round %d: %+v", i, done)
				}
			}
			if got := s.object(s.retainedKey()); !bytes.Equal(got, clean) {
				t.Errorf("the list is\n%s\nwant:\n%s", got, clean)
			}
		})
	}
}

func versioningOn(bucket string) *s3.PutBucketVersioningInput {
	return &s3.PutBucketVersioningInput{Bucket: &bucket, VersioningConfiguration: &s3types.VersioningConfiguration{Status: "Enabled"}}
}

func TestStateWithoutResourcesCountsAsAFirstDeploy(t *testing.T) {
	t.Parallel()
	app := retainedP("SQS::Queue", "")
	template := `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`
	f := enginetest.NewMigration(t, `{"Resources": {`+app+`, "Fails": {"Type": "AWS::SNS::Topic", "DependsOn": "P"}}}`)
	deploy := func(dryRun bool) *result.Stack {
		opt := enginetest.DeployAll(t, f.Dir)
		opt.DryRun = dryRun
		return enginetest.Must(f.Engine.Deploy(t.Context(), opt)).Stacks[0]
	}
	fault := f.AWS.AddFault(sandbox.Fault{Action: "CreateTopic", Status: 400, Code: "InvalidParameter"})
	if st := deploy(false); !st.RolledBack {
		t.Fatalf("want a rollback, got %+v", st)
	}
	f.AWS.RemoveFault(fault)
	enginetest.Must(cloudformation.NewFromConfig(f.AWS.Config()).CreateStack(t.Context(), &cloudformation.CreateStackInput{StackName: new("Formed"), TemplateBody: &template}))
	f.Write("formed.json", template)
	const refusal = "is managed by CloudFormation"
	if st := deploy(true); !strings.Contains(st.Message, refusal) || st.Plan != nil {
		t.Errorf("the dry run gives %+v, want a refusal without a plan", st)
	}
	if st := deploy(false); !strings.Contains(st.Message, refusal) || !strings.Contains(st.Remedy, "--migrate-from-cloudformation") {
		t.Fatalf("got %+v, want a refusal", st)
	}
	enginetest.Must(f.Import())
	f.WantUnchanged()
}
