package report

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// plannedDestroy has a stack with every kind of data store, and one without any.
func plannedDestroy() *result.Run {
	const nested, queue = "AWS::CloudFormation::Stack", "AWS::SQS::Queue"
	data := &plan.Plan{Stack: "Data", Region: "us-east-1", Changes: []*plan.Change{
		{LogicalID: "Orders", Type: "AWS::DynamoDB::Table", Action: plan.Retain, DeletionPolicy: "Retain"},
		{LogicalID: "Db", Path: "Data/Sql/Db/Resource", Type: "AWS::RDS::DBCluster", Action: plan.Delete, DeletionPolicy: "Snapshot"},
		{LogicalID: "Role", Type: "AWS::IAM::Role", Action: plan.Retain, DeletionPolicy: "Retain"},
		{LogicalID: "Jobs", Type: nested, Action: plan.Delete},
		{LogicalID: "Archive", Type: nested, Action: plan.Retain, DeletionPolicy: "Retain"},
	}, Cleanup: []*plan.Change{{LogicalID: "Old", Type: queue, Action: plan.Delete}}}
	data.AddChild("Jobs", &plan.Plan{Stack: "Data~Jobs", Region: "us-east-1", Changes: []*plan.Change{{LogicalID: "Queue", Type: queue, Action: plan.Delete}}})
	api := &plan.Plan{Stack: "Api", Region: "us-east-1", Changes: []*plan.Change{{LogicalID: "Handler", Type: "AWS::Lambda::Function", Action: plan.Delete}}}
	run := &result.Run{Command: "destroy", DryRun: true}
	for _, p := range []*plan.Plan{data, api} {
		run.Add(&result.Stack{Name: p.Stack, Region: p.Region, Account: "111111111111", Plan: p, Changed: true, Outcome: result.Success})
	}
	return run
}

func TestDestroyOverviewListsDataStoresByAccountAndRegion(t *testing.T) {
	run := plannedDestroy()
	run.Stacks = append(run.Stacks,
		&result.Stack{Name: "Data", Region: "us-east-1", Account: "222222222222", Message: "could not be read"},
		&result.Stack{Name: "Data", Region: "eu-west-1", Account: "111111111111"})
	const want = `
Selected 2 stacks in us-east-1 of account 111111111111:
Data has 5 data stores:
  delete  Data/Sql/Db (RDS::DBCluster)
  delete  Data/Old (SQS::Queue): left by an earlier run
  delete  Data/Jobs/Queue (SQS::Queue)
  retain  Data/Orders (DynamoDB::Table): stays in AWS
  retain  Data/Archive (CloudFormation::Stack): stays in AWS, with its resources
Api has no data stores

Selected 1 stack in us-east-1 of account 222222222222:
Data could not be read

Selected 1 stack in eu-west-1 of account 111111111111:
Data has no state
`
	if diff := cmp.Diff(want, TextOptions{Terminal: true}.DestroyOverview(run)); diff != "" {
		t.Error(diff)
	}
}

func TestDryRunOfDestroyRepeatsOnlyDataStores(t *testing.T) {
	for _, terminal := range []bool{true, false} {
		text := TextOptions{Terminal: terminal}.Text(plannedDestroy())
		plans, stores, _ := strings.Cut(text, "\nData stores:\n")
		for _, want := range []string{"Data/Sql/Db (RDS::DBCluster): a final snapshot is taken", "Data/Jobs/Queue", "Data/Orders (DynamoDB::Table): stays in AWS"} {
			if !strings.Contains(stores, want) {
				t.Errorf("the data stores lack %q:\n%s", want, text)
			}
		}
		if strings.Count(text, "Handler") != 1 || !strings.Contains(plans, "Role") {
			t.Errorf("want the function and the retained role only in the plan:\n%s", text)
		}
	}
}
