package commands_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/analysis/exposure"
	"github.com/org/cdkd-action/internal/sandbox"
)

// diff plans as the role for pull requests, which must not need the key.
func (s fetchingStack) diff() *result.Run {
	s.T.Helper()
	s.ClearLog()
	run := enginetest.Must(s.Process().Engine.Diff(s.T.Context(), engine.DiffOptions{Selection: s.selection()}))
	for _, r := range s.Log() {
		if strings.Contains(r.Resource, responseKey) {
			s.T.Errorf("the plan sent %s for the key", r.Action)
		}
	}
	return run
}

func TestPlanListsEachReaderThatPutsASecretResponseIntoState(t *testing.T) {
	const (
		getID     = `{"Fn::GetAtt": ["Fetch", "Client.ClientId"]}`
		getCopy   = `{"Fn::GetAtt": ["Copy", "Value"]}`
		byOutput  = "read access to the secret Client.ClientSecret in plain text (needed by output Out)"
		byReader  = "read access to the secret Client.ClientSecret in plain text (needed by ${Reader})"
		ofTheCopy = "read access to the secret Value in plain text (needed by output Out)"
	)
	type release struct {
		secret         int
		output, reader string
	}
	declare := func(s fetchingStack, r release) {
		resources := []string{fetching("Fetch", r.secret), storing("Copy", getSecret)}
		if r.reader != "" {
			resources = append(resources, storing("Reader", r.reader))
		}
		if r.output == "" {
			s.Declare(resources...)
		} else {
			s.declareWithOutput(r.output, resources...)
		}
	}
	for name, c := range map[string]struct {
		before, after release // before is zero for a first deploy
		want          string
	}{
		"an output in a first deploy":           {after: release{secret: 1, output: getSecret}, want: byOutput},
		"an output of a copy in a first deploy": {after: release{secret: 1, output: getCopy}, want: ofTheCopy},
		"Fn::Base64 in a first deploy":          {after: release{secret: 1, reader: encodedSecret}, want: byReader},
		"a later output":                        {release{secret: 1}, release{secret: 1, output: getSecret}, byOutput},
		"a later output of a copy":              {release{secret: 1}, release{secret: 1, output: getCopy}, ofTheCopy},
		"an output that starts to read it":      {release{secret: 1, output: getID}, release{secret: 1, output: getSecret}, byOutput},
		"a reader that starts to encode it":     {release{secret: 1, reader: getSecret}, release{secret: 1, reader: encodedSecret}, byReader},
		"an output beside Fn::Base64":           {release{secret: 1, reader: encodedSecret}, release{secret: 1, reader: encodedSecret, output: getSecret}, byOutput},

		"an output of another field in a first deploy": {after: release{secret: 1, output: getID}},
		"a later output of another field":              {before: release{secret: 1}, after: release{secret: 1, output: getID}},
		"a later reader that keeps it encrypted":       {before: release{secret: 1}, after: release{secret: 1, reader: getSecret}},
		"an unchanged output":                          {before: release{secret: 1, output: getSecret}, after: release{secret: 1, output: getSecret}},
		"a new secret for the same readers":            {before: release{1, getCopy, encodedSecret}, after: release{2, getCopy, encodedSecret}},
	} {
		t.Run(name, func(t *testing.T) {
			s := startFetching(t)
			if c.before.secret != 0 {
				declare(s, c.before)
				s.deploy(result.Success)
			}
			declare(s, c.after)
			run := s.diff()
			var listed []string
			for _, r := range exposure.Of(run.Stacks[0].Plan) {
				if r.Broadens() {
					listed = append(listed, r.What)
				}
			}
			if got := strings.Join(listed, "\n"); got != c.want {
				t.Errorf("the plan lists %q, want %q", got, c.want)
			}
			if comment := report.Markdown(run); strings.Contains(comment, "in plain text (needed by") != (c.want != "") {
				t.Errorf("the comment must list the same:\n%s", comment)
			}
		})
	}
}

func TestOutputThatAConditionExcludesLeavesAResponseEncrypted(t *testing.T) {
	s := startFetching(t)
	s.Write("Slow.template.json", `{"Conditions": {"Never": {"Fn::Equals": ["a", "b"]}}, "Resources": {`+fetching("Fetch", 1)+`},
		"Outputs": {"Out": {"Condition": "Never", "Value": `+getSecret+`}}}`)
	s.deploy(result.Success)
	s.wantNotStored(firstSecret)
}

