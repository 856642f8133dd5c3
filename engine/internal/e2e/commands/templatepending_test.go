package commands_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
)

func TestOnlyNewChangesHidesNothingThatThePullRequestDoes(t *testing.T) {
	t.Parallel()
	table, noAPI, shorter := declaration("Extra", "AWS::DynamoDB::Table", tableKey), []string{apiArtifact, ""}, []string{"86400", "60"}
	twoImporters, dropExport := []string{`"link"`, tableImport}, []string{tableExport, ""}
	dropAll := slices.Concat(dropExport, []string{tableImport, `"none"`})
	apiLast := slices.Concat(noAPI, []string{`"Web.json"}}`, `"Web.json"}}, ` + strings.TrimSuffix(apiArtifact, ",")})
	apiFirst := []string{`"dependencies": ["Data"], "properties": {"templateFile": "Api`, `"properties": {"templateFile": "Api`,
		`"properties": {"templateFile": "data`, `"dependencies": ["Api"], "properties": {"templateFile": "data`}
	oversized := func(n int) []string {
		return inData(declaration("Fn", "AWS::Lambda::Function", `"Environment": {"Variables": {"A": "`+strings.Repeat("a", n)+`"}}`))
	}
	const versioned = `, "VersioningConfiguration": {"Status": "Enabled"}`
	bucket := func(properties string) []string {
		return inData(declaration("Files", "AWS::S3::Bucket", `"BucketName": "files"`+properties))
	}
	rule := func(members string) string {
		return `, "LifecycleConfiguration": {"Rules": [{"Status": "Enabled", ` + members + `}]}`
	}
	oldVersions := rule(`"NoncurrentVersionExpiration": {"NoncurrentDays": 1}`)
	byDefault := func(days string) []string {
		return append(bucket(rule(`"ExpirationInDays": {"Ref": "Days"}`)), `"Parameters": {"Version"`, `"Parameters": {"Days": {"Type": "Number", "Default": `+days+`}, "Version"`)
	}
	for name, c := range map[string]struct {
		deployed, base, head []string
		fails                bool
		says                 string
	}{
		"an undeployed stack loses a table":   {noAPI, inAPI(table), nil, true, "does not have the stack Api"},
		"an undeployed stack's table is new":  {noAPI, inAPI(table), inAPI(strings.ReplaceAll(table, `"id"`, `"pk"`)), true, "requires replacement"},
		"an undeployed stack gains a table":   {noAPI, nil, inAPI(table), false, "Extra"},
		"an undeployed stack stays the same":  {noAPI, nil, nil, false, "No new changes"},
		"an undeployed stack is removed":      {noAPI, nil, noAPI, false, "removes the stack Api"},
		"a pending table is removed":          {nil, inData(table), nil, false, "removes 1 live data store"},
		"a pending nested table is removed":   {nil, inInner(table), shorter, true, "the creation of"},
		"a pending deletion is repaired":      {inData(table), nil, inData(table), false, "the removal of"},
		"one of two pending edits is undone":  {nil, []string{"86400", `60, "DelaySeconds": 5`}, shorter, false, "the change to DelaySeconds"},
		"a pending rename leaves a retention": {nil, append(shorter, `"events"`, `"other"`), shorter, true, "the change to QueueName"},
		"a pending rename stays":              {nil, append(shorter, `"events"`, `"other"`), []string{`"events"`, `"other"`}, false, "the change to MessageRetentionPeriod"},
		"a pending edit goes further":         {nil, []string{"86400", "600"}, shorter, true, ""},
		"the importers are reordered":         {twoImporters, dropAll, slices.Concat(dropAll, apiLast), false, "Web and Api import it"},
		"one importer is repaired":            {twoImporters, dropAll, slices.Concat(dropAll, apiFirst), false, "while Web imports it"},
		"another importer is in the way":      {twoImporters, slices.Concat(dropAll, apiFirst), dropAll, true, ""},
		"an excess over a limit gets smaller": {nil, oversized(6000), oversized(5000), false, "the limit is 4096"},
		"a pending parameter's default drops": {bucket(rule(`"ExpirationInDays": 365`)), byDefault("400"), byDefault("1"), true, ""},
		"a pending parameter stays":           {bucket(rule(`"ExpirationInDays": 365`)), byDefault("1"), byDefault("1"), false, "No new changes"},
		"pending versioning gets an expiry":   {bucket(""), bucket(versioned), bucket(versioned + oldVersions), true, ""},
		"pending versioning has its expiry":   {bucket(""), bucket(versioned + oldVersions), bucket(versioned + oldVersions + `, "Tags": [{"Key": "a", "Value": "b"}]`), false, ""},
		"versioning comes with its expiry":    {bucket(""), bucket(""), bucket(versioned + oldVersions), false, ""},
		"an excess over a limit grows":        {nil, oversized(5000), oversized(6000), true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			a := newModesAccount(t, c.deployed...)
			run := enginetest.Must(engine.New(engine.Config{AWS: a.Config()}).DiffCloudFormation(t.Context(), engine.CloudFormationDiffOptions{
				Selection: engine.Selection{Assembly: writeModesApp(t, c.head...), Selection: a.selection}, Base: writeModesApp(t, c.base...),
			}))
			if found := ci.FailCondition("data-loss,likely-to-fail").Findings(run); (found != nil) != c.fails {
				t.Errorf("got the findings %q:\n%s", found, report.Text(run))
			}
			for _, text := range []string{report.Markdown(run), report.Text(run)} {
				if !strings.Contains(strings.Join(strings.Fields(strings.ReplaceAll(text, "`", "")), " "), c.says) {
					t.Errorf("want %q:\n%s", c.says, text)
				}
			}
		})
	}
}

