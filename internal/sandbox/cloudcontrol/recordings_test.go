package cloudcontrol

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/org/cdkd-action/internal/cfn/schema"
)

// A recorded default can violate the type's own schema, as an IP set's empty Description does.
func TestEmulatorAddsDefaultValuesRecordedFromAWS(t *testing.T) {
	recordings, err := ReadRecordings(strings.NewReader(`{"type": "AWS::WAFv2::IPSet", "source": "cloudcontrol",
		"declared": {"Addresses": ["a"]}, "live": {"Addresses": ["a"], "Description": "", "Name": "theirs"}}`))
	if err != nil {
		t.Fatal(err)
	}
	registry, err := NewRegistry(fstest.MapFS{
		"providers/us_east_1.py": {Data: []byte(`"AWS::WAFv2::IPSet": "1"`)},
		"resources/1.json":       {Data: []byte(`{"properties": {"Description": {"$ref": "#/definitions/Text"}}, "definitions": {"Text": {"pattern": "^.+$"}}}`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	typ, _ := schema.Lookup("AWS::WAFv2::IPSet")
	model := map[string]any{"Addresses": []any{"b"}}
	if recordings.complete(typ, model); fmt.Sprint(model) != "map[Addresses:[b] Description:]" {
		t.Errorf("the model with recorded defaults is %v; want Addresses unchanged and an empty Description", model)
	}
	if got := registry.check(typ, model); !strings.HasPrefix(got, "#/Description: ") {
		t.Errorf("got the violations %q", got)
	}
}

func TestTopicDoesNotGetTheSubscriptionsOfARecordedTopic(t *testing.T) {
	typ, _ := schema.Lookup("AWS::SNS::Topic")
	recordings, err := ReadRecordings(strings.NewReader(`{"type": "AWS::SNS::Topic", "source": "cloudcontrol",
		"live": {"DisplayName": "", "Subscription": [{"Endpoint": "queue", "Protocol": "sqs"}]}}`))
	if err != nil {
		t.Fatal(err)
	}
	model := map[string]any{}
	if recordings.complete(typ, model); fmt.Sprint(model) != "map[DisplayName:]" {
		t.Errorf("got %v, want only the default DisplayName", model)
	}
}
