package awssdk

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

func TestWriteToABusyDatabaseIsRepeated(t *testing.T) {
	const (
		cluster  = "<DBClusters><DBCluster><DBClusterIdentifier>res</DBClusterIdentifier><Status>available</Status></DBCluster></DBClusters>"
		instance = "<DBInstances><DBInstance><DBInstanceIdentifier>res</DBInstanceIdentifier><DBInstanceStatus>available</DBInstanceStatus></DBInstance></DBInstances>"
	)
	backingUp := strings.Replace(instance, "available", "backing-up", 1)
	for name, c := range map[string]struct {
		typ, old, new string // without properties, the protection is removed
		refusal       observed.Refusal
		refusals      int
		reads         []string // of the instance
		sends         int
	}{
		"a second replica":             {typ: "RDS::DBInstance", new: `{"SourceDBInstanceIdentifier": "source"}`, refusal: observed.ReplicaSourceBusy, refusals: 40, sends: 41},
		"a cluster's update":           {typ: "RDS::DBCluster", old: `{}`, new: `{"Port": 2}`, refusal: observed.DBClusterNotModified, refusals: 5, sends: 6},
		"a DocumentDB update":          {typ: "DocDB::DBCluster", old: `{}`, new: `{"Port": 2}`, refusal: observed.DBClusterNotModified, refusals: 5, sends: 6},
		"a cluster's protection":       {typ: "RDS::DBCluster", refusal: observed.DBClusterBackingUp, refusals: 40, sends: 41},
		"a Neptune protection":         {typ: "Neptune::DBCluster", refusal: observed.DBClusterBackingUp, refusals: 40, sends: 41},
		"an instance's protection":     {typ: "RDS::DBInstance", refusal: observed.DBInstanceNotModifiable, refusals: 1, reads: []string{backingUp, backingUp}, sends: 2},
		"a stopped cluster is refused": {typ: "RDS::DBCluster", old: `{}`, new: `{"Port": 2}`, refusal: observed.DBClusterStopped, refusals: 40, sends: 2},
	} {
		t.Run(name, func(t *testing.T) {
			script := responses{
				c.refusal.Operation:  failing(c.refusals, c.refusal.Code+": "+c.refusal.Message, "<DBInstance><DBInstanceIdentifier>res</DBInstanceIdentifier></DBInstance>"),
				"DescribeDBClusters": {cluster}, "DescribeDBInstances": append(c.reads, instance),
			}
			withFakeAWS(t, script, func(f *fakeAWS) {
				var err error
				if c.new == "" {
					r := &provider.Request{Session: f.session, Stack: stack, LogicalID: "Res", Type: "AWS::" + c.typ, PhysicalID: "res", Properties: object(f.t, `{"DeletionProtection": true}`)}
					err = provider.Drive(resourceDefinition(f.t, r.Type), nil).Unprotect(f.t.Context(), r)
				} else {
					err = f.apply("AWS::"+c.typ, "res", c.old, c.new)
				}
				sends := strings.Count(strings.Join(f.operations(), " "), c.refusal.Operation)
				if sends != c.sends || (err == nil) != (c.sends > c.refusals) {
					f.t.Errorf("sent %d times, want %d: %v", sends, c.sends, err)
				}
			})
		})
	}
}

func TestReplicaDoesNotWaitForASourceThatStaysUnavailable(t *testing.T) {
	const replica = `{"SourceDBInstanceIdentifier": "source"}`
	refusal := scriptedRefusal(observed.ReplicaSourceBusy)
	read := func(status string) string { return `{"DBInstances": [{"DBInstanceStatus": "` + status + `"}]}` }
	lasting := func(status string) responses { return responses{"DescribeDBInstances": {read(status)}} }
	passing := func(firstRead string) responses {
		return responses{
			"CreateDBInstanceReadReplica": {refusal, `{"DBInstance": {"DBInstanceIdentifier": "res"}}`},
			"DescribeDBInstances":         {firstRead, read("available")},
		}
	}
	unsent := []string{"CreateDBInstanceReadReplica"}
	runExchanges(t, map[string]exchange{
		"stopped":    {typ: "RDS::DBInstance", after: replica, responses: lasting("stopped"), lacks: unsent, err: "source is stopped"},
		"failed":     {typ: "RDS::DBInstance", after: replica, responses: lasting("failed"), lacks: unsent, err: "source is failed"},
		"backing up": {typ: "RDS::DBInstance", after: replica, responses: passing(read("backing-up"))},
		"unreadable": {typ: "RDS::DBInstance", after: replica, responses: passing("!AccessDenied: no")},
	})
}