// The base branch adds the parameter P, and the pull request changes only its default.
func TestPendingDefaultCountsOnlyIfItLosesData(t *testing.T) {
	t.Parallel()
	const p = `{"Ref": "P"}`
	bucket := func(days, more string) string {
		return declaration("Files", "AWS::S3::Bucket", `"LifecycleConfiguration": {"Rules": [{"Status": "Enabled", "ExpirationInDays": `+days+more+`}]}`)
	}
	logs := func(days string) string {
		return declaration("Logs", "AWS::Logs::LogGroup", `"RetentionInDays": `+days)
	}
	table := func(more string) string { return declaration("Extra", "AWS::DynamoDB::Table", tableKey+more) }
	protected := func(v string) string { return table(`, "DeletionProtectionEnabled": ` + v) }
	tagged := func(resource string) string {
		return strings.Replace(resource, `"Properties": {`, `"Properties": {"Tags": [{"Key": "team", "Value": `+p+`}], `, 1)
	}
	year := bucket("365", "")
	for name, c := range map[string]struct {
		deployed, pending, base, head string
		passed                        map[string]string
		fails                         bool
	}{
		"an expiry drops":                 {year, bucket(p, ""), "400", "1", nil, true},
		"a loss is pending beside it":     {year, bucket(p, `}, {"Status": "Enabled", "Prefix": "b/", "ExpirationInDays": 7`), "500", "400", nil, false},
		"a retention drops":               {logs("365"), logs(p), "400", "1", nil, true},
		"a replacement is pending":        {logs(`365, "LogGroupName": "x"`), logs(p + `, "LogGroupName": "y"`), "400", "30", nil, false},
		"a protection ends":               {protected("true"), protected(p), `"true"`, `"false"`, nil, true},
		"a tag beside a pending expiry":   {year, tagged(bucket("1", "")), `"a"`, `"b"`, nil, false},
		"a tag beside a pending key":      {table(""), tagged(strings.ReplaceAll(table(""), `"id"`, `"pk"`)), `"a"`, `"b"`, nil, false},
		"the ID of a pending rule":        {year, bucket("1", `, "Id": `+p), `"a"`, `"b"`, nil, false},
		"a pending expiry is repaired":    {year, bucket(p, ""), "1", "365", nil, false},
		"a pending expiry grows":          {year, bucket(p, ""), "30", "60", nil, false},
		"a pending retention grows":       {logs("365"), logs(p), "30", "60", nil, false},
		"it stays above the deployed one": {year, bucket(p, ""), "500", "400", nil, false},
		"a number becomes a string":       {year, bucket(p, ""), "1", `"1"`, nil, false},
		"a passed value overrides it":     {year, bucket(p, ""), "400", "1", map[string]string{"P": "30"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			branch := func(standard string) string {
				declared := `"Parameters": {"P": {"Type": "String", "Default": ` + standard + `}, "Version"`
				return writeModesApp(t, append(inData(c.pending), `"Parameters": {"Version"`, declared)...)
			}
			a := newModesAccount(t, inData(c.deployed)...)
			run := enginetest.Must(engine.New(engine.Config{AWS: a.Config()}).DiffCloudFormation(t.Context(), engine.CloudFormationDiffOptions{
				Selection: engine.Selection{Assembly: branch(c.head), Selection: a.selection}, Base: branch(c.base), Parameters: c.passed,
			}))
			if found := ci.FailCondition("data-loss").Findings(run); (found != nil) != c.fails {
				t.Errorf("got the findings %q:\n%s", found, report.Text(run))
			}
		})
	}
}

