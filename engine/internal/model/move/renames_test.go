package move

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

func parseStacks(entries string) (File, error) {
	return Parse([]byte(`{"environments": [{"stacks": {` + entries + `}}]}`))
}

func TestStackEntriesTakeTheirNamesFromTheApp(t *testing.T) {
	for _, tt := range []struct{ name, entries, stack, want string }{
		{"one stack", `"Api": "Movies"`, "Movies", "Api"},
		{"another stack", `"Api": "Movies"`, "Movies2", ""},
		{"the old name", `"Api": "Movies"`, "Api", ""},
		{"a Stage", `"Prod-*": "Live-*"`, "Live-Api", "Prod-Api"},
		{"a stack in each Stage", `"*-Api": "*-Movies"`, "Dev-Movies", "Dev-Api"},
		{"a wildcard is never empty", `"Api*": "Movies*"`, "Movies", ""},
		{"a chain", `"A": "B", "B": "C"`, "C", "B A"},
		{"both kinds", `"*-Api": "*-Movies", "Prod-*": "Live-*"`, "Live-Movies", "Live-Api Prod-Movies Prod-Api"},
		{"a revert", `"A": "B", "B": "A"`, "A", "B"},
		{"an entry that matches its own result", `"*-Old": "*"`, "Api", "Api-Old"},
		{"one bare target in a chain", `"A-*": "*", "B-*": "*", "C-*": "*"`, "Api", "A-Api B-Api C-Api"},
		{"a bare target among other entries", `"*-Api": "*-Movies", "Prod-*": "*", "Old-*": "Prod-*"`, "X-Movies", "X-Api Prod-X-Movies Prod-X-Api Old-X-Movies Old-X-Api"},
	} {
		file, err := parseStacks(tt.entries)
		var got []string
		for _, r := range file.Renames("123456789012", "us-east-1", tt.stack) {
			got = append(got, r.From)
		}
		if err != nil || strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %q, %v; want %q", tt.name, got, err, tt.want)
		}
	}
}

func TestMalformedStackEntriesAreRejected(t *testing.T) {
	for _, entries := range []string{`"A": "A"`, `"A": ""`, `"": "A"`, `"A": 1`, `"A-*": "B"`, `"A": "B-*"`, `"*-A-*": "*-B-*"`, `"A.T": "B.T"`, `"A~N": "B~N"`, `"Prod/A": "Prod/B"`} {
		if _, err := parseStacks(entries); err == nil {
			t.Errorf("%s was accepted", entries)
		}
	}
	if _, err := Parse([]byte(`{"environments": [{"resources": {"A": "B"}}]}`)); !strings.Contains(fmt.Sprint(err), `belongs in "stacks"`) {
		t.Errorf("got %v for a stack among the resources", err)
	}
}

// constructsOf names resources as the CDK does. A path is Stack/Construct, and {Stack/Construct} in it stands
// for the unique ID of that construct.
func constructsOf(stage string, typesByPath map[string]string) (Constructs, map[string]plan.Location) {
	all, locations := Constructs{}, map[string]plan.Location{}
	for key, typ := range typesByPath {
		path := key
		if before, rest, ok := strings.Cut(key, "{"); ok {
			target, after, _ := strings.Cut(rest, "}")
			parts := strings.Split(stage+"/"+target, "/")
			path = before + strings.Join(parts, "") + hashOfPath(parts) + after
		}
		parts := strings.Split(path, "/")
		locations[key] = plan.Location{Stack: parts[0], LogicalID: notAlphanumeric.ReplaceAllString(strings.Join(parts[1:], ""), "") + hashOfPath(parts[1:])}
		all[locations[key]] = Construct{typ, stage + "/" + path}
	}
	return all, locations
}

func TestRehashedPairsIDsThatContainAnotherConstructsPath(t *testing.T) {
	const mapping, deployment = "AWS::Lambda::EventSourceMapping", "AWS::ApiGateway::Deployment"
	app := map[string]string{
		"Api/Jobs/Resource": "AWS::SQS::Queue", "Api/Mail/Resource": "AWS::SQS::Queue", "Web/Page/Resource": "AWS::Lambda::Function",
		"Api/Worker/SqsEventSource:{Api/Jobs}/Resource": mapping, "Api/Worker/SqsEventSource:{Api/Mail}/Resource": mapping,
		"Web/Page/SqsEventSource:{Api/Jobs}/Resource": mapping, "Api/Deployment{Api/Jobs}/Resource": deployment,
	}
	before, from := constructsOf("Prod", app)
	after, to := constructsOf("Live", app)
	want := map[plan.Location]plan.Location{}
	for key, typ := range app {
		if typ == mapping {
			want[from[key]] = to[key]
		}
	}
	if diff := cmp.Diff(want, Rehashed(before, after)); diff != "" {
		t.Errorf("pairs (-want +got):\n%s", diff)
	}
}

