package strict

import (
	"regexp"
	"time"
)

// conflicts lists the writes that AWS rejects if they overlap on one resource, such as a bucket.
var conflicts = []struct {
	writes operations
	parent naming
	with   Rejection
}{
	{"s3: PutBucket* DeleteBucket* PutPublicAccessBlock DeletePublicAccessBlock PutObjectLockConfiguration", inPath,
		Rejection{409, "OperationAborted", "A conflicting conditional operation is currently in progress against this resource. Please try again.", "Terraform issues 7628 and 33552"}},
	{"logs: Put*Filter Delete*Filter *RetentionPolicy", input("logGroupName"),
		Rejection{400, "OperationAbortedException", "A conflicting operation is currently in progress against this resource. Please try again.", "aws/aws-cdk issue 17546"}},
	{"iam: PutRolePolicy DeleteRolePolicy AttachRolePolicy DetachRolePolicy TagRole UntagRole", input("RoleName"),
		Rejection{409, "ConcurrentModification", "Multiple requests to change this object were submitted simultaneously.", "API, ConcurrentModificationException"}},
	{"lambda: AddPermission RemovePermission PutFunctionConcurrency UpdateFunctionCode UpdateFunctionConfiguration", shortName(inPath),
		Rejection{409, "ResourceConflictException", "The function could not be updated due to a concurrent update operation.", "Terraform issue 5154"}},
	{"apigateway: CreateAuthorizer PutMethodResponse CreateDeployment CreateStage UpdateStage", apiID,
		Rejection{409, "ConflictException", "Unable to complete operation due to concurrent modification. Please try again later.", "recorded"}},
	{"route53: ChangeResourceRecordSets", inPath,
		Rejection{400, "PriorRequestNotComplete", "The request was rejected because Route 53 was still processing a prior request.", "API, PriorRequestNotComplete"}},
	{"ssm: PutParameter AddTagsToResource RemoveTagsFromResource", parameterName,
		Rejection{400, "TooManyUpdates", "", "API, TooManyUpdates; Terraform issue 1082"}},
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
