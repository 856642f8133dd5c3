package commands_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// These return the edits that add resources to one template of modesApp.
func inData(resources ...string) []string  { return addBefore(`"Hook": {`, resources) }
func inInner(resources ...string) []string { return addBefore(`"Jobs": {`, resources) }
func inAPI(resources ...string) []string   { return addBefore(`"Setting": {`, resources) }

func addBefore(anchor string, members []string) []string {
	return []string{anchor, strings.Join(append(members, anchor), ", ")}
}

func exporting(name, v string) []string {
	return addBefore(`"Queue": {"Value"`, []string{`"` + name + `": {"Value": ` + v + `, "Export": {"Name": "` + name + `"}}`})
}

// passing gives the nested stack the parameter Passed.
func passing(v string) []string {
	return []string{`"TemplateURL"`, `"Parameters": {"Passed": ` + v + `}, "TemplateURL"`,
		`{"Resources": {"CDKMetadata"`, `{"Parameters": {"Passed": {"Type": "String"}}, "Resources": {"CDKMetadata"`}
}

func declaration(id, typ, properties string) string {
	return fmt.Sprintf(`%q: {"Type": %q, "Properties": {%s}}`, id, typ, properties)
}

func retaining(resource string) string {
	return strings.Replace(resource, "{", `{"DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain", `, 1)
}

func refTo(id string) string { return `{"Ref": "` + id + `"}` }

func readerOf(v string) string {
	return declaration("Reader", "AWS::SSM::Parameter", `"Type": "String", "Value": `+v)
}

// inEachForm returns the edits that add resources, in which $V is a known value, in each way to write it.
func inEachForm(v string, resources ...string) map[string][]string {
	v = strconv.Quote(v)
	with := func(expression string) string {
		return strings.ReplaceAll(strings.Join(resources, ", "), "$V", expression)
	}
	return map[string][]string{
		"literal":   inData(with(v)),
		"default":   append(inData(with(refTo("Input"))), `"Version": {`, `"Input": {"Type": "String", "Default": `+v+`}, "Version": {`),
		"mapping":   append(inData(with(`{"Fn::FindInMap": ["Names", {"Ref": "AWS::Region"}, "Input"]}`)), `"Queue": "east"`, `"Queue": "east", "Input": `+v),
		"condition": inData(with(`{"Fn::If": ["Versioned", ` + v + `, {"Ref": "AWS::NoValue"}]}`)),
		"nested":    append(inInner(with(refTo("Passed"))), passing(v)...),
	}
}

// wantDataLoss checks an edit in every mode, and returns the account in which the base is deployed.
func wantDataLoss(t *testing.T, base, edits []string, want string) *sandbox.Sandbox {
	t.Helper()
	declared, head := newModesAccount(t, base...), writeModesApp(t, edits...)
	deployed := declared
	_, deployed.Sandbox = enginetest.NewEngine(t)
	enginetest.CreateFunction(t, deployed.Sandbox, "sync")
	deployed.Handle("sync", func(ctx context.Context, event map[string]any) (any, error) {
		return nil, sandbox.Respond(ctx, event, map[string]any{})
	})
	bucketMayExist := strings.Contains(strings.Join(base, ""), "Custom::Lookup")
	if warnings := deployWarnings(t, deployed.Sandbox, declared.base); strings.Contains(warnings, "prunes") && !bucketMayExist {
		t.Errorf("a first deploy warns: %s", warnings)
	}
	for m, account := range map[mode]modesAccount{againstState: deployed, againstCloudFormation: declared, againstBase: declared} {
		run, _ := account.plan(t, m, head)
		if got := strings.Join(report.DataLosses(run), "\n"); !run.Changed() || (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q:\n%s", m, got, want, report.Text(run))
		}
	}
	return deployed.Sandbox
}

func deployWarnings(t *testing.T, cloud *sandbox.Sandbox, dir string) (all string) {
	t.Helper()
	run, err := engine.New(enginetest.ConfigOn(t, cloud)).Deploy(t.Context(), enginetest.DeployAll(t, dir))
	if err != nil || run.Outcome != result.Success {
		t.Fatalf("%v\n%s", err, report.Text(run))
	}
	for _, s := range run.Stacks {
		all += fmt.Sprint(s.Warnings)
	}
	return all
}

var siteBucket = declaration("Site", "AWS::S3::Bucket", "")

func deploymentTo(id, bucket, more string) string {
	return declaration(id, "Custom::CDKBucketDeployment", `"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:sync", "DestinationBucketName": `+bucket+more)
}

