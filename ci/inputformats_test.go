package ci

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func wantInputs(t *testing.T, want *Inputs, environ []string, args ...string) {
	t.Helper()
	got, out, err := start(t, environ, args...)
	if err != nil || out != "" {
		t.Fatalf("%q %q: want no error or output, got %v\n%s", environ, args, err, out)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%q %q (-want +got):\n%s", environ, args, diff)
	}
}

func TestListInputsAcceptCommasLinesAndJSON(t *testing.T) {
	want := defaults(Deploy, func(in *Inputs) { in.Stacks = []string{"A", "{Dev,Prod}/C"} })
	for _, text := range []string{
		"A, {Dev,Prod}/C", "A,\r\n{Dev,Prod}/C,", `["A","{Dev,Prod}/C"]`, "[A, '{Dev,Prod}/C']",
		"- A\n- \"{Dev,Prod}/C\"", "# note\nA # first, always\n{Dev,Prod}/C",
	} {
		wantInputs(t, want, deployStep("INPUT_STACKS="+text), ActionCommand)
	}
}

func TestCheckKeepsTheLinesOfStacksApart(t *testing.T) {
	want := defaults(Diff, func(in *Inputs) {
		in.OnlyNewChanges, in.BaseApp = true, "base"
		in.Stacks, in.StackGroups = []string{"A", "B", "{Dev,Prod}/C"}, [][]string{{"A", "B"}, {"{Dev,Prod}/C"}}
	})
	for _, text := range []string{"A, B # first\r\n\r\n{Dev,Prod}/C", "[\n\"A, B\",\n\"{Dev,Prod}/C\"\n]"} {
		wantInputs(t, want, []string{"INPUT_COMMAND=diff", "INPUT_ONLY-NEW-CHANGES=true", "INPUT_BASE-APP=base", "INPUT_STACKS=" + text}, ActionCommand)
	}
}

func TestInputsLoseTheirByteOrderMark(t *testing.T) {
	context := func(in *Inputs) { in.Context = []string{"env=prod", "owner=shop"} }
	for variable, change := range map[string]func(*Inputs){
		"INPUT_CONTEXT=\ufeffenv=prod\r\n\ufeffowner=shop":         context,
		"INPUT_CONTEXT=\ufeff# note\n- \ufeffenv=prod\nowner=shop": context,
		"INPUT_CONTEXT=\ufeff" + `["env=prod", "owner=shop"]`:      context,
		"INPUT_STACKS=\ufeffA, B":                                  func(in *Inputs) { in.Stacks = []string{"A", "B"} },
		"INPUT_PARAMETERS=\ufeff" + `{"Env": "prod"}`:              func(in *Inputs) { in.Parameters = map[string]string{"Env": "prod"} },
	} {
		wantInputs(t, defaults(Deploy, change), deployStep(variable), ActionCommand)
	}
	wantInputs(t, defaults(Import, func(in *Inputs) { in.Stacks, in.Yes, in.ResourceMappingInline = []string{"S"}, true, "{}" }),
		nil, "import", "S", "--yes", "--resource-mapping-inline", "\ufeff{}")
}

func TestListInputsRefuseBrokenJSON(t *testing.T) {
	for _, variable := range []string{
		`INPUT_CONTEXT=["env=hunter2","owner=shop",]`, `INPUT_CONTEXT=[env=hunter2, owner=shop]`, `INPUT_CONTEXT={"url": "a=hunter2"}`,
		"INPUT_CONTEXT=# note\n" + `["env=hunter2"]`, `INPUT_STACKS=["A", "B"`, "INPUT_STACKS=[\n\"A\",\n\"B\",\n]",
	} {
		_, _, err := start(t, deployStep(variable), ActionCommand)
		if err == nil || !strings.Contains(err.Error(), "invalid JSON") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v; want an error about JSON without the value", variable, err)
		}
	}
}

func TestListInputsAcceptTextThatResemblesJSON(t *testing.T) {
	for variable, change := range map[string]func(*Inputs){
		`INPUT_CONTEXT=@aws-cdk/core:zones=["a",]`: func(in *Inputs) { in.Context = []string{`@aws-cdk/core:zones=["a",]`} },
		`INPUT_CONTEXT=["[odd]=1", "a={}"]`:        func(in *Inputs) { in.Context = []string{"[odd]=1", "a={}"} },
		"INPUT_CONTEXT=env=prod\nenv=dev":          func(in *Inputs) { in.Context = []string{"env=prod", "env=dev"} },
		`INPUT_STACKS=["A", "B",] # both`:          func(in *Inputs) { in.Stacks = []string{"A", "B"} },
		`INPUT_STACKS={Dev,Prod}/*`:                func(in *Inputs) { in.Stacks = []string{"{Dev,Prod}/*"} },
	} {
		wantInputs(t, defaults(Deploy, change), deployStep(variable), ActionCommand)
	}
}

