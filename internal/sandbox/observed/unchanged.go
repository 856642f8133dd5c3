package observed

const noModifications = "No modifications were requested"

// These answer an update that asks for the values which the resource already has.
var (
	SameThroughput = row(Refusal{
		Service: "EFS", Operation: "UpdateFileSystem", Status: 400, Code: "BadRequest",
		Message: "The requested throughput mode or provisioned throughput value are the same as the current mode and value",
		Source:  "cdkd issue 9586",
	})
	SameCacheSubnets = row(Refusal{
		Service: "ElastiCache", Operation: "ModifyCacheSubnetGroup", Status: 400, Code: "InvalidParameterValue",
		Message: noModifications, Source: "cdkd issue 10001",
	})
	SameCacheCluster = row(Refusal{
		Service: "ElastiCache", Operation: "ModifyCacheCluster", Status: 400, Code: "InvalidParameterCombination",
		Message: noModifications, Source: "Terraform issue 44746, for ModifyServerlessCache",
	})
	SameDBInstance = row(Refusal{
		Service: "RDS", Operation: "ModifyDBInstance", Status: 400, Code: "InvalidParameterCombination",
		Message: noModifications, Source: "Ansible's RDS modules",
	})
	SameDBCluster = row(Refusal{
		Service: "RDS", Operation: "ModifyDBCluster", Status: 400, Code: "InvalidParameterCombination",
		Message: noModifications, Source: "Ansible's RDS modules",
	})
)
