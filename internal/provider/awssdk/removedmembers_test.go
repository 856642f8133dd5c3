package awssdk

import (
	"fmt"
	"testing"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

func refusedWith(row observed.Refusal) []string { return []string{"!" + row.Code + ": " + row.Message} }

func TestRemovedRecoveryPeriodReturnsTo35Days(t *testing.T) {
	cases := map[string]exchange{}
	for typ, form := range map[string]string{
		"DynamoDB::Table":       `{"PointInTimeRecoverySpecification": {%s}}`,
		"DynamoDB::GlobalTable": `{"Replicas": [{"Region": "r", "PointInTimeRecoverySpecification": {%s}}]}`,
	} {
		const on, off = `"PointInTimeRecoveryEnabled": true`, `"PointInTimeRecoveryEnabled": false`
		week := fmt.Sprintf(form, on+`, "RecoveryPeriodInDays": 7`)
		reset := []string{`"RecoveryPeriodInDays":35`}
		cases[typ+" in a deploy"] = exchange{typ: typ, before: week, after: fmt.Sprintf(form, on), has: reset}
		cases[typ+" in a rollback"] = exchange{typ: typ, before: week, after: fmt.Sprintf(form, on), rollback: true, has: reset}
		cases[typ+" without recovery"] = exchange{
			typ: typ, before: week, after: fmt.Sprintf(form, off),
			has: []string{`"PointInTimeRecoveryEnabled":false`}, lacks: []string{"RecoveryPeriodInDays"},
		}
	}
	runExchanges(t, cases)
}

func TestRemovedMembersOfAWebhook(t *testing.T) {
	const declared = `{"Triggers": {"Webhook": true, "BuildType": "BUILD_BATCH", "FilterGroups": [[{"Type": "EVENT", "Pattern": "PUSH"}]],
		"PullRequestBuildPolicy": {"RequiresCommentApproval": "ALL_PULL_REQUESTS"}}}`
	runExchanges(t, map[string]exchange{
		"the filters and the build type are reset, and the approval stays": {
			typ: "CodeBuild::Project", before: declared, after: `{"Triggers": {"Webhook": true}}`, calls: "UpdateWebhook",
			has: []string{`"filterGroups":[]`, `"buildType":"BUILD"`, "unchanged in AWS: Triggers.PullRequestBuildPolicy"},
		},
		"nothing stays of a deleted webhook": {
			typ: "CodeBuild::Project", before: declared, after: `{}`, calls: "DeleteWebhook", lacks: []string{"unchanged"},
		},
	})
}

func TestRemovedMembersOfAServicesDeployments(t *testing.T) {
	const (
		blueGreen = `"Strategy": "BLUE_GREEN", "BakeTimeInMinutes": 5, "MaximumPercent": 150`
		breaker   = `"DeploymentCircuitBreaker": {"Enable": true, "Rollback": true}`
		tuned     = `"DeploymentCircuitBreaker": {"Enable": true, "Rollback": true, "ResetOnHealthyTask": false, "ThresholdConfiguration": {"Type": "COUNT", "Value": 7}}`
	)
	edit := func(before, after string, has []string, lacks ...string) exchange {
		e := exchange{typ: "ECS::Service", before: `{"DeploymentConfiguration": {` + before + `}}`, after: `{}`, wait: provider.WaitNone, has: has, lacks: lacks}
		if after != "" {
			e.after = `{"DeploymentConfiguration": {` + after + `}}`
		}
		return e
	}
	rolling := []string{`"strategy":"ROLLING"`, `"bakeTimeInMinutes":0`}
	runExchanges(t, map[string]exchange{
		"the strategy and the bake time":   edit(blueGreen, `"MaximumPercent": 150`, rolling),
		"the whole configuration":          edit(blueGreen+","+tuned, "", rolling, `"maximumPercent"`, `"deploymentCircuitBreaker"`),
		"the bake time of blue/green":      edit(blueGreen, `"Strategy": "BLUE_GREEN"`, []string{`"bakeTimeInMinutes":15`}),
		"the bake time of a canary":        edit(blueGreen, `"Strategy": "CANARY"`, []string{`"bakeTimeInMinutes":15`}),
		"the options of a circuit breaker": edit(tuned, breaker, []string{`"resetOnHealthyTask":true`, `"type":"BOUNDED_PERCENT"`, `"value":50`}),
		"no member that was never declared": edit(breaker, breaker+`, "MaximumPercent": 150`, nil,
			"strategy", "bakeTime", "resetOnHealthyTask"),
	})
}

func TestRemovedAutoPauseDelayIsResetOnlyIfTheClusterCanPause(t *testing.T) {
	edit := func(after string) exchange {
		return exchange{
			typ: "RDS::DBCluster", wait: provider.WaitNone, responses: responses{"DescribeDBClusters": {`{"DBClusters": [{}]}`}},
			before: `{"ServerlessV2ScalingConfiguration": {"MinCapacity": 0, "MaxCapacity": 2, "SecondsUntilAutoPause": 3600}}`,
			after:  `{"ServerlessV2ScalingConfiguration": {"MaxCapacity": 2, ` + after + `}}`, calls: "ModifyDBCluster",
		}
	}
	pauses, runs := edit(`"MinCapacity": 0`), edit(`"MinCapacity": 0.5`)
	pauses.has, runs.lacks = []string{"SecondsUntilAutoPause=300"}, []string{"SecondsUntilAutoPause"}
	runExchanges(t, map[string]exchange{"it pauses": pauses, "it does not": runs})
}

func TestRemovedValuesAreClearedInTheMeasuredForm(t *testing.T) {
	runExchanges(t, map[string]exchange{
		"a subscription's delivery policy": {
			typ: "SNS::Subscription", before: `{"DeliveryPolicy": {"healthyRetryPolicy": {"numRetries": 5}}}`, after: `{}`,
			has: []string{"AttributeName=DeliveryPolicy"}, lacks: []string{"AttributeValue"},
		},
		"a bus's dead-letter queue": {
			typ: "Events::EventBus", before: `{"DeadLetterConfig": {"Arn": "queue"}}`, after: `{}`,
			has: []string{`"DeadLetterConfig":{"Arn":""}`},
		},
		"a durable function's retention and key": {
			typ: "Lambda::Function", wait: provider.WaitNone,
			before: `{"DurableConfig": {"ExecutionTimeout": 60, "RetentionPeriodInDays": 3, "KMSKeyArn": "key"}}`,
			after:  `{"DurableConfig": {"ExecutionTimeout": 60}}`,
			has:    []string{`"RetentionPeriodInDays":14`, `"KMSKeyArn":""`},
		},
	})
}

func TestRemovedBusPolicyLeavesTheStatementsOfOthers(t *testing.T) {
	edit := func(policy string, has ...string) exchange {
		return exchange{typ: "Events::EventBus", before: `{"Policy": ` + policy + `}`, after: `{}`, has: has, lacks: []string{`"RemoveAllPermissions":true`}}
	}
	const two = `{"Statement": [{"Sid": "a"}, {"Sid": "b"}]}`
	gone := edit(two, `"StatementId":"b"`)
	gone.responses = responses{"RemovePermission": refusedWith(observed.NoSuchBusStatement)}
	runExchanges(t, map[string]exchange{
		"a list":                    edit(two, `"StatementId":"a"`, `"StatementId":"b"`),
		"JSON text":                 edit(value.JSON(two), `"StatementId":"a"`, `"StatementId":"b"`),
		"one statement":             edit(`{"Statement": {"Sid": "a"}}`, `"StatementId":"a"`),
		"a statement that is gone":  gone,
		"a statement without an ID": edit(`{"Statement": [{"Effect": "Allow"}, {"Sid": "b"}]}`, `"StatementId":"b"`, "without a Sid"),
	})
}
