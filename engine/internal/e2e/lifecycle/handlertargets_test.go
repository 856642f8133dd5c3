package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
)

func runInParallel(t *testing.T, cases map[string]func(*testing.T)) {
	t.Parallel()
	for name, run := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t)
		})
	}
}

// sdkCall declares an AwsCustomResource that writes and deletes a parameter. ID is its physical ID.
func sdkCall(id, typ, name, physicalID string) string {
	call := fmt.Sprintf(`{"service": "SSM", "action": "deleteParameter", "parameters": {"Name": %q}}`, name)
	return handled(id, typ, fmt.Sprintf(`"Delete": %q, "Name": %q, "Value": %q, "ID": %q`, call, name, "on", physicalID))
}

func siteBucketWith(name, policy string) string {
	return fmt.Sprintf(`"Bucket": {"Type": "AWS::S3::Bucket", "DeletionPolicy": %q, "UpdateReplacePolicy": %[1]q, "Properties": {"BucketName": %q}}`, policy, name)
}

func dependingOn(id, resource string) string {
	return strings.Replace(resource, "{", `{"DependsOn": "`+id+`", `, 1)
}

const bucketRef = `{"Ref": "Bucket"}`

func TestRenamedCustomResourceKeepsItsTarget(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ resource, setting string }{
		"log retention":          {retentionOf("$ID", "7"), "logs=7"},
		"zone delegation":        {handled("$ID", "CrossAccountZoneDelegation", `"DelegatedZoneName": "shop.example.com", "Value": "$ID"`), "shop.example.com=New"},
		"default security group": {handled("$ID", "VpcRestrictDefaultSG", `"DefaultSecurityGroupId": "sg-1", "Value": "closed"`), "sg-1=closed"},
		"SDK call":               {sdkCall("$ID", "AWS", "/flag", "$ID"), "/flag=on"},
		"SDK call with a type":   {sdkCall("$ID", "Flag", "/flag", "$ID"), "/flag=on"},
		"another handler":        {handled("$ID", "Thing", `"ID": "one", "Name": "thing", "Value": "on"`), "thing=on"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startHandled(t, strings.ReplaceAll(c.resource, "$ID", "Old"))
			s.wantOneWarning(s.deploy(result.Success, strings.ReplaceAll(c.resource, "$ID", "New")), "it would also undo New, which stays")
			s.wantSettings(c.setting)
			s.WantSettled()
			s.Want(s.Process().Destroy(), result.Success)
			s.wantEvents("Create New", "Delete New")
		})
	}
}

func TestHandlerGetsItsDeleteIfNoOtherResourceHasItsTarget(t *testing.T) {
	t.Parallel()
	const byID = `"Delete": "{\"service\": \"Org\", \"action\": \"close\", \"parameters\": {\"Id\": \"PHYSICAL:RESOURCEID:\"}}"`
	const hidden = `"ID": "one", "Value": {"Ref": "Hidden"}`
	for name, c := range map[string]struct{ old, new string }{
		"other calls with one physical ID": {sdkCall("Old", "AWS", "/a", "constant"), sdkCall("New", "AWS", "/b", "constant")},
		"one call with other physical IDs": {handled("Old", "AWS", byID), handled("New", "AWS", byID)},
		"a new thing for each create":      {handled("Old", "Thing", `"Name": "a"`), handled("New", "Thing", `"Name": "a"`)},
		"other properties":                 {handled("Old", "Thing", `"ID": "one", "Name": "a"`), handled("New", "Thing", `"ID": "one", "Name": "b"`)},
		"masked properties":                {handled("Old", "Thing", hidden), handled("New", "Thing", hidden)},
		"a prefix that only starts alike":  {filesAt("Old", "v2"), filesAt("New", "v20")},
		"a deployment above the prefix":    {filesAt("Old", "v2/assets"), filesAt("New", "v2")},
		"a log group in another region":    {retentionOf("Old", "7"), handled("New", "LogRetention", `"LogGroupName": "logs", "LogGroupRegion": "eu-west-1"`)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startHandled(t)
			for _, resource := range []string{c.old, c.new} {
				s.deployHidden(resource)
			}
			s.wantEvents("Create Old", "Create New", "Delete Old")
		})
	}
}

