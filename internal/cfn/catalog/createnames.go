package catalog

// A CreateName is the rule for a name that only a Cloud Control create sends, because the type's handler can
// make up an invalid one. Unlike a [Name], it identifies no resource, and no update or template has it.
type CreateName struct {
	Property string
	Max      int
	Reserved string // a prefix that AWS refuses
}

// CreateNameOf returns the rule of a type, if it has one.
func CreateNameOf(typ string) (rule CreateName, ok bool) {
	rule, ok = createNames[typ]
	return rule, ok
}

// See cdkd issues 8063, 8086 and 9115.
var createNames = map[string]CreateName{
	"AWS::DAX::Cluster":                   {Property: "ClusterName", Max: 20},
	"AWS::DAX::ParameterGroup":            {Property: "ParameterGroupName", Max: 255},
	"AWS::DAX::SubnetGroup":               {Property: "SubnetGroupName", Max: 255},
	"AWS::DMS::Certificate":               {Property: "CertificateIdentifier", Max: 255},
	"AWS::DMS::DataMigration":             {Property: "DataMigrationName", Max: 255},
	"AWS::DMS::Endpoint":                  {Property: "EndpointIdentifier", Max: 255},
	"AWS::DMS::EventSubscription":         {Property: "SubscriptionName", Max: 255},
	"AWS::DMS::ReplicationInstance":       {Property: "ReplicationInstanceIdentifier", Max: 63},
	"AWS::DMS::ReplicationSubnetGroup":    {Property: "ReplicationSubnetGroupIdentifier", Max: 255},
	"AWS::DMS::ReplicationTask":           {Property: "ReplicationTaskIdentifier", Max: 255},
	"AWS::DocDB::DBClusterParameterGroup": {Property: "Name", Max: 255},
	"AWS::DocDB::EventSubscription":       {Property: "SubscriptionName", Max: 255},
	"AWS::ECS::Daemon":                    {Property: "DaemonName", Max: 255},
	"AWS::VpcLattice::Service":            {Property: "Name", Max: 40, Reserved: "svc-"},
	"AWS::VpcLattice::TargetGroup":        {Property: "Name", Max: 128, Reserved: "tg-"},
}
