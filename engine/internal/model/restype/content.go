package restype

import "github.com/org/cdkd-action/internal/cfn/catalog"

const (
	// SSMParameter holds a value that other stacks can read without an export.
	SSMParameter = "AWS::SSM::Parameter"
	// CDKMetadata exists only in templates and state. Nothing is created in AWS for it.
	CDKMetadata = "AWS::CDK::Metadata"
)

// CapturesContent reports whether a resource is a capture of another resource, as a Lambda version
// is of its function. The capture's properties do not describe the content that it captured.
func CapturesContent(typ string) bool { return catalog.Of(typ).CapturesContent }

// HasReplicas reports whether a resource has replicas in other regions.
func HasReplicas(typ string) bool { return catalog.Of(typ).Replicated }