func TestRemovedCustomResourceDoesNotUndoOneThatStays(t *testing.T) {
	runInParallel(t, map[string]func(*testing.T){
		"a renamed deployment": func(t *testing.T) {
			s := startHandled(t, filesAt("Old", "v1"))
			s.wantOneWarning(s.deploy(result.Success, filesAt("New", "v1")), "it would also undo New")
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"an old physical ID": func(t *testing.T) {
			s := startHandled(t, sdkCall("Flag", "AWS", "/flag", "first"))
			s.wantOneWarning(s.deploy(result.Success, sdkCall("Flag", "AWS", "/flag", "second")), "the old physical ID first of Flag")
			s.wantSettings("/flag=on")
		},
		"a deployment below the prefix": func(t *testing.T) {
			s := startHandled(t, filesAt("Old", "v2"), filesAt("Assets", "v2/assets"))
			s.deploy(result.Success, filesAt("Assets", "v2/assets"))
			s.wantObjects("uploads", "v1/photo", "v2/assets/index", "v2/index")
		},
		"a move into a nested stack and back": func(t *testing.T) {
			s := startHandled(t, filesAt("Site", "v1"))
			s.Write("inner.json", `{"Resources": {`+filesAt("Site", "v1")+`}}`)
			s.deploy(result.Success, enginetest.NestedStack("Inner", "inner.json"))
			s.deploy(result.Success, filesAt("Site", "v1"))
			s.wantEvents("Create Site", "Create Site")
		},
		"a declared log group": func(t *testing.T) {
			s := startHandled(t, declaredLogs)
			s.settings["logs"] = "3653"
			s.deploy(result.Success, declaredLogs, retentionOf("Retention", "3653"))
			s.deploy(result.Success, declaredLogs)
			s.wantEvents("Create Retention")
		},
		"a declared bucket has no claim": func(t *testing.T) {
			s := startHandled(t, siteBucketWith("site", "Retain"), filesIn("Site", bucketRef, "v1"))
			s.deploy(result.Success, siteBucketWith("site", "Retain"))
			s.wantObjects("site")
		},
		"both are removed": func(t *testing.T) {
			s := startHandled(t, filesAt("One", "v2"), filesAt("Two", "v2"))
			s.deploy(result.Success)
			s.wantObjects("uploads", "v1/photo")
		},
		"an unmasked call beside a masked one": func(t *testing.T) {
			s := startHandled(t)
			for _, id := range []string{"Old", "New"} {
				s.deployHidden(strings.Replace(sdkCall(id, "AWS", "/flag", "flag"), `"on"`, `{"Ref": "Hidden"}`, 1))
			}
			s.wantEvents("Create Old", "Create New")
		},
	})
}

func TestRemovedDelegationIsDeletedOnlyFromAnotherParentZone(t *testing.T) {
	t.Parallel()
	parent := func(account, property, zone string) string {
		return fmt.Sprintf(`"AssumeRoleArn": "arn:aws:iam::%s:role/dns", %q: %q`, account, property, zone)
	}
	const one, two = "111111111111", "222222222222"
	byID, byName := parent(one, "ParentZoneId", "Z1"), parent(one, "ParentZoneName", "example.com")
	for name, c := range map[string]struct{ old, new, zone string }{
		"another ID":                  {byID, parent(one, "ParentZoneId", "Z2"), "Z2"},
		"the name in another account": {byName, parent(two, "ParentZoneName", "example.com"), "Z2"},
		"the same ID":                 {byID, byID, "Z1"},
		"the ID with its prefix":      {byID, parent(one, "ParentZoneId", "/hostedzone/Z1"), "Z1"},
		"the name in place of the ID": {byID, byName, "Z1"},
		"the ID in place of the name": {byName, byID, "Z1"},
		"another role of the account": {byName, strings.Replace(byName, "role/dns", "role/other", 1), "Z1"},
		"a reference to the ID":       {byID, parent(one, "ParentZoneId", "{{resolve:secretsmanager:dns:SecretString:zone}}"), "Z1"},
		"a reference to the account":  {byID, parent("{{resolve:secretsmanager:dns:SecretString:account}}", "ParentZoneId", "Z1"), "Z1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			delegation := func(id, parent string) string {
				return handled(id, "CrossAccountZoneDelegation", `"DelegatedZoneName": "shop.example.com", "Value": "`+id+`", `+parent)
			}
			s := startHandled(t, delegation("Old", c.old))
			enginetest.Must(secretsmanager.NewFromConfig(s.Config()).CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{
				Name: new("dns"), SecretString: new(`{"zone": "Z1", "account": "` + one + `"}`),
			}))
			s.deploy(result.Success, delegation("New", c.new))
			s.wantSettings("shop.example.com in " + c.zone + "=New")
		})
	}
}

