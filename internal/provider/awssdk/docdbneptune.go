package awssdk

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/rds"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// DocumentDB and Neptune use the RDS API and endpoint, where each is a database engine. See
// https://docs.aws.amazon.com/general/latest/gr/docdb.html

// engineClusterInputs holds the bindings that convert a DocumentDB or Neptune cluster's properties
// to RDS API inputs.
type engineClusterInputs struct {
	clusterInputs
	modify *provider.Binding[rds.ModifyDBClusterInput]
	named  provider.Option // maps property names to RDS API names
}

func clusterOfEngine(typ, engine string, named provider.Option) engineClusterInputs {
	named = provider.Options(named, provider.Skip("AssociatedRoles"))
	return engineClusterInputs{
		clusterInputs: clusterInputs{
			create: provider.Bind[rds.CreateDBClusterInput](named, provider.Finish(func(r *provider.Request, in *rds.CreateDBClusterInput) error {
				in.Engine = &engine
				return nil
			})),
			restore: provider.Bind[rds.RestoreDBClusterFromSnapshotInput](named, provider.Finish(func(r *provider.Request, in *rds.RestoreDBClusterFromSnapshotInput) error {
				in.Engine = &engine
				return nil
			})),
			pointInTime: provider.Bind[rds.RestoreDBClusterToPointInTimeInput](named),
		},
		modify: provider.Bind[rds.ModifyDBClusterInput](named, provider.ID("DBClusterIdentifier"),
			defaults(typ), changedSettings, clusterChange),
		named: named,
	}
}

var (
	docDBCluster   = clusterOfEngine("AWS::DocDB::DBCluster", "docdb", provider.Options())
	neptuneCluster = clusterOfEngine("AWS::Neptune::DBCluster", "neptune", provider.Rename{
		"DBPort": "Port", "IamAuthEnabled": "EnableIAMDatabaseAuthentication", "ServerlessScalingConfiguration": "ServerlessV2ScalingConfiguration",
	})
)

func docDBOrNeptuneCluster(typ string, in engineClusterInputs) provider.Resource {
	return provider.Resource{
		Type:       typ,
		Name:       "DBClusterIdentifier",
		Inputs:     in.all(),
		Updates:    []provider.Input{in.modify},
		Satellites: []provider.Satellite{clusterRoles()},
		Tags:       rdsTags("cluster"),
		Create:     createCluster(in.clusterInputs),
		Untaken:    in.untaken(in.modify),
		Update:     updateDBCluster(in.modify),
		Delete: func(ctx context.Context, r *provider.Request) error {
			c := *r
			c.FinalSnapshot = "" // TakeSnapshot has already taken the final snapshot
			return deleteCluster(ctx, &c)
		},
		Gone:         databaseGone,
		Wait:         clusterAvailable,
		DeleteWait:   clusterDeleted,
		Lookup:       provider.OneByOne(databaseHolder("DBClusterIdentifier", "cluster", clusterCreated)),
		LookupProves: true,
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			c, err := describeCluster(ctx, r)
			if err != nil {
				return nil, err
			}
			o := value.NewObject("Id", r.PhysicalID)
			set(o, "ClusterResourceId", c.DbClusterResourceId)
			set(o, "Endpoint", c.Endpoint)
			set(o, "ReadEndpoint", c.ReaderEndpoint)
			if c.Port != nil {
				o.Set("Port", value.Int(*c.Port))
			}
			return o, nil
		},
		Read:      readCluster(in.named, provider.Rename{"IamAuthEnabled": "IAMDatabaseAuthenticationEnabled"}),
		Unprotect: unprotectCluster,
	}
}

// engineInstanceInputs holds the bindings that convert a DocumentDB or Neptune instance's
// properties to RDS API inputs.
type engineInstanceInputs struct {
	create *provider.Binding[rds.CreateDBInstanceInput]
	modify *provider.Binding[rds.ModifyDBInstanceInput]
}

func instanceOfEngine(typ, engine string) engineInstanceInputs {
	return engineInstanceInputs{
		create: provider.Bind[rds.CreateDBInstanceInput](provider.Finish(func(r *provider.Request, in *rds.CreateDBInstanceInput) error {
			in.Engine = &engine
			return nil
		})),
		modify: provider.Bind[rds.ModifyDBInstanceInput](provider.ID("DBInstanceIdentifier"),
			defaults(typ), changedSettings, databaseChange),
	}
}

var docDBInstance, neptuneInstance = instanceOfEngine("AWS::DocDB::DBInstance", "docdb"), instanceOfEngine("AWS::Neptune::DBInstance", "neptune")

// A DocumentDB or Neptune instance has no data or snapshots; those belong to its cluster.
func docDBOrNeptuneInstance(typ string, in engineInstanceInputs) provider.Resource {
	return provider.Resource{
		Type:         typ,
		Name:         "DBInstanceIdentifier",
		Inputs:       []provider.Input{in.create},
		Updates:      []provider.Input{in.modify},
		Tags:         rdsTags("db"),
		Create:       createBy(rdsOnce, (*rds.Client).CreateDBInstance, in.create, func(o *rds.CreateDBInstanceOutput) *string { return o.DBInstance.DBInstanceIdentifier }),
		Update:       updateDatabase(in.modify),
		Delete:       deleteDatabase,
		Gone:         databaseGone,
		Wait:         databaseAvailable,
		DeleteWait:   databaseDeleted,
		Lookup:       provider.OneByOne(databaseHolder("DBInstanceIdentifier", "db", databaseCreated)),
		LookupProves: true,
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			d, err := describeDatabase(ctx, r)
			if err != nil {
				return nil, err
			}
			o := value.NewObject("Id", r.PhysicalID)
			if e := d.Endpoint; e != nil {
				// Store each attribute under two names. CloudFormation calls them Endpoint and
				// Port, and state written by the cdkd CLI calls them Endpoint.Address and
				// Endpoint.Port.
				set(o, "Endpoint", e.Address)
				set(o, "Endpoint.Address", e.Address)
				if e.Port != nil {
					o.Set("Port", value.Int(*e.Port))
					o.Set("Endpoint.Port", value.Int(*e.Port))
				}
			}
			return o, nil
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			d, err := describeDatabase(ctx, r)
			if err != nil {
				return nil, err
			}
			props := databaseProps(r, d, d.TagList, provider.Skip("Endpoint", "Port", "DBSubnetGroupName"), provider.Rename{
				"EnablePerformanceInsights": "PerformanceInsightsEnabled",
			})
			if g := d.DBSubnetGroup; g != nil {
				set(props, "DBSubnetGroupName", g.DBSubnetGroupName)
			}
			for _, g := range d.DBParameterGroups {
				set(props, "DBParameterGroupName", g.DBParameterGroupName)
			}
			return props, nil
		},
	}
}
