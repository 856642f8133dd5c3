package drifts

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// A REST API's stage serves a deployment, which is a capture of the API's definition. Drift compares the
// definition and the deployment's ID, so it cannot tell whether the capture has a manual change.

const (
	restAPI   = "AWS::ApiGateway::RestApi"
	restStage = "AWS::ApiGateway::Stage"

	// A deployment made by hand would be drift of the stage, whose revert restores the old capture.
	redeployAdvice = "deploy the API again from the app, not by hand: for example, pass a new value to its latestDeployment.addToLogicalId"
)

// stageRisks says what callers may still be served after a revert. together has all that the same
// command reverts.
func stageRisks(r resolution, together []resolution) []string {
	if r.switchesDeployment() {
		return []string{"the earlier deployment contains any manual change that was made before it. To remove such a change, revert it and " + redeployAdvice}
	}
	if !slices.ContainsFunc(r.selected, r.inAPIDefinition) {
		return nil
	}
	var unchanged []string
	restored := false
	for id, row := range r.host.rows {
		if row.ResourceType != restStage || restAPIOf(row) != restAPIOf(r.host.row) {
			continue
		}
		restores := func(other resolution) bool { return other.result.LogicalID == id && other.switchesDeployment() }
		if slices.ContainsFunc(together, restores) {
			restored = true
		} else {
			unchanged = append(unchanged, row.Properties.String("StageName"))
		}
	}
	slices.Sort(unchanged)
	subject := "its stage" // which is in another stack, or was created by a deployment
	switch {
	case unchanged != nil:
		subject = "stage " + strings.Join(unchanged, " or ")
	case restored:
		return nil // the stages have their own risk
	}
	return []string{"if the API was deployed since the change, " + subject + " still serves the change. After the revert, " + redeployAdvice}
}

// switchesDeployment reports whether the selected drift includes the deployment of a REST API's stage.
func (r resolution) switchesDeployment() bool {
	return r.host.row.ResourceType == restStage && slices.Contains(r.properties(), "DeploymentId")
}

func (i *inspection) inAPIDefinition(d drift.Difference) bool {
	return catalog.NeedsAPIDeployment(i.host.row.ResourceType, d.Path.Property())
}

// hasSecurityDrift reports whether a security setting in a REST API's definition has drifted.
func (c *comparison) hasSecurityDrift(apiID string) bool {
	for _, i := range c.inspected {
		if i == nil || i.Differences == nil || restAPIOf(i.host.row) != apiID {
			continue
		}
		if slices.ContainsFunc(i.Differences, func(d drift.Difference) bool { return d.Security && i.inAPIDefinition(d) }) {
			return true
		}
	}
	return false
}

// restAPIOf returns the ID of the REST API that a resource is, or belongs to.
func restAPIOf(row *state.Resource) string {
	if row.ResourceType == restAPI {
		return row.PhysicalID
	}
	return row.Properties.String("RestApiId")
}
