package catalog

// A DeleteOrder says that the resources of some types must be deleted first.
type DeleteOrder struct {
	Types []string
	// Citation says where the order is on record, such as "cdkd issue 9128". It is "" if the order is only inferred.
	Citation string
	// ExceptFargate leaves out the ECS services that use only Fargate.
	ExceptFargate bool
}

// cdkdDeleteOrders cites src/analyzer/implicit-delete-deps.ts of go-to-k/cdkd.
const cdkdDeleteOrders = "cdkd, table of implicit delete dependencies"

// afterDraining is for whatever the agent on an instance needs to reach ECS. A deleted service stays
// DRAINING until that agent reports that its tasks have stopped.
var afterDraining = []DeleteOrder{{Types: []string{"AWS::ECS::Service"}, Citation: "cdkd issue 9128", ExceptFargate: true}}

func after(citation string, types ...string) DeleteOrder {
	return DeleteOrder{Types: types, Citation: citation}
}
