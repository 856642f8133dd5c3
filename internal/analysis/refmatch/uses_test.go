package refmatch

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/attribute"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/stackname"
)

// instanceOf returns a resource whose ID, each part of that, and each attribute has a value of its own.
func instanceOf(typ *schema.Type, name, instance string) *state.Resource {
	var parts []string
	for i := range max(1, len(typ.PrimaryIdentifier)) {
		parts = append(parts, fmt.Sprintf("%s-id-%d", instance, i))
	}
	r := row(name, strings.Join(parts, "|"))
	for i, attribute := range typ.Attributes {
		r.Attributes.Set(attribute, fmt.Sprintf("%s-%d.example.com", instance, i))
	}
	return r
}

// Without a recorded dependency, as between nested stacks, only the value shows the reference.
func TestRefAndAttributesOfEveryTypeIdentifyOnlyTheirResource(t *testing.T) {
	setting := regexp.MustCompile(`(Version|Status|State|Type)$`)
	ignored := map[string]bool{}
	for name, entry := range catalog.All() {
		typ, known := schema.Lookup(name)
		if !known || entry.Slot.Defined() { // a slot, such as a bucket's policy, has no identity of its own
			continue
		}
		used, other := instanceOf(typ, name, "used"), instanceOf(typ, name, "other")
		values := map[string]string{"Ref": attribute.Row{Type: name, PhysicalID: used.PhysicalID, Attributes: used.Attributes}.Ref()}
		for _, attribute := range typ.Attributes {
			values[attribute] = used.Attributes.String(attribute)
		}
		for attribute, text := range values {
			for _, form := range []string{text, "https://" + text + "/path"} {
				user := NewUser(holding(form))
				if !user.MayUse("Used", used) && !setting.MatchString(attribute) {
					ignored[attribute[strings.LastIndex(attribute, ".")+1:]] = true
				}
				if user.MayUse("Other", other) {
					t.Errorf("%s: %s matches another resource", name, attribute)
				}
			}
		}
	}
	want := strings.Fields(`AvailabilityZone AvailabilityZoneId AvailabilityZoneName AvailabilityZones CAIdentifier CanonicalHostedZoneID
		CustomerEncryptionKeyArn DefaultIamRoleArn EncryptionConfigKeyArn EncryptionKey ExecutionRoleArn HostedZoneId
		KmsKeyArn KmsKeyId KmsKeyIdentifier LoadBalancerArns PreferredAvailabilityZone SecondaryAvailabilityZone SnsTopicArn
		SubnetId SubnetIds VpcId VpcSubnetIds`)
	if diff := cmp.Diff(want, slices.Sorted(maps.Keys(ignored))); diff != "" {
		t.Errorf("attributes that identify no resource (-want +got):\n%s", diff)
	}
}

func TestValueThatManyResourcesShareNeedsADependency(t *testing.T) {
	for _, shared := range []string{"5432", "true", "available", "ACTIVE", "us-east-1", "us-east-1a", "123456789012", "16.3", "v1", "declared-key"} {
		used := row("AWS::RDS::DBInstance", "orders", "Setting", shared)
		used.Properties = value.NewObject("Key", "declared-key")
		if NewUser(holding(shared), "Other").MayUse("Used", used) || !NewUser(holding(shared), "Used").MayUse("Used", used) {
			t.Errorf("%s: want a match only with a dependency", shared)
		}
	}
}

func TestDependencyOnlyPermitsAShortNameToMatch(t *testing.T) {
	for text, want := range map[string]bool{"s3://data/in": true, "metadata in s3://data": true, "s3://data-2/in": false, "data.json": false, "none": false} {
		if CertainlyUses(text, []any{"data"}, false) || CertainlyUses(text, []any{"", "data"}, true) != want {
			t.Errorf("%q: want no match without a dependency, and %t with one", text, want)
		}
	}
}

func TestOutputOfANestedStackMatchesWithinAParametersARN(t *testing.T) {
	stack := row(stackname.NestedType, "Shop~Settings", "Outputs.Name", "/shop/config")
	if !NewUser(holding("arn:aws:ssm:us-east-1:123456789012:parameter/shop/config")).MayUse("Settings", stack) {
		t.Error("the ARN does not match")
	}
}
