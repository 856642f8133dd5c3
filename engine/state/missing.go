package state

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/stackname"
)

// A MissingError reports that a deployed stack has no state file, and that nothing shows
// that it was destroyed, orphaned or exported.
type MissingError struct {
	Ref
	Bucket, Prefix string
	VersionID      string // the S3 version ID of the last state file; "" if there is none or it cannot be listed
	// LedgerRemains rules out an interrupted destroy, which deletes the create-token ledger before the state file.
	LedgerRemains bool
}

func (e *MissingError) Error() string {
	return fmt.Sprintf("stack %s in %s was deployed, but its state file is missing", e.Stack, e.Region)
}

// Remedy explains both how to restore the state and how to continue without it. The removal may
// have been deliberate, because old versions of the cdkd CLI orphan a stack without a trace.
func (e *MissingError) Remedy() string {
	key := (&Stack{prefix: e.Prefix, Name: e.Stack, Region: e.Region}).RecordKey()
	restore := "restore s3://" + e.Bucket + "/" + key + " from an earlier version or a backup"
	if e.VersionID != "" {
		restore = "restore it: `aws s3api copy-object" + advice.Words("--bucket", e.Bucket, "--key", key, "--copy-source", e.Bucket+"/"+key+"?versionId="+e.VersionID) + "`"
	}
	orphan := advice.Command("state orphan", e.Stack, "--stack-region", e.Region, "--state-bucket", e.Bucket)
	if e.Prefix != DefaultPrefix {
		orphan += advice.Words("--state-prefix", e.Prefix)
	}
	return restore + ". Or run `" + orphan + "`, and then import or delete the stack's resources, because a deploy would reuse their names"
}

// Missing returns a *MissingError if the stack was deployed but its state file is gone, and nil
// otherwise. Call it for a nested stack only if the parent's state lists that stack. It sends no
// request for a new stack or one that has state.
//
// State that was removed on purpose is not reported. This program deletes deployed.json together
// with the state, and leaves a retained.json that is not in use. Older releases and the cdkd CLI leave
// deployed.json, but they add a destroy to the run history, delete the history, or write retained.json.
func (k *Stack) Missing(ctx context.Context, p Presence, d Deployments) (*MissingError, error) {
	nested := k.Top() != k.Name
	recorded := slices.ContainsFunc(d.Entries, func(e Deployment) bool { return e.Outcome == DeploymentSucceeded || e.Outcome == DeploymentPartial })
	noHistory := !nested && len(p.Histories) == 0
	if p.Record || p.Handover || noHistory {
		return nil, nil
	}
	showsRemoval := false
	if p.Retained {
		inUse, err := k.isRetainedInUse(ctx)
		if err != nil {
			return nil, err
		}
		showsRemoval = !inUse
	}
	if showsRemoval && !recorded {
		return nil, nil
	}
	var last RunSummary
	if !nested {
		runs, err := k.RunIndex(ctx)
		if err != nil {
			return nil, err
		}
		last = runs.lastDeployOrDestroy()
		if last.Command == "destroy" || (!recorded && !strings.HasPrefix(last.Engine, "cdkd-action/")) {
			return nil, nil
		}
	}
	version, deleted := k.lastVersion(ctx)
	if nested && version == "" { // the nested stack never had state: its first deploy was interrupted
		return nil, nil
	}
	if deleted.IsZero() {
		deleted, _ = time.Parse(time.RFC3339, last.FinishedAt)
	}
	if showsRemoval {
		key := k.key(retainedName)
		out, err := k.store.client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &k.store.bucket, Key: &key})
		if err != nil {
			return nil, k.store.failed("read", key, "s3:GetObject", Absent, err)
		}
		if !aws.ToTime(out.LastModified).Before(deleted.Truncate(time.Second)) {
			return nil, nil
		}
	}
	// Try to read the state file anyway. p comes from an S3 listing, which can miss a state file
	// that was written later, or that is at the old-format key without a region.
	if _, etag, err := k.Read(ctx); etag != Absent || err != nil {
		return nil, err
	}
	return &MissingError{Ref{k.Name, k.Region}, k.store.bucket, k.prefix, version, p.Ledger}, nil
}