func TestLikelyRenamesNeedMoreThanHalfAndKeepToTheirStage(t *testing.T) {
	stacks := func(specs ...string) map[string]Constructs {
		all := map[string]Constructs{}
		for _, spec := range specs {
			words := strings.Fields(spec)
			all[words[0]] = Constructs{{Stack: words[0], LogicalID: "CDKMetadata"}: {Type: "AWS::CDK::Metadata"}}
			for _, id := range words[1:] {
				all[words[0]][plan.Location{Stack: words[0], LogicalID: id}] = Construct{Type: "AWS::SQS::Queue"}
			}
		}
		return all
	}
	got := LikelyRenames(stacks("Dev-Api A B C", "Prod-Api A B C D", "Tools X Y"), stacks("Dev-Movies A B C", "Prod-Movies A B C", "Other X Z"))
	if diff := cmp.Diff(Renames{{"Prod-Api", "Prod-Movies"}, {"Dev-Api", "Dev-Movies"}}, got); diff != "" {
		t.Errorf("renames (-want +got):\n%s", diff)
	}
}

func TestChainIgnoresAnEmptyNameIfAnotherHasTheResources(t *testing.T) {
	for recorded, want := range map[string]int{"B.Queue": 0, "Other.Queue": 2} {
		app, records := fixture(recorded, "A.Queue", "")
		app.Renames, app.InApp = Renames{{"B", "A"}, {"C", "A"}}, []string{"A"}
		app.StackID = func(stack string, _ *state.Record) string { return stack }
		e, err := Resolve(app, records)
		if err != nil {
			t.Fatal(err)
		}
		if len(e.vacant) != want {
			t.Errorf("with %s in state, the names to check for unfinished work are %v, want %d", recorded, e.vacant, want)
		}
	}
}

// Stack A was renamed to B, and the mapping file now renames B to A.
func TestRenameCanBeReversedIfTheAppUsesWhatItLeftBehind(t *testing.T) {
	const rejected = "cannot rename stack B to A: A was already deployed with resources of its own"
	for _, c := range []struct {
		name, recorded, declared, entries string
		edit                              func(a, b *state.Record)
		want                              string
	}{
		{"the move is due", "A.Table B.Queue", "A.Queue C.Table", "A.Table>C.Table", nil, "A.Table>C.Table B.Queue>A.Queue"},
		{"the move is reverted too", "A.Table B.Queue", "A.Queue A.Table", "", nil, "B.Queue>A.Queue"},
		{"the app does not use it", "A.Table B.Queue", "A.Queue", "", nil, rejected},
		{"only a nested stack has state", "A~N.Table B.Queue", "A.Queue A~N.Table", "", nil, rejected},
		{"both names have it", "A.Table B.Queue B.Table", "A.Queue A.Table", "", nil, rejected},
		{"not a reversal", "A.Table B.Queue", "A.Queue A.Table", "", func(_, b *state.Record) { b.FormerNames = nil }, rejected},
		{"the app uses only the old name's", "A.Table B.Queue", "A.Table", "", nil, rejected},
		{"the name is protected", "A.Table B.Queue", "A.Queue A.Table", "", func(a, _ *state.Record) { a.TerminationProtection = true }, rejected},
		{"the name has outputs again", "A.Table B.Queue", "A.Queue A.Table", "", func(a, _ *state.Record) { a.Outputs = value.NewObject("X", "x") }, rejected},
	} {
		app, records := fixture(c.recorded, c.declared, c.entries)
		app.Renames, app.InApp, records["B"].FormerNames = Renames{{"B", "A"}}, []string{"A", "C"}, []string{"A"}
		app.StackID = func(string, *state.Record) string { return "the same ID" }
		if c.edit != nil {
			c.edit(records["A"], records["B"])
		}
		var got []string
		if e, err := Resolve(app, records); err != nil {
			got = append(got, err.Error())
		} else {
			for _, m := range e.Moves {
				got = append(got, m.From.String()+">"+m.To.String())
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
