package restype

// Types that take part in serving an app's requests.
const (
	Distribution     = "AWS::CloudFront::Distribution"
	ECSService       = "AWS::ECS::Service"
	LambdaFunction   = "AWS::Lambda::Function"
	LambdaPermission = "AWS::Lambda::Permission"
	LaunchTemplate   = "AWS::EC2::LaunchTemplate"
	Role             = "AWS::IAM::Role"
	Secret           = "AWS::SecretsManager::Secret"
	TargetGroup      = "AWS::ElasticLoadBalancingV2::TargetGroup"

	autoScalingGroup    = "AWS::AutoScaling::AutoScalingGroup"
	launchConfiguration = "AWS::AutoScaling::LaunchConfiguration"
)

// IsRolePolicy reports whether a type is an IAM policy that can be attached to a role.
func IsRolePolicy(typ string) bool {
	return typ == "AWS::IAM::Policy" || typ == "AWS::IAM::RolePolicy" || typ == "AWS::IAM::ManagedPolicy"
}

// RegistersTargets reports whether a type's tasks or instances must pass a target group's health check.
func RegistersTargets(typ string) bool { return typ == ECSService || typ == autoScalingGroup }

// RunsFrom returns the types that define the code or the role with which a type runs.
func RunsFrom(typ string) []string {
	switch typ {
	case ECSService:
		return []string{"AWS::ECS::TaskDefinition"}
	case "AWS::Lambda::Alias":
		return []string{FunctionHandler}
	case autoScalingGroup:
		return []string{launchConfiguration, LaunchTemplate}
	case launchConfiguration, LaunchTemplate:
		return []string{"AWS::IAM::InstanceProfile"}
	}
	return nil
}
