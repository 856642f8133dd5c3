package secret_test

import (
	"testing"

	"github.com/org/cdkd-action/engine/secret"
)

// A stack name that appears to contain a secret is rejected, so ordinary names must not be mistaken
// for secrets.
func TestSecretsInNamesAreFoundWithoutFalsePositives(t *testing.T) {
	known := &secret.Set{}
	known.AddNoEcho("84729163507")
	known.AddNoEcho("production")   // an ordinary word does not match
	known.AddNoEcho("2026")         // a year does not match
	known.AddNoEcho("Corr3ctHorse") // matches in any letter case
	known.AddDerived("correcthorsebatterystaple")
	for name, want := range map[string]string{
		"Named-AKIAIOSFODNN7EXAMPLE":                     "Named-***",
		"Shop-glpat-aB3dE5fG7hI9kL1mN3pQ":                "Shop-***",
		"Bot-sk-proj-aB3dE5fG7hI9kL1mN3pQ5rS7":           "Bot-***",
		"Key-wJa4rXU9nFEMIK7MD3NGbP2xRfiCYz8aQk5EYvL0Tp": "Key-wJa4rXU9nFEMIK7MD3NGbP2xRfiCYz8aQk5EYvL0Tp", // 42 characters, too long for a key
		"Key-wJa4rXU9nFEMIK7MD3NGbP2xRfiCYz8aQk5EYvL0":   "Key-***",
		"Shop-84729163507":                               "Shop-***",
		"shop-corr3cthorse-eu":                           "shop-***-eu",
		"Shop-CorrectHorseBatteryStaple":                 "Shop-***",
		"Shop-Q29ycjNjdEhvcnNl":                          "Shop-***", // Corr3ctHorse in base64

		"Shop": "", "Shop-production-2026": "", "shop-sk-bratislava-production-eu-central-1": "", "sk-BratislavaProductionServiceApi": "",
		"DevStageShopServiceApiGatewayStackV2Prod": "", "Preview2024ShopServiceApiGatewayStackV2X": "",
		"ShopStorage8C3F0A1B2D4E5F60718293A4B5C6D7E8": "", "Preview-1234-Web": "", "GetPutAllJobsRunAppApiWebSvcDevTstQasPrd": "",
	} {
		if want == "" {
			want = name
		}
		got, found := known.InName(name)
		if got != want || found != (want != name) {
			t.Errorf("%s is %s, %t; want %s", name, got, found, want)
		}
	}
	if got, found := (*secret.Set)(nil).InName("Named-AKIAIOSFODNN7EXAMPLE"); got != "Named-***" || !found {
		t.Errorf("nil Set: got %s, %t; want the access key masked", got, found)
	}
}
