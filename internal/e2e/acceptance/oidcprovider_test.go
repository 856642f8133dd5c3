package acceptance

import (
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/org/cdkd-action/internal/testutil/tier"
)

// The CDK's handler deletes the provider on Delete, whoever manages it by then (aws/aws-cdk#35878).
func TestAdvisedImportOfAnOIDCProviderKeepsIt(t *testing.T) {
	tier.Require(t, tier.Full)
	c := Start(t)
	synthesize := func(native string) string {
		dir := t.TempDir()
		execute(t, ".", append(synthEnv(t), "CDK_OUTDIR="+dir, "NATIVE="+native), "node", "testdata/oidc-provider.js")
		return dir
	}
	advised := func(output, command string) []string {
		t.Helper()
		found := regexp.MustCompile("cdkd-action (" + command + " [^`\n]+)").FindStringSubmatch(output)
		if found == nil {
			t.Fatalf("want the advice to run %s", command)
		}
		return append(strings.Fields(found[1]), "--yes")
	}
	c.Run(0, "deploy", "--all", "--yes", "--app", synthesize(""))
	native := synthesize("true")
	refusal := c.Run(1, "deploy", "--all", "--yes", "--app", native)
	importing := advised(refusal, "import")

	c.Run(0, advised(c.Run(1, importing...), "state orphan")...)
	c.Run(0, importing...)
	c.Run(0, "deploy", "--all", "--yes", "--app", native)
	c.Run(0, "diff", "--app", native, "--fail")

	providers, err := iam.NewFromConfig(c.Dev.Config()).ListOpenIDConnectProviders(t.Context(), &iam.ListOpenIDConnectProvidersInput{})
	check(t, err)
	if len(providers.OpenIDConnectProviderList) != 1 {
		t.Error("the provider was deleted")
	}
}