func TestReportsHideAResponseThatStateHasInPlainText(t *testing.T) {
	const url = "postgresql://db.example.com/app"
	for _, secret := range []string{firstSecret, ordinaryWord} {
		t.Run(secret, func(t *testing.T) {
			s := startFetching(t)
			if secret == ordinaryWord {
				s.respondWithWord()
			}
			described := func(id, v string) string {
				return strings.Replace(storing(id, `"text"`), `"Type": "String"`, `"Type": "String", "Description": `+v, 1)
			}
			declare := func(prefix string) {
				enginetest.WriteApp(t, s.Dir, map[string]string{
					"Slow": fetching("Fetch", 1) + "," + described(prefix+"Own", getSecret) + `}, "Outputs": {
						"Shared": {"Value": ` + getSecret + `, "Export": {"Name": "shared"}},
						"Joined": {"Value": {"Fn::Join": ["", ["` + prefix + `=", ` + getSecret + `, ";"]]}}, "Address": {"Value": "` + url + `"}`,
					"Web": described(prefix+"Imported", `{"Fn::ImportValue": "shared"}`),
				})
			}
			wantHidden := func(run *result.Run) {
				t.Helper()
				texts := []string{report.Markdown(run), enginetest.Must(report.JSON(run))}
				for _, st := range run.Stacks {
					texts = append(texts, report.TextOptions{}.PlanText(st.Plan))
				}
				for _, text := range texts {
					if strings.Contains(strings.ReplaceAll(text, url, ""), secret) {
						t.Errorf("a report shows the secret:\n%s", text)
					}
				}
				if !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, "(hidden") }) {
					t.Errorf("no report has a hidden value: %s", texts)
				}
			}
			opt := enginetest.DeployAll(t, s.Dir)
			opt.StackConcurrency = 1
			declare("First")
			run := enginetest.WantOutcomes(t, s.Sandbox, opt, result.Success, result.Success)
			wantHidden(run)
			s.wantMention(report.Markdown(run), url)
			if got := run.Stacks[0].Outputs.String("Joined"); got != "First="+secret+";" {
				t.Errorf("the output is %q, want it delivered", got)
			}
			declare("Second")
			wantHidden(s.diff())
		})
	}
}

func TestReportsOfLaterRunsHideADisclosedCopy(t *testing.T) {
	for name, output := range map[string]string{"a parameter": `{"Fn::GetAtt": ["Copy", "Value"]}`, "a handler's echo": `{"Fn::GetAtt": ["Echo", "Header"]}`} {
		t.Run(name, func(t *testing.T) {
			s := startFetching(t, fetching("Fetch", 1))
			s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
				given, echoes := event["ResourceProperties"].(map[string]any)["Given"].(string)
				if !echoes {
					return respondWithSecret(ctx, event)
				}
				return nil, sandbox.Respond(ctx, event, map[string]any{"Data": map[string]any{"Header": "Basic-" + given}})
			})
			s.deploy(result.Success)
			resources := []string{fetching("Fetch", 1), storing("Copy", getSecret), handled("Echo", `"Given": `+getSecret)}
			s.declareWithOutput(output, resources...)
			s.wantMention(fmt.Sprint(s.deploy(result.Success).Warnings), "in plain text, because output Out reads it")
			if found := s.scrub(false); !found.Clean() {
				t.Errorf("scrub found %+v", found)
			}
			unchanged := &result.Run{Command: "deploy", Outcome: result.NoChange, Stacks: []*result.Stack{s.deploy(result.NoChange)}}
			s.Declare(resources...)
			for _, run := range []*result.Run{unchanged, s.diff()} {
				if text := report.Markdown(run) + enginetest.Must(report.JSON(run)); strings.Contains(text, firstSecret) {
					t.Errorf("a report shows the secret:\n%s", text)
				}
			}
		})
	}
}

// The CDK passes a value to another region through Parameter Store, without an output.
func TestReferenceFromAnotherRegionIsListedAndHidden(t *testing.T) {
	const name = "/cdk/exports/PublicEdge/SlowuseastFnGetAttFetchClientClientSecret936FDDC2"
	custom := func(id, typ, properties string) string {
		return strings.Replace(handled(id, properties), "Custom::AWS", typ, 1)
	}
	s := startFetching(t, fetching("Fetch", 1))
	s.deploy(result.Success)
	s.Declare(fetching("Fetch", 1), custom("Writer", "Custom::CrossRegionExportWriter", `"WriterProps": {"region": "eu-west-1", "exports": {"`+name+`": `+getSecret+`}}`))
	s.wantMention(report.Markdown(s.diff()), "Client.ClientSecret in plain text (needed by another region)")

	enginetest.Must(ssm.NewFromConfig(s.Config()).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new(name), Value: new(secondSecret), Type: "String"}))
	s.Declare(custom("Reader", "Custom::CrossRegionExportReader", `"ReaderProps": {"region": "us-east-1", "prefix": "Edge", "imports": {"`+name+`": "{{resolve:ssm:`+name+`}}"}}`))
	if comment := report.Markdown(s.diff()); strings.Contains(comment, secondSecret) || !strings.Contains(comment, "ReaderProps") {
		t.Errorf("want the reader's properties without the secret:\n%s", comment)
	}
}