const declaredLogs = `"Logs": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": "logs", "RetentionInDays": 3653}}`

func TestRollbackKeepsDataThatIsOlderThanItsDeploy(t *testing.T) {
	runInParallel(t, map[string]func(*testing.T){
		"older objects": func(t *testing.T) {
			s := startHandled(t)
			s.wantOneWarning(s.rollBack(filesAt("Site", "v1")), "it would empty s3://uploads/v1/")
			s.wantObjects("uploads", "v1/index", "v1/photo")
			s.deploy(result.NoChange)
			s.WantSettled()
		},
		"an empty prefix is emptied again": func(t *testing.T) {
			s := startHandled(t)
			s.rollBack(filesAt("Site", "v"))
			s.wantObjects("uploads", "v1/photo")
		},
		"also if a deployment below it came first": func(t *testing.T) {
			s := startHandled(t)
			s.rollBack(filesAt("Assets", "v2/assets"), dependingOn("Assets", filesAt("Site", "v2")))
			s.wantObjects("uploads", "v1/photo")
		},
		"but not if it has older objects too": func(t *testing.T) {
			s := startHandled(t)
			s.rollBack(filesAt("Assets", "v1/assets"), dependingOn("Assets", filesAt("Site", "v1")))
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"also if a deployment above it came first": func(t *testing.T) {
			s := startHandled(t)
			s.OnEvent = func(ev engine.Event) {
				if ev.Kind == engine.ResourceSucceeded && ev.LogicalID == "Site" && !ev.Rollback {
					s.S3.PutObject("uploads", "v2/assets/logo", nil)
				}
			}
			if st := s.rollBack(filesAt("Site", "v2"), dependingOn("Site", filesAt("Assets", "v2/assets"))); st.Warnings != nil {
				t.Errorf("no files stay, but the rollback warns: %q", st.Warnings)
			}
			s.wantObjects("uploads", "v1/photo")
		},
		"also in another region": func(t *testing.T) {
			s := startHandled(t)
			s.S3.AddBucket("remote", "eu-west-1", "")
			s.S3.PutObject("remote", "v1/photo", nil)
			s.rollBack(filesIn("New", `"remote"`, "v2"), filesIn("Old", `"remote"`, "v1"))
			s.wantObjects("remote", "v1/index", "v1/photo")
		},
		"also in a new nested stack": func(t *testing.T) {
			s := startHandled(t)
			s.Write("inner.json", `{"Resources": {`+filesAt("Site", "v1")+`, `+filesAt("Preview", "v2")+`}}`)
			s.rollBack(enginetest.NestedStack("Inner", "inner.json"))
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"but not after it has served traffic": func(t *testing.T) {
			s := startHandled(t)
			alarms := cloudwatch.NewFromConfig(s.Config())
			enginetest.Must(alarms.PutMetricAlarm(t.Context(), &cloudwatch.PutMetricAlarmInput{
				AlarmName: new("errors"), Namespace: new("Shop"), MetricName: new("Errors"), Statistic: "Sum", Period: new(int32(60)),
				EvaluationPeriods: new(int32(1)), Threshold: new(1.0), ComparisonOperator: "GreaterThanThreshold",
			}))
			s.OnEvent = func(ev engine.Event) {
				if ev.Kind == engine.ResourceSucceeded && ev.LogicalID == "Site" {
					enginetest.Must(alarms.SetAlarmState(t.Context(), &cloudwatch.SetAlarmStateInput{AlarmName: new("errors"), StateValue: "ALARM", StateReason: new("errors")}))
				}
			}
			s.declare(filesAt("Site", "v2"))
			triggers := engine.RollbackTriggers{AlarmARNs: []string{"arn:aws:cloudwatch:us-east-1:123456789012:alarm:errors"}, MonitoringTime: time.Minute}
			s.Want(s.Process().DeployWith(engine.DeployOptions{RollbackTriggers: triggers}), result.Failed)
			s.wantObjects("uploads", "v1/photo", "v2/index")
		},
		"a denied read counts as older data": func(t *testing.T) {
			s := startHandled(t)
			s.AddFault(sandbox.Fault{Action: "ListObjectsV2", Mentions: "uploads", Status: 403, Code: "AccessDenied"})
			s.rollBack(filesAt("Site", "v2"))
			s.wantObjects("uploads", "v1/photo", "v2/index")
		},
		"a prefix that is a secret": func(t *testing.T) {
			s := startHandled(t)
			s.S3.PutObject("uploads", "opensesame1/photo", nil)
			s.DeclareNoEcho(enginetest.ThenQueue(strings.Replace(filesAt("Site", "$"), `"$"`, `{"Ref": "Hidden"}`, 1))...)
			s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
			s.Want(s.Process().DeployWith(withHidden), result.Failed)
			s.wantEvents("Create Site")
		},
		"an older log group": func(t *testing.T) {
			s := startHandled(t)
			s.addLogGroup("logs")
			s.wantOneWarning(s.rollBack(retentionOf("Retention", "7")), "it would delete log group logs")
			s.wantSettings("logs=7")
		},
		"a new log group is deleted": func(t *testing.T) {
			s := startHandled(t)
			s.addLogGroup("logs-of-others")
			s.rollBack(retentionOf("Retention", "7"))
			s.wantSettings("logs-of-others=forever")
		},
		"a failed create": func(t *testing.T) {
			s := startHandled(t)
			s.failOnce("Create Site", "out of memory")
			s.deploy(result.Failed, filesAt("Site", "v1"))
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"the rollback command cannot know": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(filesAt("Site", "v2"))
			st := s.Rollback()
			s.Want(st, result.Success)
			s.wantOneWarning(st, "the files that it uploaded stay")
			s.wantObjects("uploads", "v1/photo", "v2/index")
		},
		"the rollback command deletes the bucket anyway": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(siteBucketWith("site", "Delete"), filesIn("Site", bucketRef, "v1"))
			s.Want(s.Rollback(), result.Success)
			s.wantEvents("Create Site", "Delete Site")
		},
		"an app's own handler gets its Delete": func(t *testing.T) {
			s := startHandled(t)
			s.rollBack(handled("Thing", "Thing", `"Name": "thing"`))
			s.wantSettings()
		},
		"the update to the old prefix": func(t *testing.T) {
			s := startHandled(t, filesAt("Site", "v2"))
			s.wantOneWarning(s.rollBack(filesAt("Site", "v1")), "does not empty s3://uploads/v1/")
			s.wantObjects("uploads", "v1/index", "v1/photo", "v2/index")
			s.deploy(result.NoChange, filesAt("Site", "v2"))
		},
		"the update from a prefix that was empty": func(t *testing.T) {
			s := startHandled(t, filesAt("Site", "v2"))
			s.rollBack(filesAt("Site", "v3"))
			s.wantObjects("uploads", "v1/photo", "v2/index")
		},
	})
}

func TestUndoneDeploymentEmptiesOnlyABucketThatTheRunDeletes(t *testing.T) {
	enginetest.ConsentToDataLoss(t)
	bucket, site := siteBucketWith("site", "Delete"), filesIn("Site", `{"Ref": "It"}`, "v1")
	// inChild declares a nested stack whose parameter It is the name of the bucket.
	inChild := func(s *handledStack, name string, resources ...string) string {
		s.Write("child.json", `{"Parameters": {"It": {"Type": "String"}}, "Resources": {`+strings.Join(resources, ",")+`}}`)
		return strings.Replace(enginetest.ChildStack, `{"Ref": "It"}`, name, 1)
	}
	wantDeleted := func(s *handledStack) {
		s.T.Helper()
		s.wantEvents("Create Site", "Delete Site")
		s.WantOnce("DeleteBucket")
	}
	runInParallel(t, map[string]func(*testing.T){
		"a new bucket of the parent stack": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(bucket, inChild(s, bucketRef, site))
			s.Want(s.Rollback(), result.Success)
			wantDeleted(s)
		},
		"also in a deploy of the previous version": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(bucket, inChild(s, bucketRef, site))
			s.deploy(result.Success)
			wantDeleted(s)
		},
		"also if the nested stack stays": func(t *testing.T) {
			s := startHandled(t)
			s.deploy(result.Success, inChild(s, `"none"`, enginetest.NoResource))
			s.leaveUnfinished(bucket, inChild(s, bucketRef, enginetest.NoResource, site))
			s.Want(s.Rollback(), result.Success)
			wantDeleted(s)
		},
		"not an older one": func(t *testing.T) {
			s := startHandled(t, bucket)
			s.S3.PutObject("site", "v1/photo", nil)
			s.leaveUnfinished(bucket, inChild(s, bucketRef, site))
			s.Want(s.Rollback(), result.Success)
			s.wantObjects("site", "v1/index", "v1/photo")
		},
		"nor a retained one": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(siteBucketWith("site", "Retain"), inChild(s, bucketRef, site))
			s.S3.PutObject("site", "v1/photo", nil)
			s.Want(s.Rollback(), result.Success)
			s.wantObjects("site", "v1/index", "v1/photo")
		},
		"nor one that the failed deploy was to delete": func(t *testing.T) {
			s := startHandled(t, bucket)
			s.deploy(result.Success, bucket, inChild(s, `"site"`, enginetest.NoResource))
			s.S3.PutObject("site", "v1/photo", nil)
			s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
			s.deploy(result.Failed, inChild(s, `"site"`, enginetest.ThenQueue(enginetest.NoResource, site)...))
			s.wantObjects("site", "v1/index", "v1/photo")
		},
		"also if it fails after the nested stack": func(t *testing.T) {
			s := startHandled(t, bucket)
			s.deploy(result.Success, bucket, inChild(s, `"site"`, enginetest.NoResource))
			s.S3.PutObject("site", "v1/photo", nil)
			s.leaveUnfinished(bucket, inChild(s, `"site"`, enginetest.NoResource, site))
			s.rollBack(inChild(s, `"site"`, enginetest.NoResource))
			s.wantObjects("site", "v1/index", "v1/photo")
		},
		"nor a replacement that UpdateReplacePolicy retains": func(t *testing.T) {
			replaceable := func(name string) string {
				return strings.Replace(siteBucketWith(name, "Delete"), `"UpdateReplacePolicy": "Delete"`, `"UpdateReplacePolicy": "Retain"`, 1)
			}
			s := startHandled(t)
			child := inChild(s, bucketRef, site)
			s.deploy(result.Success, replaceable("old"), child)
			s.leaveUnfinished(replaceable("new"), child)
			s.S3.PutObject("new", "v1/photo", nil)
			s.Want(s.Rollback(), result.Partial)
			s.wantObjects("new", "v1/index", "v1/photo")
		},
	})
}

