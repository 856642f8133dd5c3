package strict

import (
	"regexp"
	"time"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// conflicts lists the writes that AWS rejects if they overlap on one resource, such as a bucket.
var conflicts = []struct {
	writes operations
	parent naming
	with   Rejection
}{
	{"s3: PutBucket* DeleteBucket* PutPublicAccessBlock DeletePublicAccessBlock PutObjectLockConfiguration", inPath,
		answer(observed.BucketWritesOverlap)},
	{"logs: Put*Filter Delete*Filter *RetentionPolicy", input("logGroupName"),
		answer(observed.LogGroupWritesOverlap)},
	{"iam: PutRolePolicy DeleteRolePolicy AttachRolePolicy DetachRolePolicy TagRole UntagRole", input("RoleName"),
		answer(observed.RoleWritesOverlap)},
	{"lambda: AddPermission RemovePermission PutFunctionConcurrency UpdateFunctionCode UpdateFunctionConfiguration", shortName(inPath),
		answer(observed.FunctionWritesOverlap)},
	{"apigateway: CreateAuthorizer PutMethodResponse CreateDeployment CreateStage UpdateStage", apiID,
		answer(observed.APIWritesOverlap)},
	{"route53: ChangeResourceRecordSets", inPath,
		answer(observed.ZoneWritesOverlap)},
	{"ssm: PutParameter AddTagsToResource RemoveTagsFromResource", parameterName,
		answer(observed.ParameterWritesOverlap)},
}

var apiPath = regexp.MustCompile(`apis/[^/]+`)

func apiID(c Call, _ []byte) string { return apiPath.FindString(c.HTTP.URL.Path) }

func parameterName(c Call, _ []byte) string { return c.Body.Value("Name") + c.Body.Value("ResourceId") }

// writeTime is the minimum duration of a write that can conflict. It ensures that writes that are
// sent together overlap, however fast the emulator is.
const writeTime = 3 * time.Millisecond

// beginWrite marks the resource that a call modifies, such as a bucket, as being written until end
// is called. It returns a rejection if a conflicting write is already in progress. Calls that
// [conflicts] does not list are unaffected.
func (l *Layer) beginWrite(c Call) (end func(), r *Rejection) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, row := range conflicts {
		if !row.writes.match(c) {
			continue
		}
		p := parent{row.writes, c.Region, row.parent(c, nil)}
		if l.writing[p] {
			return nil, row.with.about(p.name)
		}
		l.writing[p] = true
		elapsed := time.After(writeTime)
		return func() {
			<-elapsed
			l.mu.Lock()
			defer l.mu.Unlock()
			delete(l.writing, p)
		}, nil
	}
	return func() {}, nil
}
