package environments

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/unicode"
)

func TestFileReadsTheSameInEveryEncoding(t *testing.T) {
	want := []Environment{
		{Name: "dev", Account: "111111111111", Region: "us-east-1", Context: map[string]string{"city": "München"}, Variables: map[string]string{"API_URL": "${DEV_API_URL}"}},
		{Name: "prod", Deploy: Manual, Branch: "release/1.x"},
	}
	body, err := Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(string(body))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"UTF-8": string(body), "a mark": "\ufeff" + string(body), "CRLF": strings.ReplaceAll(string(body), "\n", "\r\n"), "UTF-16": wide} {
		got, err := Parse([]byte(text))
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
	}
}

func TestInvalidFilesAreRejected(t *testing.T) {
	for list, want := range map[string]string{
		``:                                         "at least one",
		`{"name": "dev"},`:                         "not JSON",
		`{"name": "dev"}], "other": [`:             `unknown member "other"`,
		`{"name": "dev"}, {"name": "Dev"}`:         "two environments are named Dev",
		`{"name": "../dev"}`:                       "must start with a letter",
		`{"Name": "dev"}`:                          `unknown member "Name"`,
		`{"name": "dev", "name": "prod"}`:          "duplicate key",
		`{"name": "dev", "account": 111111111111}`: "must be a string",
		`{"name": "dev", "account": "1111"}`:       "12 digits",
		`{"name": "dev", "region": "Ireland"}`:     "such as us-east-1",
		`{"name": "dev", "context": {"a": null}}`:  "must be a string",
		`{"name": "dev", "context": {"a=b": ""}}`:  "not a context key",
		`{"name": "a", "variables": {"A B": ""}}`:  "not the name of a variable",

		`{"name": "a", "deploy": "tag"}`:                        "push, manual or never",
		`{"name": "a", "branch": "release/*"}`:                  "without wildcards",
		`{"name": "a", "branch": "refs/heads/a"}`:               "refs/heads/",
		`{"name": "a", "stacks": "A/**"}`:                       "must be a list",
		`{"name": "a", "stacks": []}`:                           "needs a pattern",
		`{"name": "a", "stacks": ["!B/**"]}`:                    "not an exclusion",
		`{"name": "a", "stacks": ["A", null]}`:                  "not a pattern",
		`{"name": "a", "stacks": ["A"], "region": "us-east-1"}`: "cannot be combined",
		`{"name": "a", "stacks": ["A"]}, {"name": "b"}`:         "to all or to none",
		`{"name": "a"}, {"name": "b", "stacks": ["B"]}`:         "to all or to none",
	} {
		_, err := Parse([]byte(`{"environments": [` + list + `]}`))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", list, err, want)
		}
	}
}

// The synth action would pass such a variable on, and a terminal's synthesis would replace it.
func TestVariablesCannotSetTheAccountOrRegion(t *testing.T) {
	for variable, member := range map[string]string{"CDK_DEFAULT_ACCOUNT": "account", "CDK_DEFAULT_REGION": "region", "AWS_REGION": "region", "AWS_DEFAULT_REGION": "region"} {
		_, err := Parse([]byte(`{"environments": [{"name": "dev", "variables": {"` + variable + `": "${VALUE}"}}]}`))
		if err == nil || !strings.Contains(err.Error(), `set "`+member+`"`) {
			t.Errorf("%s: got %v, want the advice to set %s", variable, err, member)
		}
		if _, err := Parse([]byte(`{"environments": [{"name": "dev", "` + member + `": "${VALUE}"}]}`)); err != nil {
			t.Error(err)
		}
	}
}

func TestOnlyAWholeValueReadsAVariable(t *testing.T) {
	e := Environment{Name: "dev", Region: "${REGION}", Context: map[string]string{"whole": "${A}", "part": "x${A}"}}
	job := map[string]string{"REGION": "eu-west-1", "A": "a"}
	got, err := e.Resolve(func(name string) string { return job[name] })
	want := Environment{Name: "dev", Region: "eu-west-1", Context: map[string]string{"whole": "a", "part": "x${A}"}}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	job["A"] = ""
	if _, err := e.Resolve(func(name string) string { return job[name] }); err == nil || !strings.Contains(err.Error(), "variable A, which is unset") {
		t.Errorf("an empty variable gives %v", err)
	}
}

func TestOnlyTheSelectorAndDeclaredContextContradict(t *testing.T) {
	type settings = map[string]string
	byContext := []Environment{
		{Name: "dev", Variables: settings{"LOG": "debug"}},
		{Name: "prod", Context: settings{"env": "prod", "size": "3"}, Variables: settings{"LOG": "info"}},
	}
	byVariable := []Environment{{Name: "dev", Variables: settings{"STAGE": "development"}}, {Name: "prod", Variables: settings{"STAGE": "production"}}}
	for name, c := range map[string]struct {
		all            []Environment
		context, shell settings
		want           string
	}{
		"the selector":                  {all: byContext, context: settings{"env": "prod"}, want: "prod"},
		"an unknown environment":        {all: byContext, context: settings{"env": "qa"}},
		"an ordinary variable":          {all: byContext, shell: settings{"LOG": "debug"}, want: "dev prod"},
		"another value for a setting":   {all: byContext, context: settings{"size": "2"}, want: "dev"},
		"an undeclared context value":   {all: byContext, context: settings{"other": "1"}, want: "dev prod"},
		"a selector that is not a name": {all: byVariable, shell: settings{"STAGE": "production"}, want: "prod"},
	} {
		var fitting []string
		for _, e := range c.all {
			if SelectorOf(c.all).Contradiction(e, Given{c.context, func(name string) string { return c.shell[name] }}) == "" {
				fitting = append(fitting, e.Name)
			}
		}
		if got := strings.Join(fitting, " "); got != c.want {
			t.Errorf("%s: %q fit, want %q", name, got, c.want)
		}
	}
}

func TestRivals(t *testing.T) {
	const account, east, west = "111111111111", "us-east-1", "us-west-2"
	all := []Environment{
		{Name: "dev", Account: account, Region: east}, {Name: "prod", Account: account, Region: west},
		{Name: "prod-eu", Account: account, Region: west}, {Name: "qa", Account: "222222222222", Region: east},
	}
	for name, c := range map[string]struct {
		own   int
		stack Stored
		want  string
	}{
		"a place of its own":                    {0, Stored{"ProdTools", account, east, true}, ""},
		"another environment's region":          {1, Stored{"Api", account, east, false}, "dev"},
		"its own stack in that region":          {1, Stored{"Cert-prod", account, east, false}, ""},
		"a region of no environment":            {0, Stored{"Cert", account, "eu-west-1", false}, ""},
		"a plain name in a shared place":        {1, Stored{"Api", account, west, false}, ""},
		"a path in a shared place":              {1, Stored{"Api", account, west, true}, "prod-eu"},
		"a path in an unknown region":           {1, Stored{"Api", account, "", true}, "dev prod-eu"},
		"a name that contains its own":          {1, Stored{"ApiProdEu", account, west, false}, "prod-eu"},
		"a name that contains the other's":      {2, Stored{"ApiProdEu", account, west, true}, ""},
		"the other's name":                      {2, Stored{"Api-prod", account, west, false}, "prod"},
		"the other's name only within one word": {2, Stored{"Products", account, west, false}, ""},
	} {
		if got := strings.Join(Rivals(all, all[c.own], c.stack), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
