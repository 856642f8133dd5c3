// Command schemagen writes the resource schemas that internal/cfn/schema embeds.
//
//	go run ./internal/tools/schemagen CFN_LINT SERVICE_SPEC REGISTRY SDK_TYPES OUT
//
// CFN_LINT is the data/schemas folder of the Python package cfn-lint (MIT-0), SERVICE_SPEC the
// db.json.gz of the npm package @aws-cdk/aws-service-spec (Apache-2.0), REGISTRY a directory of
// the schemas that AWS publishes, SDK_TYPES the page docs/reference/resource-types.md, and OUT the
// archive to replace. The script .ci/schemas downloads them and runs this command.
//
// Both cfn-lint and the service specification derive from the schemas that AWS publishes.
// cfn-lint's copies are more complete, so they take precedence for a type that
// both have. They are read from us-east-1, and other regions supply only the types that it lacks.
// The service specification adds newer types and properties, attributes that are documented but not
// in a schema, and the value of Ref where that is not the primary identifier.
//
// Both lag behind the registry, which therefore supplies every time limit. For the types that go
// through Cloud Control, it also supplies the identifier, the create-only, read-only and write-only
// paths, and the replacement strategy; see applyRegistry.
//
// Neither cfn-lint nor the specification says which types Cloud Control can manage; see
// provisionable. The output is reproducible from the sources that NOTICE names and the previous
// archive. The tests of internal/cfn/schema report anything that the update breaks.
package main

import (
	"bytes"
	"fmt"
	"os"

	"github.com/org/cdkd-action/internal/cfn/schemafile"
)

func main() {
	if len(os.Args) != 6 {
		fmt.Fprintln(os.Stderr, "usage: schemagen CFN_LINT SERVICE_SPEC REGISTRY SDK_TYPES OUT")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2], os.Args[3], os.Args[4], os.Args[5]); err != nil {
		fmt.Fprintln(os.Stderr, "schemagen:", err)
		os.Exit(1)
	}
}

func generate(lintFolder, specFile, registryDir, sdkPage, out string) error {
	lint, err := readLint(lintFolder)
	if err != nil {
		return err
	}
	spec, err := readSpec(specFile)
	if err != nil {
		return err
	}
	registry, err := readRegistry(registryDir)
	if err != nil {
		return err
	}
	sdkTypes, err := readSDKTypes(sdkPage)
	if err != nil {
		return err
	}
	previous, err := readPrevious(out)
	if err != nil {
		return err
	}
	types := merge(lint, spec)
	applyRegistry(types, registry, previous, sdkTypes)
	recordAdditions(types, previous)
	var b bytes.Buffer
	if err := schemafile.Write(&b, types); err != nil {
		return err
	}
	if err := os.WriteFile(out, b.Bytes(), 0o644); err != nil {
		return err
	}
	refused := 0
	for _, t := range types {
		if t.NotProvisionable {
			refused++
		}
	}
	fmt.Printf("%d types (%d from cfn-lint, %d known to the service specification), %d not provisionable, %d bytes\n",
		len(types), len(lint), len(spec), refused, b.Len())
	return nil
}
