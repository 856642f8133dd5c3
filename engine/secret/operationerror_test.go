package secret

import "testing"

func TestAWSErrorCodeIsNotMistakenForAnAPIKey(t *testing.T) {
	const want = "UpdateApiKey: NotFoundException: ApiKey: " + Hidden
	if got := Discreet("UpdateApiKey: NotFoundException: ApiKey: da2-value"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
