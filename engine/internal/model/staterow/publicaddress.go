package staterow

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// An Elastic IP changes an instance's public address without an update of the instance. The instance's row
// keeps its own attributes, and has those that were read after each association beside them. These count
// only while state has that association, so a rollback needs to restore nothing. An update of the instance
// reads its own attributes again, and drops the others.

const (
	elasticIP          = "AWS::EC2::EIP"
	addressesAttribute = "cdkd-action:addresses"
)

// AddressAttributes are the attributes of an instance that an Elastic IP changes.
var AddressAttributes = []string{"PublicIp", "PublicDnsName"}

// An Association says where an Elastic IP is.
type Association struct {
	Address string // its allocation ID, or the IP address
	Target  string // the ID of an instance or a network interface, or ""
}

// AssociationOf returns what an Elastic IP or its association declares. It is zero for other rows, and for nil.
func AssociationOf(row *state.Resource) Association {
	if row == nil {
		return Association{}
	}
	p := row.Properties
	switch row.ResourceType {
	case elasticIP:
		_, allocation, _ := strings.Cut(row.PhysicalID, "|")
		return Association{allocation, p.String("InstanceId")}
	case "AWS::EC2::EIPAssociation":
		return Association{cmp.Or(p.String("AllocationId"), p.String("EIP")), cmp.Or(p.String("InstanceId"), p.String("NetworkInterfaceId"))}
	}
	return Association{}
}

func (a Association) key() string { return a.Address + "|" + a.Target }

// IsWith reports whether row is an instance that the address is associated with.
func (a Association) IsWith(row *state.Resource) bool {
	if a.Target == "" || row.ResourceType != "AWS::EC2::Instance" {
		return false
	}
	return a.Target == row.PhysicalID || slices.ContainsFunc(row.Properties.List("NetworkInterfaces"), func(v any) bool {
		attached, _ := v.(*value.Object)
		index, _ := value.Text(attached.Value("DeviceIndex"))
		return index == "0" && attached.String("NetworkInterfaceId") == a.Target
	})
}

// IP returns the IP address, or "" if rows lack the Elastic IP.
func (a Association) IP(rows map[string]*state.Resource) string {
	for _, row := range rows {
		ip, allocation, _ := strings.Cut(row.PhysicalID, "|")
		if row.ResourceType == elasticIP && (a.Address == ip || a.Address == allocation) {
			return ip
		}
	}
	return ""
}

// Record saves the public address that an instance has while the association holds. read has its attributes.
func (a Association) Record(instance *state.Resource, read *value.Object) {
	address := &value.Object{}
	for _, name := range AddressAttributes {
		address.Set(name, read.String(name))
	}
	all := Merge(value.NewObject(a.key(), address), instance.Attributes.Object(addressesAttribute))
	instance.Attributes = provider.CacheAttribute(instance.Attributes, addressesAttribute, all)
}

// HasAddresses reports whether row, which may be nil, is an instance for which [Association.Record] has saved an address.
func HasAddresses(row *state.Resource) bool {
	return row != nil && row.Attributes.Has(addressesAttribute)
}

// WithAddress returns row, which may be nil, with the public address that the associations in rows give it.
func WithAddress(row *state.Resource, rows map[string]*state.Resource) *state.Resource {
	if !HasAddresses(row) {
		return row
	}
	var address *value.Object
	for _, id := range slices.Sorted(maps.Keys(rows)) {
		a := AssociationOf(rows[id])
		recorded := row.Attributes.Object(addressesAttribute).Object(a.key())
		// An Elastic IP that the instance has outranks one that was moved away from it.
		if recorded != nil && (address == nil || a.IsWith(row)) {
			address = recorded
		}
	}
	row = row.Clone()
	row.Attributes = Merge(address, row.Attributes)
	return row
}