// lastDeployOrDestroy returns the latest successful deploy or destroy, or the zero value if there
// is none.
func (x *RunIndex) lastDeployOrDestroy() RunSummary {
	for _, r := range x.index.Runs {
		if r.Result == Succeeded && r.Command != "rollback" {
			return r
		}
	}
	return RunSummary{}
}

// lastVersion returns the newest version of a deleted state file and the time of the deletion. Both
// are zero if the bucket keeps no versions or the caller may not list them.
func (k *Stack) lastVersion(ctx context.Context) (id string, deleted time.Time) {
	key := k.RecordKey()
	out, err := k.store.client.ListObjectVersions(ctx, &s3.ListObjectVersionsInput{Bucket: &k.store.bucket, Prefix: &key})
	if err != nil {
		return "", deleted
	}
	if len(out.Versions) > 0 && aws.ToString(out.Versions[0].Key) == key {
		id = aws.ToString(out.Versions[0].VersionId)
	}
	if len(out.DeleteMarkers) > 0 && aws.ToString(out.DeleteMarkers[0].Key) == key {
		deleted = aws.ToTime(out.DeleteMarkers[0].LastModified)
	}
	return id, deleted
}

var stackObject = regexp.MustCompile(`^(.*)/([^/]+)/([^/]+)/(state\.json|deployed\.json|retained\.json|deployments/index\.json)$`)

// Stateless returns the stacks that have no state file and should be checked with [Stack.Missing],
// under this prefix or in the whole bucket. It reads every state file, to find nested stacks that
// have none.
func (s *Store) Stateless(ctx context.Context, wholeBucket bool) ([]*Stack, error) {
	type folder struct{ prefix, stack, region string }
	var folders []folder
	objects, root := map[folder][]string{}, s.prefix+"/"
	if wholeBucket {
		root = ""
	}
	emptyList, err := (&Retained{}).marshal()
	if err != nil {
		return nil, err
	}
	longList := map[folder]bool{} // a shorter list cannot be in use, and is not read
	err = s.listObjects(ctx, root, "", func(key string, size int64, _ ETag) bool {
		if m := stackObject.FindStringSubmatch(key); m != nil && (wholeBucket || m[1] == s.prefix) {
			f := folder{m[1], m[2], m[3]}
			if objects[f] == nil {
				folders = append(folders, f)
			}
			objects[f] = append(objects[f], m[4])
			if m[4] == retainedName {
				longList[f] = size > int64(len(emptyList))
			}
		}
		return true
	})
	if err != nil {
		return nil, fmt.Errorf("look for stacks without state: %w", err)
	}
	has := func(f folder, name string) bool { return slices.Contains(objects[f], name) }
	stack := func(f folder) *Stack { return s.Stack(f.stack, f.region).under(f.prefix) }
	found := make([][]*Stack, len(folders))
	parallel(len(folders), func(i int) {
		switch f := folders[i]; {
		case has(f, recordName):
			record, _ := stack(f).View(ctx) // other checks report unreadable state
			for _, id := range record.LogicalIDs() {
				if child := (folder{f.prefix, stackname.Child(f.stack, id), f.region}); record.Row(id).ResourceType == stackname.NestedType && !has(child, recordName) {
					found[i] = append(found[i], stack(child))
				}
			}
		case has(f, deploymentsName) || !has(f, retainedName):
			found[i] = []*Stack{stack(f)}
		case longList[f] && stack(f).Top() == f.stack:
			inUse, err := stack(f).isRetainedInUse(ctx)
			if inUse || err != nil { // Missing reports the error
				found[i] = []*Stack{stack(f)}
			}
		}
	})
	return slices.Concat(found...), nil
}
