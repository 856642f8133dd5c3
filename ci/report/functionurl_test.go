package report

import (
	"strings"
	"testing"
)

func TestPublicFunctionURLShowsItsConditionOnlyInText(t *testing.T) {
	const permission = `{"FunctionName": "api", "Principal": "*", "Action": "lambda:InvokeFunction", "InvokedViaFunctionUrl": true}`
	run := accessRun(accessChange("Invoke", "AWS::Lambda::Permission", "", permission))
	for text, wants := range map[string][]string{Text(run): {"InvokedViaFunctionUrl: true (public)"}, Markdown(run): {"**public access**", " if `InvokedViaFunctionUrl"}} {
		for _, want := range wants {
			if !strings.Contains(text, want) {
				t.Errorf("want %q in:\n%s", want, text)
			}
		}
	}
	text, err := JSON(run)
	if err != nil || !strings.Contains(text, `"public": true`) || strings.Contains(text, `"if"`) {
		t.Errorf("want a public rule without a condition: %v\n%s", err, text)
	}
}
