package compat

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// editApp replaces text in a template of the app "nested-words".
func (a *account) editApp(template, old, new string) {
	a.t.Helper()
	a.editFile("nested-words/"+template, old, new)
}

func (a *account) editFile(name, old, new string) {
	a.t.Helper()
	file := filepath.Join(a.dir, name)
	text, err := os.ReadFile(file)
	check(a.t, err)
	if !bytes.Contains(text, []byte(old)) {
		a.t.Fatalf("%s has no %s", name, old)
	}
	check(a.t, os.WriteFile(file, bytes.ReplaceAll(text, []byte(old), []byte(new)), 0o600))
}

// wantPlanned checks which resources of the nested stacks the plan changes.
func (a *account) wantPlanned(app string, want ...string) {
	a.t.Helper()
	text, _ := a.run("diff --app " + app)
	_, nested, _ := strings.Cut(string(text), "Nested stack:")
	var got []string
	for line := range strings.Lines(nested) {
		if fields := strings.Fields(line); len(fields) > 1 && len(fields[0]) == len("[~]") && fields[0][0] == '[' {
			got = append(got, fields[1])
		}
	}
	if strings.Join(got, " ") != strings.Join(want, " ") {
		a.t.Errorf("the plan changes %q in the nested stacks, want %q:\n%s", got, want, text)
	}
}

// The parent passes on names that contain secrets. The releases put references and masks in their place.
func TestNestedStacksThatAnEarlierReleaseSearchedForSecretsAreUnchanged(t *testing.T) {
	const app = "nested-words --parameters Hidden=hidden-word"
	scenario{name: "nested-words", marker: `"QueueName": "deep-chance-{{resolve:`, write: func(a *account) {
		a.createDatabaseSecret()
		a.wantExit(0, "deploy --app "+app)
	}}.forEachBucket(t, func(a *account) {
		a.consent = false
		a.createDatabaseSecret()
		const deepState = "cdkd/App~Inner~Deep/" + region + "/state.json"
		released, _ := a.S3.Object(bucket, deepState)
		maskedProperty := !bytes.Contains(released.Body, []byte("deep-word-hidden-word-plain"))
		queues := func() int { return len(a.changesOf("CreateQueue")) + len(a.changesOf("DeleteQueue")) }
		a.wantPlanned(app)
		a.wantExit(0, "deploy --app "+app)

		// A real edit is still one, behind a mask and behind a reference.
		a.editApp("Deep.json", `"deep-`, `"renamed-`)
		a.wantPlanned(app, "Deep", "Chance", "Built", "Masked", "Both")
		a.editApp("Deep.json", `"renamed-`, `"deep-`)

		// Another change to the parameters of the second level replaces nothing.
		a.editApp("Inner.json", `"P": {"Ref": "Plain"}`, `"P": "other"`)
		a.wantPlanned(app, "Deep", "Both")
		a.editApp("Inner.json", `"P": "other"`, `"P": {"Ref": "Plain"}`)

		// The template had the reference itself where it now has a parameter.
		a.editApp("Inner.json", `"{{resolve:secretsmanager:database:SecretString:password}}"`, `{"Ref": "Chance"}`)
		a.wantPlanned(app, "Whole")

		// A new reader gets the text of an attribute that repeats a masked property. Releases that did not
		// search the parameters masked only the attribute, and refuse such a reader themselves.
		if maskedProperty {
			a.editApp("Deep.json", `"Resources": {`, `"Resources": {
				"Reader": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["Both", "Value"]}}},`)
		}

		// A save stores the text.
		a.editApp("Deep.json", `"VisibilityTimeout": 30`, `"VisibilityTimeout": 31`)
		a.wantExit(0, "deploy --app "+app)
		a.wantPlanned(app)
		if text, _ := a.run("drift App~Inner~Deep"); !bytes.Contains(text, []byte("3 in sync")) { // this emulator cannot read the parameter
			a.t.Errorf("want the three queues in sync:\n%s", text)
		}
		stored, _ := a.S3.Object(bucket, deepState)
		if !bytes.Contains(stored.Body, []byte(`"QueueName": "deep-word-hidden-word"`)) {
			a.t.Errorf("state lacks the queue's name:\n%s", stored.Body)
		}
		if maskedProperty && !slices.Contains(a.resources(), "App-Inner-Deep-Reader=deep-word-hidden-word-plain-other-hidden-word") {
			a.t.Errorf("the reader lacks the attribute's text: %q", a.resources())
		}
		if n := queues(); n > 0 {
			a.t.Errorf("%d queues were created or deleted", n)
		}
	})
}

// changesOf returns the requests for an operation that the program has sent.
func (a *account) changesOf(operation string) (found []request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range a.changes {
		if strings.HasSuffix(r.Target, "."+operation) {
			found = append(found, r)
		}
	}
	return found
}