func TestDirectionOfAnEditDecidesInEveryFormAndMode(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ resources, safer, riskier, says string }{
		"expiry": {declaration("Site", "AWS::S3::Bucket", `"LifecycleConfiguration": {"Rules": [{"Status": "Enabled", "ExpirationInDays": $V}]}`), "365", "30", "may delete data"},
		"prefix": {siteBucket + ", " + deploymentTo("Files", refTo("Site"), `, "DestinationBucketKeyPrefix": $V`), "web/static", "web", "prunes"},
		"prune":  {siteBucket + ", " + deploymentTo("Files", refTo("Site"), `, "DestinationBucketKeyPrefix": "web", "Prune": $V`), "false", "true", "prunes"},
	} {
		for form, safer := range inEachForm(c.safer, c.resources) {
			t.Run(name+"/"+form, func(t *testing.T) {
				t.Parallel()
				riskier := inEachForm(c.riskier, c.resources)[form]
				wantDataLoss(t, safer, riskier, c.says)
				wantDataLoss(t, riskier, safer, "")
			})
		}
	}
}

func TestEditThatReachesAnotherResourcesDataCountsAndWarnsADeploy(t *testing.T) {
	t.Parallel()
	const prunes, switches = "prunes an existing bucket", "its readers switch to"
	files := func(id, more string) []string { return inData(siteBucket, deploymentTo(id, refTo("Site"), more)) }
	prefix := func(text string) string { return `, "DestinationBucketKeyPrefix": "` + text + `"` }
	fromAPI := func(bucket string) []string {
		return slices.Concat(inData(siteBucket), exporting("SiteName", refTo("Site")), inAPI(deploymentTo("Files", bucket, "")))
	}
	imported, weak := fromAPI(`{"Fn::ImportValue": "SiteName"}`), fromAPI(`{"Fn::GetStackOutput": {"StackName": "Data", "OutputName": "SiteName"}}`)
	nested := slices.Concat(inData(siteBucket), passing(refTo("Site")), inInner(deploymentTo("Files", refTo("Passed"), "")))
	lookedUp := func(version string) []string {
		lookup := declaration("Lookup", "Custom::Lookup", `"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:sync", "Version": `+version)
		return slices.Concat(inData(lookup), passing(refTo("Lookup")), inInner(deploymentTo("Files", refTo("Passed"), "")))
	}
	tableV2 := declaration("SalesV2", "AWS::DynamoDB::GlobalTable", `"Replicas": [{"Region": "us-east-1"}], `+tableKey)
	dropSales, readsSales := []string{salesTable, ""}, inData(readerOf(refTo("Sales")))
	inBucket := func(name, v string) []string {
		return inData(retaining(declaration("Site", "AWS::S3::Bucket", `"BucketName": "`+name+`"`)), readerOf(v))
	}
	const siteURL = `{"Fn::Sub": "s3://${Site}/in"}`
	readsV2 := inData(tableV2, readerOf(refTo("SalesV2")))
	logs := func(name string) string {
		return declaration("Logs", "AWS::Logs::LogGroup", `"LogGroupName": "`+name+`"`)
	}
	versions := func(status string) []string {
		return inData(declaration("Site", "AWS::S3::Bucket", `"VersioningConfiguration": {"Status": "`+status+`"}`))
	}
	for name, c := range map[string]struct {
		base, head  []string
		says, warns string
	}{
		"a new deployment":              {inData(siteBucket), files("Files", ""), prunes, prunes},
		"in another stack":              {inData(siteBucket), imported, prunes, prunes},
		"in a nested stack":             {inData(siteBucket), nested, prunes, prunes},
		"to a bucket outside the app":   {nil, inData(deploymentTo("Files", `"uploads"`, "")), prunes, ""},
		"a prefix is removed":           {files("Files", prefix("web")), files("Files", ""), "set prune to false", ""},
		"the old prefix is emptied":     {files("Files", prefix("web")), files("Files", `, "RetainOnDelete": false`), "set retainOnDelete to true", "set retainOnDelete to true"},
		"a new ID and a wider prefix":   {files("Files", prefix("web/a")), files("Assets", prefix("web/")), prunes, ""},
		"its bucket is looked up again": {base: lookedUp("1"), head: lookedUp("2")},
		"a new ID":                      {base: files("Files", ""), head: files("Assets", "")},
		"a move to another stack":       {base: files("Files", ""), head: imported},
		"a reference becomes weak":      {base: imported, head: append(weak, `"link"`, `"pointer"`)},
		"new files":                     {base: files("Files", ""), head: files("Files", `, "SourceObjectKeys": ["b.zip"]`)},
		"another prefix":                {base: files("Files", prefix("v10")), head: files("Files", prefix("v1"))},
		"a new one with a prefix":       {base: inData(siteBucket), head: files("Files", prefix("web"))},
		"a new one for one file":        {base: inData(siteBucket), head: files("Files", `, "Exclude": ["*"], "Include": ["config.json"]`)},
		"a new bucket in another stack": {head: imported},
		"a new bucket in the parent":    {head: nested},

		"Table to TableV2":        {readsSales, append(inData(tableV2, readerOf(refTo("SalesV2"))), dropSales...), switches, ""},
		"a table to a bucket":     {readsSales, append(inData(siteBucket, readerOf(refTo("Site"))), dropSales...), switches, switches},
		"a nested reader":         {passing(refTo("Sales")), slices.Concat(inData(tableV2), passing(refTo("SalesV2")), dropSales), switches, ""},
		"only an export reads it": {exporting("One", refTo("Sales")), slices.Concat(inData(tableV2), exporting("Two", refTo("SalesV2")), dropSales), switches, ""},
		"TableV2 in the reader's stack": {
			append(exporting("One", refTo("Sales")), inAPI(readerOf(`{"Fn::GetStackOutput": {"StackName": "Data", "OutputName": "One"}}`))...),
			append(inAPI(tableV2, readerOf(refTo("SalesV2"))), dropSales...), switches, "",
		},
		"an unrelated TableV2": {base: readsSales, head: append(inData(tableV2, readerOf(`"none"`)), dropSales...)},
		"an unrelated bucket":  {base: readsSales, head: append(inData(siteBucket, readerOf(`"none", "Description": `+refTo("Site"))), dropSales...)},
		"the old table stays":  {base: readsSales, head: inData(tableV2, readerOf(refTo("SalesV2")))},

		"a long name in a text":   {inBucket("shop-data-archive", siteURL), readsV2, switches, ""},
		"a short name in a text":  {inBucket("data", siteURL), readsV2, switches, ""},
		"a short name by chance":  {base: inBucket("data", `"/mnt/data/in"`), head: readsV2},
		"that name in a new text": {inBucket("data", refTo("Site")), inData(tableV2, readerOf(`{"Fn::Sub": "${SalesV2}/data"}`)), switches, ""},

		"a retained log group is replaced": {base: inData(retaining(logs("a"))), head: inData(retaining(logs("b")))},
		"a log group is replaced":          {inData(logs("a")), inData(logs("b")), "Logs", ""},
		"versioning ends":                  {versions("Enabled"), versions("Suspended"), "no longer keeps versions", "may end or shorten its backups"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if cloud := wantDataLoss(t, c.base, c.head, c.says); c.warns != "" {
				if got := deployWarnings(t, cloud, writeModesApp(t, c.head...)); strings.Count(got, c.warns) != 1 {
					t.Errorf("the deploy warned %s", got)
				}
			}
		})
	}
}

