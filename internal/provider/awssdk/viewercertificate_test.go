package awssdk

import (
	"regexp"
	"testing"
)

func TestDistributionUpdateHasAMinimumProtocolVersion(t *testing.T) {
	certified := func(members string) string { return distributionWith(`"ViewerCertificate": {`+members+`},`, "") }
	live := func(members, version string) string {
		return "<ViewerCertificate>" + members + "<MinimumProtocolVersion>" + version + "</MinimumProtocolVersion></ViewerCertificate>"
	}
	const (
		custom     = `"AcmCertificateArn": "a", "SslSupportMethod": "sni-only"`
		sentCustom = "<ACMCertificateArn>a</ACMCertificateArn>"
		sentSNI    = "<SSLSupportMethod>sni-only</SSLSupportMethod>"
		sentOwn    = "<CloudFrontDefaultCertificate>true</CloudFrontDefaultCertificate>"
	)
	plain, edited := distributionWith("", ""), distributionWith(`"DefaultRootObject": "index.html",`, "")
	declared := certified(custom + `, "MinimumProtocolVersion": "TLSv1.2_2019"`)
	byDefault := live(sentOwn, "TLSv1")
	customAt := func(version string) string {
		return "<ViewerCertificate>" + sentCustom + "<MinimumProtocolVersion>" + version + "</MinimumProtocolVersion>" + sentSNI + "</ViewerCertificate>"
	}
	block := regexp.MustCompile("<ViewerCertificate>.*</ViewerCertificate>")
	for name, c := range map[string]struct{ before, after, live, want string }{
		"an edit with the default certificate": {plain, edited, byDefault, byDefault},
		"the default certificate is declared":  {plain, certified(`"CloudFrontDefaultCertificate": true`), byDefault, byDefault},
		"the domain is removed or rolled back": {declared, plain, customAt("TLSv1.2_2019"), byDefault},
		"a declared version is sent as it is":  {plain, declared, byDefault, customAt("TLSv1.2_2019")},
		"a custom certificate keeps its version": {
			certified(custom), distributionWith(`"Comment": "c", "ViewerCertificate": {`+custom+`},`, ""), customAt("TLSv1.2_2018"), customAt("TLSv1.2_2018"),
		},
		"a renewed certificate keeps the version": {
			certified(`"AcmCertificateArn": "b"`), certified(custom), live("<ACMCertificateArn>b</ACMCertificateArn>", "TLSv1.2_2018"), customAt("TLSv1.2_2018"),
		},
		"a first certificate does not inherit TLSv1": {plain, certified(custom), byDefault, customAt("TLSv1.2_2021")},
		"a multi-tenant distribution gets no block": {
			distributionWith(`"ConnectionMode": "tenant-only",`, ""), distributionWith(`"Comment": "c", "ConnectionMode": "tenant-only",`, ""), byDefault, "",
		},
	} {
		if got := block.FindString(distributionRequests(t, c.before, c.after, c.live)); got != c.want {
			t.Errorf("%s: sent %q, want %q", name, got, c.want)
		}
	}
}
