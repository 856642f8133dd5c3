package catalog

func init() {
	register(entries{
		"AWS::Athena::WorkGroup": {
			DeletedAfter: []DeleteOrder{after(cdkdDeleteOrders, "AWS::Athena::NamedQuery")},
		},
	})
}