func TestEditsThatBothBranchesMakeAreMarked(t *testing.T) {
	t.Parallel()
	const mark = "not from this pull request"
	function := func(code, variables string) []string {
		return inData(declaration("Fn", "AWS::Lambda::Function", `"Code": {"S3Bucket": "assets", "S3Key": "`+strings.Repeat(code, 64)+`.zip"},
			"Environment": {"Variables": {"HOOK": {"Ref": "Hook"}`+variables+`}}`))
	}
	task := func(image, variables string) []string {
		return inData(declaration("Task", "AWS::ECS::TaskDefinition", `"ContainerDefinitions": [{"Name": "web", "Image": "`+image+`",
			"Environment": [{"Name": "HOOK", "Value": {"Ref": "Hook"}}`+variables+`]}]`))
	}
	mapped := func(level, memory string) []string {
		fn := function("a", `, "LEVEL": {"Fn::FindInMap": ["Levels", "all", "level"]}, "MEMORY": "`+memory+`"`)
		return append(fn, `"Resources": {`, `"Mappings": {"Levels": {"all": {"level": "`+level+`"}}}, "Resources": {`)
	}
	switched := func(code, standard string) []string {
		return append(function(code, `, "LEVEL": {"Fn::If": ["Verbose", "debug", "info"]}`),
			`"Parameters": {"Version"`, `"Parameters": {"P": {"Type": "String", "Default": "`+standard+`"}, "Version"`,
			`"Conditions": {`, `"Conditions": {"Verbose": {"Fn::Equals": [{"Ref": "P"}, "yes"]}, `)
	}
	const secret, empty = `, "SECRET": "hunter2"`, `, "SECRET": ""`
	const inTask, emptyInTask = `, {"Name": "SECRET", "Value": "hunter2"}`, `, {"Name": "SECRET", "Value": ""}`
	for name, c := range map[string]struct {
		deployed, base, head []string
		marked               string // a part of the only marked line; "" if there is none
	}{
		"only the code changes":        {function("a", secret), function("a", empty), function("b", empty), "SECRET"},
		"another variable changes":     {function("a", secret), function("a", empty), function("a", empty+`, "LEVEL": "debug"`), "SECRET"},
		"both omit the variable":       {function("a", secret), function("a", ""), function("a", `, "LEVEL": "debug"`), "SECRET"},
		"the code is pending":          {function("a", ""), function("b", ""), function("b", `, "LEVEL": "debug"`), "new code"},
		"a container's variable":       {task("web:1", inTask), task("web:1", emptyInTask), task("web:2", emptyInTask), "SECRET"},
		"a container omits it":         {task("web:1", inTask), task("web:1", ""), task("web:2", ""), "ContainerDefinitions"},
		"only the head empties it":     {function("a", secret), function("a", secret), function("b", empty), ""},
		"the hidden values differ":     {function("a", secret), function("a", `, "SECRET": "hunter3"`), function("b", `, "SECRET": "hunter4"`), ""},
		"a name extends another":       {function("a", `, "LEVEL2": "x"`), function("a", `, "LEVEL": "y", "LEVEL2": "x"`), function("a", `, "LEVEL": "y", "LEVEL2": "z"`), "LEVEL`"},
		"a default flips a condition":  {function("a", `, "LEVEL": "warn"`), switched("a", "no"), switched("b", "yes"), ""},
		"a condition stays":            {function("a", `, "LEVEL": "warn"`), switched("a", "no"), switched("b", "no"), "LEVEL"},
		"equal expressions may differ": {function("a", `, "LEVEL": "warn"`), mapped("info", "1"), mapped("debug", "2"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			a := newModesAccount(t, c.deployed...)
			run := enginetest.Must(engine.New(engine.Config{AWS: a.Config()}).DiffCloudFormation(t.Context(), engine.CloudFormationDiffOptions{
				Selection: engine.Selection{Assembly: writeModesApp(t, c.head...), Selection: a.selection}, Base: writeModesApp(t, c.base...),
			}))
			comment, terminal := report.Markdown(run), report.TextOptions{Terminal: true}.Text(run)
			t.Log("\n" + comment + terminal)
			lines := strings.Split(strings.ReplaceAll(comment, "<br>", "\n"), "\n")
			marked := slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, "("+mark+")") })
			wanted := c.marked != ""
			if wanted != (len(marked) > 0) || len(marked) > 1 {
				t.Errorf("got the marked lines %q", marked)
			}
			if !strings.Contains(strings.Join(marked, ""), c.marked) {
				t.Errorf("want %q in the marked line, got %q", c.marked, marked)
			}
			if wanted && strings.Count(comment, "may lack a variable") != 1 {
				t.Error("want one explanation")
			}
			hasMark := func(text string) bool { return strings.Contains(strings.Join(strings.Fields(text), " "), "["+mark+"]") }
			if hasMark(terminal) != wanted {
				t.Errorf("want a mark on a terminal: %t", wanted)
			}
			if hasMark(report.Text(run)) || strings.Contains(comment+terminal, "hunter") {
				t.Error("piped text has a mark, or a report has a secret")
			}
			if !run.Own.Changed() {
				t.Error("the resource's change does not count")
			}
		})
	}
}