func TestUnchangedExpressionCountsOnlyIfItsValueMayChange(t *testing.T) {
	t.Parallel()
	source := declaration("Source", "AWS::SSM::Parameter", `"Type": "String", "Name": "n$V", "Value": "$V"`)
	expiring := func(rule string) string {
		return declaration("Site", "AWS::S3::Bucket", `"LifecycleConfiguration": {"Rules": [{"Id": "$V", "Status": "Enabled", `+rule+`}]}`)
	}
	switched := func(resource string) string { return strings.Replace(resource, "{", `{"Condition": "Switched", `, 1) }
	files := func(more string) string { return ", " + switched(deploymentTo("Files", refTo("Site"), more)) }
	for name, c := range map[string]struct {
		resources string
		loses     bool
	}{
		"days from a changed attribute":     {expiring(`"ExpirationInDays": {"Fn::Sub": "${Source.Value}"}`), true},
		"a prefix from a replaced resource": {expiring(`"ExpirationInDays": 3, "Prefix": ` + refTo("Source")), true},
		"days from a parameter":             {expiring(`"ExpirationInDays": ` + refTo("Input")), false},
		"backups beside a changed tag": {declaration("Global", "AWS::DynamoDB::GlobalTable", `"Replicas": [{"Region": "us-east-1", "Tags": [{"Key": "a", "Value": {"Ref": "Source"}}],
			"PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": {"Fn::If": ["Steady", true, false]}}}]`), false},
		"a deployment is turned on": {siteBucket + files(""), true},
		"together with its bucket":  {switched(retaining(siteBucket)) + files(""), false},
		"and it may start to prune": {switched(retaining(siteBucket)) + files(`, "Prune": $P`), true},
	} {
		with := func(v, prunes string) []string {
			return append(inData(strings.NewReplacer("$V", v, "$P", prunes).Replace(source+", "+c.resources)),
				`"Version": {`, `"Input": {"Type": "String"}, "Version": {`,
				`"Versioned": {`, `"Steady": {"Fn::Equals": [{"Ref": "Input"}, "1"]}, "Switched": {"Fn::Equals": [{"Ref": "Input"}, "`+v+`"]}, "Versioned": {`)
		}
		a := newModesAccount(t)
		a.base = writeModesApp(t, with("30", "false")...)
		if run, _ := a.plan(t, againstBase, writeModesApp(t, with("3", "true")...)); !run.Changed() || (report.DataLosses(run) != nil) != c.loses {
			t.Errorf("%s: want data loss %t:\n%s", name, c.loses, report.Text(run))
		}
	}
}

