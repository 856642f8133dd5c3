package observed

// A handler that Cloud Control calls gets no logical ID, and so makes up a random name for an unnamed resource.
var (
	// HandlerNameBeginsWithDigit fails about one in four such creates in DocumentDB, DAX and DMS.
	HandlerNameBeginsWithDigit = row(Refusal{
		Handler: "AWS::DMS::Endpoint", Operation: "CreateResource", Code: unknownCode, Message: "Identifiers must begin with a letter", Source: "cdkd issue 8086",
	})
	// HandlerNameInvalid fails every such create of a VPC Lattice service or target group, or of an ECS daemon.
	HandlerNameInvalid = row(Refusal{
		Handler: "AWS::VpcLattice::Service", Operation: "CreateResource", Code: unknownCode, Source: "cdkd issues 8063 and 9115",
	})
)
