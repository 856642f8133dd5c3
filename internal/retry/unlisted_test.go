package retry

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

func TestLastingRefusalIsNotRetriedAfterAChange(t *testing.T) {
	const workGroup = "AWS::Athena::WorkGroup"
	for name, r := range map[string]observed.Refusal{
		"a taken name":             {Status: 409, Code: "EntityAlreadyExists"},
		"a duplicate":              {Status: 400, Code: "DuplicateLoadBalancerName"},
		"an explicit deny":         {Status: 400, Code: "InvalidRequest", Message: "refused with an explicit deny"},
		"a denial of the caller":   {Status: 400, Code: "InvalidRequest", Message: "User: arn:aws:sts::1:assumed-role/ci/run is not authorized to perform: x"},
		"a denial without a name":  {Status: 400, Code: "AccessDeniedException"},
		"expired credentials":      {Status: 400, Code: "ExpiredTokenException"},
		"a violation of the model": {Status: 400, Code: "ValidationException", Message: "1 validation error detected: Value at 'name' failed to satisfy constraint"},
		"a misspelled AWS policy":  {Status: 404, Code: "NoSuchEntity", Message: "Policy arn:aws:iam::aws:policy/Typo does not exist or is not attachable."},
		"an unknown outcome":       {Status: 408, Code: "RequestTimeout"},
		"Cloud Control's own":      {Service: "CloudControl", Status: 409, Code: "ClientTokenConflictException"},
		"a handler's final code":   {Operation: "CreateResource", Handler: workGroup, Code: "ServiceLimitExceeded"},
		"an unstable update":       {Operation: "UpdateResource", Handler: workGroup, Code: "NotStabilized"},

		"a denied delete":        {Operation: "DeleteBucket", Status: 403, Code: "AccessDenied"},
		"a bucket with objects":  {Operation: "DeleteBucket", Status: 409, Code: "BucketNotEmpty"},
		"a handler's full store": {Operation: "DeleteResource", Handler: workGroup, Code: "GeneralServiceException", Message: "cannot be deleted because it still contains images"},
		"a protected table":      {Operation: "DeleteTable", Status: 400, Code: "ValidationException", Message: "Resource cannot be deleted as it is currently protected against deletion."},
		"a protected instance":   {Operation: "DeleteInstance", Status: 400, Code: "OperationNotPermitted", Message: "Modify its 'disableApiTermination' instance attribute and try again."},
	} {
		if got := retriesOf(t, r, justAfterChange(r)).time; got > 0 {
			t.Errorf("%s: retried for %s", name, got)
		}
	}
}

func TestUnlistedRefusalIsRetriedOnlySoonAfterTheChange(t *testing.T) {
	create, remove := observed.PipeCannotReadQueue, observed.RuleGroupStillReferenced
	for name, c := range map[string]struct {
		refusal     observed.Refusal
		err         error // in place of the refusal's
		after, each time.Duration
		attempts    int
	}{
		"a create at once":         {refusal: create, attempts: 11},
		"a create after 14s":       {refusal: create, after: 14 * time.Second, attempts: 4},
		"a create after 15s":       {refusal: create, after: 15 * time.Second, attempts: 1},
		"a create that takes 50s":  {refusal: create, each: 50 * time.Second, attempts: 2},
		"a create that takes 61s":  {refusal: create, each: 61 * time.Second, attempts: 1},
		"the engine's own failure": {refusal: create, err: errors.New("no"), attempts: 1},
		"a terminal refusal":       {refusal: create, err: Terminal(errorOf(observed.ProjectCannotUseConnection)), attempts: 1},
		"a delete after 59s":       {refusal: remove, after: 59 * time.Second, attempts: 4},
		"a delete that takes 61s":  {refusal: remove, each: 61 * time.Second, attempts: 1},
		"a delete after a minute":  {refusal: remove, after: time.Minute, attempts: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(c.after)
			attempts := 0
			_ = Do(t.Context(), justAfterChange(c.refusal), Task{}, func(context.Context) error {
				attempts++
				time.Sleep(c.each)
				if c.err != nil {
					return c.err
				}
				return errorOf(c.refusal)
			})
			if attempts != c.attempts {
				t.Errorf("%s: %d attempts, want %d", name, attempts, c.attempts)
			}
		})
	}
}

func TestDeleteIsRetriedForTwoMinutesWhileItsHandlerReportsAConflict(t *testing.T) {
	for _, policy := range []Policy{ForDelete(Classifier{}), ForDestroy(Classifier{})} {
		got := retriesOf(t, observed.KubernetesClusterBeingUpdated, policy).time
		if got < 2*time.Minute || got > 150*time.Second {
			t.Errorf("retried for %s", got)
		}
	}
}
