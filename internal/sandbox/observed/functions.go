package observed

// FunctionNotActive refuses a function that is still Pending as a load balancer's target. The source has
// neither the status nor the code.
var FunctionNotActive = row(Refusal{
	Service: "Elastic Load Balancing v2", Operation: "RegisterTargets", Status: 400, Code: unknownCode,
	Message: "Lambda function {} is not in Active state",
	Source:  "cdkd issue 5002",
})

// MountNeedsVPC refuses an update that takes a function out of its VPC, but leaves its file system.
var MountNeedsVPC = row(Refusal{
	Service: "Lambda", Operation: "UpdateFunctionConfiguration", Status: 400, Code: "InvalidParameterValueException",
	Message: "Function must be configured to execute in a VPC to reference access point {}",
	Source:  "cdkd issue 9193; the message is from aws-cloudformation/cfn-lint pull request 4408",
})

// DualStackNeedsVPC refuses an update that takes a function out of its VPC, but leaves IPv6 allowed.
var DualStackNeedsVPC = row(Refusal{
	Service: "Lambda", Operation: "UpdateFunctionConfiguration", Status: 400, Code: "InvalidParameterValueException",
	Message: "Ipv6AllowedForDualStack cannot be true without subnet or security groups. Please remove Ipv6AllowedForDualStack value from your request and try again.",
	Source:  "aws-cloudformation/cloudformation-coverage-roadmap issue 2061", Date: "2024-06-10",
})
