package catalog

// A DeleteOrder says that the resources of some types must be deleted first.
type DeleteOrder struct {
	Types []string
	// Citation says where the order is on record, such as "cdkd issue 9128". It is "" if the order is only inferred.
	Citation string
}

// cdkdDeleteOrders cites src/analyzer/implicit-delete-deps.ts of go-to-k/cdkd.
const cdkdDeleteOrders = "cdkd, table of implicit delete dependencies"

func after(citation string, types ...string) DeleteOrder {
	return DeleteOrder{Types: types, Citation: citation}
}
