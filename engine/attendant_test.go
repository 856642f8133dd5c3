package engine_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/org/cdkd-action/engine/result"
)

// No handler is asked to empty a bucket that stays, or to clear the notifications that another has put (P-35).
func TestAttendantsOfABucket(t *testing.T) {
	t.Parallel()
	app := func(id string, types ...string) []string {
		all := []string{`"` + id + `": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "things", "Tags": [{"Key": "aws-cdk:auto-delete-objects", "Value": "true"}]}}`}
		for _, typ := range append(types, "S3AutoDeleteObjects") {
			all = append(all, fmt.Sprintf(`"%s%s": {"Type": "Custom::%[2]s", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler", "BucketName": {"Ref": %[1]q}}}`, id, typ))
		}
		return all
	}
	old, renamed := app("Old", "S3BucketNotifications"), app("New", "S3BucketNotifications")
	deploy := func(s *slow) { s.want(s.run().deploy(), result.Success) }
	for name, tt := range map[string]struct {
		before, after []string
		run           func(*slow)
		deletes       int32
		stays         bool
	}{
		"renamed":                 {old, renamed, deploy, 0, true},
		"renamed and rolled back": {old, thenQueue(renamed...), (*slow).failingBack, 0, true},
		"moved":                   {old, []string{nestedRow("Inner", "inner.json")}, deploy, 0, true},
		"dropped":                 {old, []string{oldTopic}, deploy, 2, false},
		"destroyed":               {old, old, func(s *slow) { s.run().destroy() }, 2, false},
		"somebody else's": {nil, thenQueue(app("New")...), func(s *slow) {
			s.S3.AddBucket("things", "us-east-1", "")
			s.S3.PutObject("things", "thing", nil)
			s.failingBack()
		}, 0, true},
		"orphaned by a rollback": {nil, thenQueue(app("New")...), func(s *slow) {
			s.failing()
			s.S3.PutObject("things", "thing", nil)
			s.rollbackOrphaning("New")
		}, 0, true},
		"rolled back": {nil, thenQueue(app("New")...), func(s *slow) {
			s.failing()
			s.S3.PutObject("things", "thing", nil)
			s.want(s.rollBack(), result.Success)
		}, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSlow(t, "{}")
			makeFunction(t, s.Sandbox, "handler")
			var deletes atomic.Int32
			s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
				if event["RequestType"] == "Delete" {
					deletes.Add(1)
				}
				return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": event["LogicalResourceId"]}, nil
			})
			s.write("inner.json", `{"Resources": {`+strings.Join(renamed, ",")+`}}`)
			if tt.before != nil {
				s.declare(tt.before...)
				deploy(s)
				s.S3.PutObject("things", "thing", nil)
			}
			s.declare(tt.after...)
			tt.run(s)
			if _, there := s.S3.Object("things", "thing"); there != tt.stays || deletes.Load() != tt.deletes {
				t.Errorf("%d deletes, and the object is there: %t\n%s", deletes.Load(), there, &s.log)
			}
		})
	}
}
