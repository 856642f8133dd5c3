package observed

// ResolverDeletedWithItsField follows the upload of a schema that lacks the resolver's field. A later schema
// that has the field again does not restore the resolver.
var ResolverDeletedWithItsField = row(Refusal{
	Service: "AppSync", Operation: "GetResolver", Status: 404, Code: "NotFoundException", Source: "cdkd issue 9068",
})