func TestRollbackRestoresWhatAnUndoneCustomResourceOverwrote(t *testing.T) {
	runInParallel(t, map[string]func(*testing.T){
		"another retention": func(t *testing.T) {
			s := startHandled(t, retentionOf("Old", "3653"))
			if st := s.rollBack(retentionOf("New", "7")); strings.Contains(fmt.Sprint(st.Warnings), "which was deleted") {
				t.Errorf("nothing was deleted, but the rollback warns: %q", st.Warnings)
			}
			s.wantSettings("logs=3653")
			s.WantSettled()
			s.deploy(result.NoChange, retentionOf("Old", "3653"))
		},
		"in the rollback command": func(t *testing.T) {
			s := startHandled(t, retentionOf("Old", "3653"))
			s.leaveUnfinished(retentionOf("New", "7"))
			s.Want(s.Rollback(), result.Success)
			s.wantSettings("logs=3653")
		},
		"in a deploy of the previous version": func(t *testing.T) {
			s := startHandled(t, retentionOf("Old", "3653"))
			s.leaveUnfinished(retentionOf("New", "7"))
			s.deploy(result.Success, retentionOf("Old", "3653"))
			s.wantSettings("logs=3653")
		},
		"a reverted resource needs no further event": func(t *testing.T) {
			s := startHandled(t, sdkCall("Flag", "AWS", "/flag", "first"))
			s.rollBack(sdkCall("Flag", "AWS", "/flag", "second"))
			s.wantEvents("Update Flag", "Update Flag")
			s.WantSettled()
		},
		"equal properties need no event": func(t *testing.T) {
			s := startHandled(t, retentionOf("Old", "7"))
			s.rollBack(retentionOf("New", "7"))
			s.wantEvents("Create New")
		},
		"a declared log group": func(t *testing.T) {
			s := startHandled(t, declaredLogs)
			s.settings["logs"] = "3653"
			s.ClearLog()
			s.rollBack(declaredLogs, retentionOf("New", "7"))
			s.wantEvents("Create New")
			s.WantOnce("PutRetentionPolicy")
		},
		"a declared log group whose revert leaves the retention": func(t *testing.T) {
			s := startHandled(t, declaredLogs)
			s.settings["logs"] = "3653"
			s.ClearLog()
			s.rollBack(strings.Replace(declaredLogs, `"Properties": {`, `"Properties": {"Tags": [{"Key": "k", "Value": "v"}], `, 1), retentionOf("New", "7"))
			s.WantOnce("PutRetentionPolicy")
		},
		"a call that was refused as a duplicate": func(t *testing.T) {
			s := startHandled(t, sdkCall("Old", "AWS", "/flag", "old"))
			s.failOnce("Create New", "the parameter already exists")
			s.deploy(result.Failed, sdkCall("New", "AWS", "/flag", "new"))
			s.wantSettings("/flag=on")
		},
		"a NoEcho value cannot be sent again": func(t *testing.T) {
			s, old := startHandled(t), strings.Replace(sdkCall("Old", "AWS", "/flag", "flag"), `"on"`, `{"Ref": "Hidden"}`, 1)
			s.deployHidden(old)
			s.leaveUnfinished(sdkCall("New", "AWS", "/flag", "flag"))
			st := s.Rollback()
			if got := fmt.Sprint(st.Unaddressed); !strings.Contains(got, "deploy again with its NoEcho values") || s.SavedState().Row("New") != nil {
				t.Errorf("want New removed and Old reported; got %s\n%s", got, &s.Output)
			}
			s.deployHidden(old)
			s.wantSettings("/flag=opensesame1")
		},
		"a resource of another nested stack is reported": func(t *testing.T) {
			s, inner := startHandled(t), enginetest.NestedStack("Inner", "inner.json")
			s.Write("inner.json", `{"Resources": {`+retentionOf("Old", "3653")+`}}`)
			s.deploy(result.Success, inner)
			if st := s.rollBack(inner, retentionOf("New", "7")); !strings.Contains(fmt.Sprint(st.Unaddressed), "change one of its properties") {
				t.Errorf("want Old reported; got %v\n%s", st.Unaddressed, &s.Output)
			}
			s.Write("inner.json", `{"Resources": {`+retentionOf("Old", "3288")+`}}`)
			s.deploy(result.Success, inner)
			s.wantSettings("logs=3288")
		},
	})
}