func TestInputValuesAcceptCommonSpellings(t *testing.T) {
	const first, second = "arn:aws:iam::111122223333:role/a,b", "arn:aws:iam::444455556666:role/c"
	for variable, change := range map[string]func(*Inputs){
		"INPUT_CONTEXT=stage = prod\n- 'zones=a,b'": func(in *Inputs) { in.Context = []string{"stage=prod", "zones=a,b"} },
		"INPUT_STACKS=[AB]pi":                       func(in *Inputs) { in.Stacks = []string{"[AB]pi"} },
		"INPUT_COMMENT=False":                       func(in *Inputs) { in.Comment = CommentOff },
		"INPUT_COMMAND=ls":                          func(in *Inputs) { in.Command = List },
		"INPUT_ROLE-ARN=" + first + ", " + second:   func(in *Inputs) { in.RoleARNs = []string{first, second} },
		"INPUT_EXPORTS-IN-USE=warn":                 func(in *Inputs) { in.ExportsInUse = ExportsWarn },
	} {
		wantInputs(t, defaults(Deploy, change), deployStep(variable), ActionCommand)
	}
}

func TestCommandLineFlagsOfTheCDKCLIAreAccepted(t *testing.T) {
	wantInputs(t, defaults(Deploy, func(in *Inputs) {
		in.App, in.Output, in.OutputsFile, in.Exclusively, in.Verbose = "app", "out", "o.json", true, true
		in.Progress, in.Explicit = ProgressPlain, []string{"rollback", "outputs-file"}
	}), nil, strings.Fields("deploy -a app -o out -O o.json -e -v -f --ci --no-color --no-notices --method=direct --progress events --no-rollback=false")...)
	wantInputs(t, defaults(Bootstrap, func(in *Inputs) { in.BootstrapAccount, in.Region = "111122223333", "eu-west-1" }), nil, "bootstrap", "aws://111122223333/eu-west-1")
}

func TestParameterFilesAcceptLinesJSONAndAWSCLIFormats(t *testing.T) {
	dir := t.TempDir()
	for _, body := range []string{
		"# sizes\r\nEnv = prod\r\nSize=1\r\n",
		"\ufeff" + `{"Env": "prod", "Size": 1}`,
		`{"Parameters": {"Env": "prod"}}`,
		`[{"ParameterKey": "Env", "ParameterValue": "prod"}]`,
		`["Env=prod"]`,
		"ParameterKey=Env,ParameterValue=prod",
	} {
		if err := os.WriteFile(filepath.Join(dir, "params"), []byte(body), 0o600); err != nil {
			t.Fatal(err)
		}
		in, _, err := start(t, nil, "deploy", "--parameters=Size=2", "--parameters=file://params", "--working-directory", dir)
		if err == nil {
			err = in.ReadParameterFiles(func(string) {})
		}
		if err != nil {
			t.Fatalf("%q: %v", body, err)
		}
		if diff := cmp.Diff(map[string]string{"Env": "prod", "Size": "2"}, in.Parameters); diff != "" {
			t.Errorf("%q (-want +got):\n%s", body, diff)
		}
	}
}

func TestEmptyOrAmbiguousParameterFileCausesWarning(t *testing.T) {
	file := filepath.Join(t.TempDir(), "params")
	for body, want := range map[string]string{`Env="hunter2"`: "its quotes", "": "no values", "# none\n": "no values", "{}": "", "Env=hunter2": ""} {
		if err := os.WriteFile(file, []byte(body), 0o600); err != nil {
			t.Fatal(err)
		}
		var got string
		err := (&Inputs{ParameterFiles: []string{file}}).ReadParameterFiles(func(w string) { got += w })
		if err != nil || !strings.Contains(got, want) || want == "" && got != "" || strings.Contains(got, "hunter2") {
			t.Errorf("%q: got %q, %v; want %q", body, got, err, want)
		}
	}
}

func TestAmbiguousKeyValueInputCausesWarning(t *testing.T) {
	for flag, want := range map[string]string{
		"--context=stage=hunter2,count=2": "another key=value",
		"--tags=Team=hunter2 Stage=prod":  "another key=value",
		`--parameters=Env="hunter2"`:      "its quotes",
		"--parameters=Env=hunter2 # note": "the text after #",
	} {
		_, out, err := start(t, nil, "deploy", flag)
		if err != nil || !strings.Contains(out, want) || strings.Contains(out, "hunter2") {
			t.Errorf("%s: want a warning about %s without the value, got %q, %v", flag, want, out, err)
		}
	}
}
