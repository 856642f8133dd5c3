package state

import (
	"encoding/base64"
	"errors"
	"strings"
	"testing"
)

func TestOnlyValidAssetStorageSettingsAreAccepted(t *testing.T) {
	const region = "eu-west-1"
	for _, c := range []struct {
		rule, body string
		newer, bad bool
	}{
		{rule: "is read", body: `{"assetBucket": "b", "containerRepo": "r", "assetSupportVersion": 1}`},
		{rule: "of a newer release is refused", body: `{"assetBucket": "b", "containerRepo": "r", "assetSupportVersion": 2}`, newer: true},
		{rule: "without a name is refused", body: `{"assetBucket": "b", "assetSupportVersion": 1}`, bad: true},
		{rule: "without a version is refused", body: `{"assetBucket": "b", "containerRepo": "r"}`, bad: true},
		{rule: "that is not JSON is refused", body: `{`, bad: true},
	} {
		s3 := newCloud(t)
		s3.PutObject(bucket, "cdkd-bootstrap/"+region+".json", []byte(c.body))
		a, err := open(t, s3.overHTTP(t)).AssetStorage(t.Context(), "EU-West-1")
		if newer := errors.As(err, new(*VersionError)); newer != c.newer {
			t.Errorf("%s: wrong VersionError result: %v", c.rule, err)
		}
		if bad := errors.As(err, new(*MalformedError)); bad != c.bad {
			t.Errorf("%s: wrong MalformedError result: %v", c.rule, err)
		}
		if !c.newer && !c.bad && (a == nil || *a != AssetStorage{region, "b", "r"}) {
			t.Errorf("%s: got %+v, %v; want bucket b and repository r", c.rule, a, err)
		}
	}
}

// An asset that is referenced only in EC2 user data counts as in use.
func TestAssetReferencedOnlyInUserDataIsInUse(t *testing.T) {
	for _, script := range []string{"aws s3 cp s3://assets/boot.sh", " aws s3 cp s3://assets/boot.sh", "  aws s3 cp s3://assets/boot.sh"} {
		body := `{"UserData": "` + base64.StdEncoding.EncodeToString([]byte(script)) + `"}`
		if got := string(withDecoded([]byte(body))); !strings.Contains(got, script) || !strings.Contains(got, body) {
			t.Errorf("got %q; want the body and the decoded script", got)
		}
	}
}