func TestAppGivesUpATargetOnlyAfterASuccessfulDeploy(t *testing.T) {
	runInParallel(t, map[string]func(*testing.T){
		"removed after a success": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(filesAt("Site", "v1"))
			s.deploy(result.NoChange, filesAt("Site", "v1"))
			s.deploy(result.Success)
			s.wantObjects("uploads")
		},
		"removed after a rollback to its prefix": func(t *testing.T) {
			s := startHandled(t, filesAt("Site", "v2"))
			s.rollBack(filesAt("Site", "v3"))
			s.deploy(result.Success)
			s.wantObjects("uploads", "v1/photo")
		},
		"removed from a nested stack after a success": func(t *testing.T) {
			s, inner := startHandled(t), enginetest.NestedStack("Inner", "inner.json")
			for _, resource := range []string{enginetest.NoResource, filesAt("Site", "v2"), enginetest.NoResource} {
				s.Write("inner.json", `{"Resources": {`+resource+`}}`)
				s.deploy(result.Success, inner)
			}
			s.wantObjects("uploads", "v1/photo")
		},
		"removed after a failure": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(filesAt("Site", "v1"))
			s.wantOneWarning(s.deploy(result.Success), "it would empty s3://uploads/v1/")
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"in the state of an earlier release": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(filesAt("Site", "v1"))
			const key = enginetest.SlowKey + "state.json"
			s.S3.PutObject(enginetest.Bucket, key, []byte(strings.ReplaceAll(s.Object(key), `"cdkd-action:tentative"`, `"unknown"`)))
			s.deploy(result.Success)
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"a prefix of a killed update": func(t *testing.T) {
			s := startHandled(t, filesAt("Site", "v2"))
			s.declare(filesAt("Site", "v1"))
			s.killAtInvocation(1, true)
			s.deploy(result.Success, filesAt("Site", "v2"))
			s.wantObjects("uploads", "v1/index", "v1/photo", "v2/index")
		},
		"a failed create that a kill lost": func(t *testing.T) {
			s := startHandled(t)
			s.failOnce("Create Site", "out of memory")
			s.declare(filesAt("Site", "v1"))
			s.killAtInvocation(1, true)
			s.deploy(result.Success, filesAt("Site", "v1"))
			s.wantEvents("Create Site", "Create Site")
		},
		"without a journal": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(filesAt("Site", "v1"))
			s.DeleteObjects("rollback-journal.json")
			s.deploy(result.Success)
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"after a kill": func(t *testing.T) {
			s := startHandled(t)
			s.declare(filesAt("Site", "v1"))
			s.killAtInvocation(1, true)
			s.deploy(result.Success)
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"in a nested stack whose parent failed": func(t *testing.T) {
			s, inner := startHandled(t), enginetest.NestedStack("Inner", "inner.json")
			const without = `{"Resources": {` + enginetest.NoResource + `}}`
			s.Write("inner.json", without)
			s.deploy(result.Success, inner)
			s.Write("inner.json", `{"Resources": {`+filesAt("Site", "v1")+`}}`)
			s.leaveUnfinished(inner)
			s.Write("inner.json", without)
			s.deploy(result.Success, inner)
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"with its new nested stack": func(t *testing.T) {
			s := startHandled(t)
			s.Write("inner.json", `{"Resources": {`+filesAt("Site", "v1")+`}}`)
			s.leaveUnfinished(enginetest.NestedStack("Inner", "inner.json"))
			s.deploy(result.Success)
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"a prefix of an unfinished release": func(t *testing.T) {
			s := startHandled(t, filesAt("Site", "v2"))
			s.leaveUnfinished(filesAt("Site", "v1"))
			s.deploy(result.Success, filesAt("Site", "v2"))
			s.wantObjects("uploads", "v1/index", "v1/photo", "v2/index")
		},
		"a prefix of a failed update": func(t *testing.T) {
			s := startHandled(t, filesAt("Site", "v2"))
			s.failOnce("Update Site", "out of memory")
			s.declare(filesAt("Site", "v1"))
			s.Want(s.Process().Deploy(), result.Failed)
			s.deploy(result.Success, filesAt("Site", "v2"))
			s.wantObjects("uploads", "v1/index", "v1/photo", "v2/index")
		},
		"a prefix of a finished release": func(t *testing.T) {
			s := startHandled(t, filesAt("Site", "v1"))
			s.deploy(result.Success, filesAt("Site", "v2"))
			s.wantObjects("uploads", "v2/index")
		},
		"the cleanup of a failed create": func(t *testing.T) {
			s := startHandled(t)
			s.failOnce("Create Site", "out of memory")
			s.declare(filesAt("Site", "v1"))
			s.Want(s.Process().Deploy(), result.Failed)
			s.deploy(result.Success, filesAt("Site", "v1"))
			s.wantEvents("Create Site", "Create Site")
		},
		"recreate": func(t *testing.T) {
			s := startHandled(t, filesAt("Site", "v1"))
			s.Want(s.Process().Recreate("Site"), result.Success)
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"a destroy withholds nothing": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(filesAt("Site", "v1"), filesAt("Twin", "v1"))
			s.Want(s.Process().Destroy(), result.Success)
			s.wantObjects("uploads")
		},
	})
}

func TestKilledCreateOfAutoDeleteObjectsDoesNotEmptyTheBucket(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t) // or the missing consent would protect the bucket too
	bucket, emptier := siteBucketWith("site", "Delete"), handled("Emptier", "S3AutoDeleteObjects", `"BucketName": `+bucketRef)
	s := startHandled(t, bucket)
	s.S3.PutObject("site", "photo", nil)
	s.failOnce("Create Emptier", "out of memory")
	s.declare(bucket, emptier)
	s.killAtInvocation(1, true)
	s.deploy(result.Success, bucket, emptier)
	s.wantObjects("site", "photo")
}

func TestDeniedCreateOfACDKHandlerIsRetriedWithoutADelete(t *testing.T) {
	t.Parallel()
	for resource, want := range map[string][]string{
		retentionOf("It", "7"):                {"Create It", "Create It"},
		handled("It", "Thing", `"Name": "a"`): {"Create It", "Delete It", "Create It"},
	} {
		s := startHandled(t)
		s.addLogGroup("logs")
		s.failOnce("Create It", "the role is not authorized to perform: logs:PutRetentionPolicy")
		s.declare(resource)
		run := enginetest.Must(s.Process().Engine.Deploy(retry.Faster(t.Context(), 100), enginetest.DeployAll(t, s.Dir)))
		s.Want(run.Stacks[0], result.Success)
		s.wantEvents(want...)
	}
}

func TestDeploymentThatFollowsItsBucketEmptiesTheOldOneUnlessItIsRetained(t *testing.T) {
	enginetest.ConsentToDataLoss(t)
	site := filesIn("Site", bucketRef, "v1")
	renamed := strings.NewReplacer(`"Bucket"`, `"Renamed"`).Replace
	runInParallel(t, map[string]func(*testing.T){
		"replaced": func(t *testing.T) {
			s := startHandled(t, siteBucketWith("old", "Retain"), site)
			s.deploy(result.Success, siteBucketWith("new", "Retain"), site)
			s.wantObjects("old", "v1/index")
			s.deploy(result.NoChange, siteBucketWith("new", "Retain"), site)
		},
		"removed": func(t *testing.T) {
			s := startHandled(t, siteBucketWith("old", "Retain"), site)
			s.deploy(result.Success, renamed(siteBucketWith("new", "Retain")), renamed(site))
			s.wantObjects("old", "v1/index")
		},
		"replaced by an unfinished deploy": func(t *testing.T) {
			s := startHandled(t, siteBucketWith("old", "Retain"), site)
			s.leaveUnfinished(siteBucketWith("new", "Retain"))
			s.deploy(result.Success, siteBucketWith("new", "Retain"), site)
			s.wantObjects("old", "v1/index")
		},
		"replaced in the parent stack": func(t *testing.T) {
			s, inner := startHandled(t), strings.Replace(enginetest.ChildStack, `{"Ref": "It"}`, bucketRef, 1)
			s.Write("child.json", `{"Parameters": {"It": {"Type": "String"}}, "Resources": {`+filesIn("Site", `{"Ref": "It"}`, "v1")+`}}`)
			s.deploy(result.Success, siteBucketWith("old", "Retain"), inner)
			s.deploy(result.Success, siteBucketWith("new", "Retain"), inner)
			s.wantObjects("old", "v1/index")
		},
		"deleted": func(t *testing.T) {
			s := startHandled(t, siteBucketWith("old", "Delete"), site)
			s.deploy(result.Success, siteBucketWith("new", "Delete"), site)
			s.wantObjects("old")
		},
		"still declared": func(t *testing.T) {
			s := startHandled(t, siteBucketWith("old", "Retain"), site)
			s.deploy(result.Success, siteBucketWith("old", "Retain"), filesAt("Site", "v2"))
			s.wantObjects("old")
		},
	})
}

func TestDeployOfThePreviousVersionRestoresWhatAnUnfinishedRenameOverwrote(t *testing.T) {
	old := sdkCall("Old", "AWS", "/flag", "flag")
	renamed := strings.Replace(sdkCall("New", "AWS", "/flag", "flag"), `"on"`, `"off"`, 1)
	runInParallel(t, map[string]func(*testing.T){
		"not rolled back": func(t *testing.T) {
			s := startHandled(t, old)
			s.leaveUnfinished(renamed)
			s.deploy(result.Success, old)
			s.wantSettings("/flag=on")
			s.deploy(result.NoChange, old)
		},
		"killed": func(t *testing.T) {
			s := startHandled(t, old)
			s.declare(renamed)
			s.killAtInvocation(1, true)
			s.deploy(result.Success, old)
			s.wantSettings("/flag=on")
		},
		"with an update that sends no event": func(t *testing.T) {
			s := startHandled(t, old)
			s.leaveUnfinished(renamed)
			s.deploy(result.Success, strings.Replace(old, "{", `{"DeletionPolicy": "Retain", `, 1))
			s.wantSettings("/flag=on")
		},
		"an updated resource needs no second event": func(t *testing.T) {
			s := startHandled(t, old)
			s.leaveUnfinished(renamed)
			s.deploy(result.Success, strings.Replace(old, `"on"`, `"auto"`, 1))
			s.wantEvents("Create New", "Update Old")
		},
		"nor does a resumed rename": func(t *testing.T) {
			s := startHandled(t, old)
			s.leaveUnfinished(renamed)
			s.deploy(result.Success, renamed)
			s.wantEvents("Create New")
		},
	})
}