func TestPrefixIsComparedByItsKnownParts(t *testing.T) {
	t.Parallel()
	// $S is a parameter from Parameter Store, $T another one, and $M one that gets another name. Further
	// properties follow a semicolon.
	expand := strings.NewReplacer("$S", refTo("S"), "$T", refTo("T"), "$M", refTo("M")).Replace
	app := func(parts, moving string) string {
		parts, more, _ := strings.Cut(parts, ";")
		stored := func(id, name string) string {
			return `"` + id + `": {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "` + name + `"}, `
		}
		files := deploymentTo("Files", refTo("Site"), `, "DestinationBucketKeyPrefix": {"Fn::Join": `+expand(parts)+`}`+more)
		return writeModesApp(t, append(inData(siteBucket, files), `"Version": {`, stored("S", "/s")+stored("T", "/t")+stored("M", moving)+`"Version": {`)...)
	}
	for _, c := range []struct {
		old, new string
		prunes   bool
	}{
		{`["", [$S, "/v1"]]`, `["", [$S, "/v2"]]`, false},
		{`["", [$S, "/v10"]]`, `["", [$S, "/v1"]]`, false},
		{`["/", [$S, "v1"]]`, `["/", [$S, "v2"]]`, false},
		{`["", [$S]]`, `["", [$S, "/v1"]]`, false},
		{`["", ["v1/", $S]]`, `["", ["v2/", $T]]`, false},
		{`["", ["web"]]`, `["", ["web/", $S]]`, false},
		{`["", ["web"]];, "RetainOnDelete": false`, `["", ["web/", $S]];, "RetainOnDelete": false`, false},
		{`["", ["web"]]`, `["", ["web/{{resolve:ssm:/", $S, "/dir}}"]]`, false},
		{`["", ["{{resolve:ssm:/s}}/v1"]]`, `["", ["{{resolve:ssm:/s}}/v2"]]`, false},

		{`["", [$S, "/v1"]];, "RetainOnDelete": false`, `["", [$S, "/v2"]];, "RetainOnDelete": false`, true},
		{`["", [$S]];, "RetainOnDelete": false`, `["", [$S, "/v2"]];, "RetainOnDelete": false`, true},
		{`["", [$S, "/v1/a"]]`, `["", [$S, "/v1"]]`, true},
		{`["", [$S, "/v1"]]`, `["", [$S]]`, true},
		{`["", [$S, "v1"]]`, `["", [$S]]`, true},
		{`["", [$S, "/v1"]]`, `["", [$T, "/v2"]]`, true},
		{`["", [$M, "/v1"]]`, `["", [$M, "/v2"]]`, true},
		{`["", ["web/", $S]]`, `["", ["web"]]`, true},
		{`["", ["web", $S]]`, `["", ["web"]]`, true},
		{`["", ["web/a"]]`, `["", ["web/", $S]]`, true},
		{`["", ["{{resolve:ssm:/s}}/v1"]]`, `["", ["{{resolve:ssm:/t}}/v2"]]`, true},
		{`["", ["{{resolve:ssm:", $S, "/a}}"]]`, `["", ["{{resolve:ssm:", $S, "/b}}"]]`, true},
	} {
		a := newModesAccount(t)
		a.base = app(c.old, "/old")
		if run, _ := a.plan(t, againstBase, app(c.new, "/new")); (report.DataLosses(run) != nil) != c.prunes {
			t.Errorf("%s to %s: want data loss %t:\n%s", c.old, c.new, c.prunes, report.Text(run))
		}
	}
}
