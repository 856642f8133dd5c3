package awssdk

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// A RecordSetGroup changes several records of one zone in one atomic batch. Its
// physical ID is zone|name, with a generated name.
func recordSetGroup() provider.Resource {
	return provider.Resource{
		Type:      "AWS::Route53::RecordSetGroup",
		Handled:   []string{"Comment", "HostedZoneId", "HostedZoneName", "RecordSets"},
		Exclusive: [][]string{{"HostedZoneId", "HostedZoneName"}},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			id, err := recordGroupID(ctx, r)
			if err == nil {
				err = changeRecordGroup(ctx, r, zoneIn(id), nil, groupRecords(r))
			}
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: id}, nil
		},
		Update: updateRecordGroup,
		Delete: func(ctx context.Context, r *provider.Request) error {
			return changeRecordGroup(ctx, r, zoneIn(r.PhysicalID), groupRecords(r), nil)
		},
		Gone:   zoneGone,
		Known:  knownID("Id"),
		Parent: "HostedZoneId",
		Adopt:  recordGroupID,
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			id, err := recordGroupID(ctx, r)
			if err != nil {
				return "", err
			}
			for _, member := range groupRecords(r) {
				if exists, err := recordExists(ctx, member, zoneIn(id)); !exists {
					return "", err
				}
			}
			return id, nil
		},
		Read: readRecordGroup,
	}
}

func zoneIn(physicalID string) string {
	zone, _, _ := strings.Cut(physicalID, "|")
	return zone
}

// groupRecords returns a RecordSet request for each record of a group.
func groupRecords(r *provider.Request) (members []*provider.Request) {
	for _, v := range r.Properties.List("RecordSets") {
		member := *r
		member.Type = "AWS::Route53::RecordSet"
		member.Properties, _ = v.(*value.Object)
		members = append(members, &member)
	}
	return members
}

// recordGroupID returns a record set group's physical ID. The hosted zone can be named by the group
// or by its records, and all must name the same zone.
func recordGroupID(ctx context.Context, r *provider.Request) (string, error) {
	var zones, seen []string
	for _, holder := range append(groupRecords(r), r) {
		named := cmp.Or(text(holder.Properties, "HostedZoneId"), text(holder.Properties, "HostedZoneName"))
		if named == "" || slices.Contains(seen, named) {
			continue
		}
		zone, err := recordZone(ctx, holder)
		if err != nil {
			return "", err
		}
		zones, seen = append(zones, zone), append(seen, named)
	}
	if len(slices.Compact(zones)) != 1 {
		return "", errors.New("a record set group needs exactly one hosted zone; set HostedZoneId or HostedZoneName on the group only")
	}
	return zones[0] + "|" + generateName(r, 128), nil
}

// sameRecordKey matches the records with r's name, type and set identifier.
func sameRecordKey(r *provider.Request) func(*provider.Request) bool {
	return func(other *provider.Request) bool {
		a, b := r.Properties, other.Properties
		return sameName(text(a, "Name"), text(b, "Name")) && text(a, "Type") == text(b, "Type") && text(a, "SetIdentifier") == text(b, "SetIdentifier")
	}
}

// recordExists reports whether the zone has the record with exactly these values.
func recordExists(ctx context.Context, r *provider.Request, zone string) (bool, error) {
	wanted, err := record.Input(r)
	if err != nil {
		return false, err
	}
	live, err := liveRecord(ctx, r, zone, r.Properties)
	return err == nil && sameRecord(live, wanted), ignoreNotFound(err, nil)
}

func updateRecordGroup(ctx context.Context, r *provider.Request, _ provider.Diff) (provider.Updated, error) {
	zone := zoneIn(r.PhysicalID)
	if id, err := recordGroupID(ctx, r); err != nil {
		return provider.Updated{}, err
	} else if zoneIn(id) != zone {
		return provider.Updated{}, &provider.UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: []string{"RecordSets.HostedZoneId"}}
	}
	before := *r
	before.Properties = r.Previous
	owned, wanted := groupRecords(&before), groupRecords(r)
	// An interrupted run may already have sent the change batch, so check which DNS records exist.
	if r.Unsure || !r.Previous.Has("RecordSets") {
		var err error
		if owned, err = appliedRecords(ctx, zone, owned, wanted); err != nil {
			return provider.Updated{}, err
		}
	}
	return provider.Updated{}, changeRecordGroup(ctx, r, zone, owned, wanted)
}

// appliedRecords returns the DNS records that a record set group owns when it is unknown whether an
// earlier change batch was applied. A record in both previous and wanted is always owned. A record
// in only one list is owned if its live values match the template. With other values, it may belong
// to someone else, and may be why the batch failed.
func appliedRecords(ctx context.Context, zone string, previous, wanted []*provider.Request) (owned []*provider.Request, err error) {
	for _, member := range slices.Concat(previous, wanted) {
		ours := slices.ContainsFunc(previous, sameRecordKey(member)) && slices.ContainsFunc(wanted, sameRecordKey(member))
		if !ours {
			if ours, err = recordExists(ctx, member, zone); err != nil {
				return nil, err
			}
		}
		if ours {
			owned = append(owned, member)
		}
	}
	return owned, nil
}

// changeRecordGroup replaces the group's current records (owned) with the desired records in one
// batch. New records use CREATE instead of UPSERT, so that the batch fails rather than overwrite a
// record that belongs to someone else.
func changeRecordGroup(ctx context.Context, r *provider.Request, zone string, owned, wanted []*provider.Request) error {
	var changes []types.Change
	for _, member := range owned {
		if slices.ContainsFunc(wanted, sameRecordKey(member)) {
			continue
		}
		if live, err := deletableRecord(ctx, member, zone); err == nil {
			changes = append(changes, types.Change{Action: types.ChangeActionDelete, ResourceRecordSet: live})
		} else if !errors.Is(err, provider.ErrNotFound) {
			return err
		}
	}
	for _, member := range wanted {
		rs, err := record.Input(member)
		if err != nil {
			return err
		}
		action := types.ChangeActionCreate
		if slices.ContainsFunc(owned, sameRecordKey(member)) {
			action = types.ChangeActionUpsert
		}
		changes = append(changes, types.Change{Action: action, ResourceRecordSet: rs})
	}
	if changes == nil {
		return nil
	}
	return changeRecords(ctx, r, zone, changes...)
}

func readRecordGroup(ctx context.Context, r *provider.Request) (*value.Object, error) {
	var records []any
	members := groupRecords(r)
	for _, member := range members {
		member.PhysicalID = zoneIn(r.PhysicalID) + "|" + text(member.Properties, "Name") + "|" + text(member.Properties, "Type")
		live, err := readRecord(ctx, member)
		if errors.Is(err, provider.ErrNotFound) {
			continue
		} else if err != nil {
			return nil, err
		}
		if !member.Properties.Has("HostedZoneId") {
			live.Delete("HostedZoneId")
		}
		records = append(records, live)
	}
	if records == nil && members != nil {
		return nil, provider.ErrNotFound
	}
	props := pickKeys(r.Properties, "HostedZoneId", "HostedZoneName")
	props.Set("RecordSets", records)
	return props, nil
}
