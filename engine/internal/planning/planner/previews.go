package planner

import (
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/plan"
)

// takesOverLogging reports whether a preview would replace API Gateway's logging role for the region.
// Destroying the preview would then delete the role that all other APIs use.
func takesOverLogging(t *app.Target, c *plan.Change) bool {
	return t.InPreview && c.Action == plan.Create && c.Type == "AWS::ApiGateway::Account"
}

// A PreviewLoggingError reports that a preview would create an AWS::ApiGateway::Account.
type PreviewLoggingError struct{ LogicalID string }

func (e *PreviewLoggingError) Error() string {
	return "cannot create " + e.LogicalID + ": " + e.reason()
}

func (e *PreviewLoggingError) reason() string {
	return "a preview must not replace the logging role of all REST APIs in the region"
}

// Remedy returns the advice for the user.
func (e *PreviewLoggingError) Remedy() string {
	return "if the context value preview is set, give each REST API cloudWatchRole: false, and create no CfnAccount"
}
