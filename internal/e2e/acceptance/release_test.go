package acceptance

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestDeployingAndDestroyingOneCDKStageLeavesNoResources(t *testing.T) {
	c := Start(t)
	app := Assembly(t)
	c.Run(0, "deploy", "Dev/*", "--app", app, "--yes")
	checkStage(t, c.Dev, "Dev")

	c.Dev.S3.PutObject(c.Dev.Parameter(Region, "/Dev/bucket"), "uploads/order", []byte("for autoDeleteObjects"))
	c.Run(0, "destroy", "Dev/*", "--app", app, "--yes")
	checkEmpty(t, c.Dev)
}

func TestAppDeploysUpdatesAndDestroysAcrossTwoAccounts(t *testing.T) {
	tier.Require(t, tier.Full)
	c := Start(t)
	run := func(exitCode int, command, app string, flags ...string) string {
		t.Helper()
		return c.Run(exitCode, append([]string{command, "**", "--app", app, "--role-arn", Roles, "--yes"}, flags...)...)
	}
	app := Assembly(t)
	run(0, "deploy", app)
	checkStage(t, c.Dev, "Dev")
	checkStage(t, c.Prod, "Prod")
	old := c.Prod.Parameter(Region, "/Prod/jobs")
	if got := c.Dev.Parameter(Region, "/Prod/jobs"); got != old || !strings.Contains(old, ProdAccount) {
		t.Errorf("Prod/Audit has the queue %s, and Prod/Api %s", got, old)
	}

	c.Dev.ClearLog()
	c.Prod.ClearLog()
	run(0, "deploy", app)
	reads := regexp.MustCompile(`^(Get|Head|List|Describe)`)
	for _, r := range slices.Concat(c.Dev.Log(), c.Prod.Log()) {
		if !reads.MatchString(r.Action) && !strings.HasPrefix(r.Resource, "cdkd-state-") {
			t.Errorf("an unchanged app caused %s of %s", r.Action, r.Resource)
		}
	}

	// Replace a queue, and make Prod/Api fail to switch to the new queue. The old queue must
	// survive, because Prod/Api still uses it.
	app = Assembly(t, "jobsName=jobs")
	const consent = "--force-stateful-recreation=JobsDF1CC2D4"
	// Beside a changed role, a deploy retries most other errors.
	c.Prod.AddFault(sandbox.Fault{Action: "UpdateFunctionConfiguration", Count: 1, Code: "InvalidParameterValueException", Message: "1 validation error detected"})
	run(1, "deploy", app, consent)
	if got := c.Prod.Parameter(Region, "/Prod/jobs"); got != old {
		t.Errorf("Prod/Api was not rolled back: it has the queue %s", got)
	}
	checkStage(t, c.Prod, "Prod")

	run(0, "deploy", app, consent)
	for stage, account := range map[string]Account{"Dev": c.Dev, "Prod": c.Prod} {
		checkStage(t, account, stage)
		if got := account.Parameter(Region, "/Prod/jobs"); path.Base(got) != "jobs" {
			t.Errorf("Prod's consumer in the %s account has the queue %s", stage, got)
		}
		if all := strings.Join(account.Resources(), "\n"); strings.Contains(all, "JobsDF1CC2D4") {
			t.Errorf("%s still has the old queue:\n%s", stage, all)
		}
	}

	app = Assembly(t, "jobsName=jobs", "greeting=goodbye")
	run(0, "deploy", app)
	if got := c.Prod.Parameter(Region, "/Prod/greeting"); got != "GOODBYE" {
		t.Errorf("the updated custom resources wrote %q, want GOODBYE", got)
	}

	run(0, "destroy", app)
	checkEmpty(t, c.Dev)
	checkEmpty(t, c.Prod)
}

// checkStage checks that each custom resource of a deployed stage has done its work, and that the
// references between its stacks point to existing resources.
func checkStage(t *testing.T, account Account, stage string) {
	t.Helper()
	published := func(region, name string) string { return account.Parameter(region, "/"+stage+"/"+name) }
	bucket := published(Region, "bucket")
	if page, _ := account.S3.Object(bucket, "site/index.html"); !strings.Contains(string(page.Body), "Acceptance") {
		t.Errorf("BucketDeployment: site/index.html is %q", page.Body)
	}
	notifications, err := s3.NewFromConfig(account.Config()).GetBucketNotificationConfiguration(t.Context(), &s3.GetBucketNotificationConfigurationInput{Bucket: &bucket})
	check(t, err)
	if got := notifications.QueueConfigurations; len(got) != 1 || !strings.HasSuffix(*got[0].QueueArn, ":"+path.Base(published(Region, "queue"))) {
		t.Errorf("notifications: %+v, want one for the store's queue", got)
	}
	if got := published(Region, "greeting"); got != "HELLO" {
		t.Errorf("Provider and AwsCustomResource: greeting is %q, want HELLO", got)
	}
	resources := account.Resources()
	for _, referenced := range []string{
		"table " + published(Region, "table"),
		"queue " + path.Base(published(Region, "jobs")),
		"queue " + path.Base(published(EdgeRegion, "jobs")),
		"topic " + published(EdgeRegion, "alerts"),
	} {
		if !slices.Contains(resources, referenced) {
			t.Errorf("%s refers to %s, which is not in %q", stage, referenced, resources)
		}
	}
}

func checkEmpty(t *testing.T, account Account) {
	t.Helper()
	if left := account.Resources(); len(left) > 0 {
		t.Errorf("left after destroy: %q", left)
	}
	for _, o := range account.S3.Objects(account.StateBucket) {
		if name := path.Base(o.Key); name == "state.json" || name == "lock.json" {
			t.Errorf("left after destroy: %s", o.Key)
		}
	}
}
