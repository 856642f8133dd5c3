package commands_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// The nested stack renames the output that its parent reads. The fixture checks each deploy against its plan.
func TestParentKnowsANewOutputOnlyIfItIsFinalAndNotSecret(t *testing.T) {
	t.Parallel()
	const secret = "Zq7plantedXk29"
	for name, tt := range map[string]struct {
		source, output string // after the edit
		action         plan.Action
		known          bool
		want           string
	}{
		"the same value":        {`"first"`, `{"Fn::GetAtt": ["Source", "Value"]}`, plan.NoChange, true, "first"},
		"another value":         {`"first"`, `{"Ref": "Source"}`, plan.Update, true, "source"},
		"an edited value":       {`"second"`, `{"Fn::GetAtt": ["Source", "Value"]}`, plan.Update, false, "second"},
		"a NoEcho value":        {`"first"`, `{"Ref": "Key"}`, plan.Update, false, secret},
		"text around the value": {`"first"`, `{"Fn::Sub": "key=${Key}"}`, plan.Update, false, "key=" + secret},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, cloud := enginetest.NewEngine(t)
			dir := t.TempDir()
			write := func(outputName, source, output string) engine.DeployOptions {
				inner := `{"Parameters": {"Key": {"Type": "String", "NoEcho": true, "Default": "` + secret + `"}},
					"Resources": {"Source": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "source", "Value": ` + source + `}}},
					"Outputs": {"` + outputName + `": {"Value": ` + output + `}}}`
				err := os.WriteFile(filepath.Join(dir, "inner.json"), []byte(inner), 0o600)
				if err != nil {
					t.Fatal(err)
				}
				enginetest.WriteApp(t, dir, map[string]string{"Shop": `
					"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"}, "Properties": {"TemplateURL": "https://example.com/` + outputName + `"}},
					"Reader": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "reader", "Value": {"Fn::GetAtt": ["Inner", "Outputs.` + outputName + `"]}}}`})
				return enginetest.DeployAll(t, dir)
			}
			enginetest.WantOutcomes(t, cloud, write("Old", `"first"`, `{"Fn::GetAtt": ["Source", "Value"]}`), result.Success)

			opt := write("New", tt.source, tt.output)
			run := enginetest.Must(e.Diff(t.Context(), engine.DiffOptions{Selection: opt.Selection}))
			reader := run.Stacks[0].Plan.Change("Reader")
			if reader.Action != tt.action || plan.Unresolved(reader.Desired) == tt.known || strings.Contains(report.Text(run), secret) {
				t.Errorf("want the action %s, a known value %v, and no secret:\n%s", tt.action, tt.known, report.Text(run))
			}

			enginetest.WantOutcomes(t, cloud, opt, result.Success)
			out := enginetest.Must(ssm.NewFromConfig(cloud.Config()).GetParameter(t.Context(), &ssm.GetParameterInput{Name: new("reader")}))
			if got := aws.ToString(out.Parameter.Value); got != tt.want {
				t.Errorf("the reader has %q, want %q", got, tt.want)
			}
		})
	}
}
