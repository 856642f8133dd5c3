package lifecycle_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A run is cancelled while a Firehose stream is being created, and the stream later enters
// CREATING_FAILED. The next deploy deletes and recreates it, unless its DeletionPolicy is Retain.
func TestNextDeployRecreatesResourceThatFailedAfterDeployWasCancelled(t *testing.T) {
	t.Parallel()
	for policy, again := range map[string]bool{"": true, "Retain": false} {
		t.Run("policy "+policy, func(t *testing.T) {
			stream := `"Stream": {"Type": "AWS::KinesisFirehose::DeliveryStream", "DeletionPolicy": "` + policy + `", "Properties": {"S3DestinationConfiguration": {
				"BucketARN": "arn:aws:s3:::somewhere", "RoleARN": "arn:aws:iam::123456789012:role/delivery"}}}`
			s := enginetest.StartStack(t, `{"Resources": {`+strings.Replace(stream, `"DeletionPolicy": "", `, "", 1)+`}}`)
			var status atomic.Value
			status.Store("CREATING")
			s.Intercept = func(r *http.Request) *http.Response {
				_, action, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
				if action == "DeleteDeliveryStream" {
					// The stream that is created after this delete becomes active at once.
					status.Store("ACTIVE")
				}
				if action != "DescribeDeliveryStream" {
					return nil
				}
				out, err := http.DefaultClient.Do(r)
				if err != nil {
					return nil
				}
				body, err := io.ReadAll(out.Body)
				out.Body.Close()
				if err != nil {
					return nil
				}
				body = bytes.ReplaceAll(body, []byte(`"ACTIVE"`), []byte(`"`+status.Load().(string)+`"`))
				out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
				out.Header.Del("Content-Length")
				return out
			}
			s.Want(s.CancelAfter("DescribeDeliveryStream"), result.Cancelled)
			if body := s.Object(enginetest.SlowPending); !strings.Contains(body, `"stage": "settling"`) {
				t.Fatalf("want a pending operation in stage settling:\n%s", body)
			}
			status.Store("CREATING_FAILED")
			st := s.Process().Deploy()
			created, deleted := s.CountRequests("CreateDeliveryStream"), s.CountRequests("DeleteDeliveryStream")
			if !again {
				s.Want(st, result.Failed)
				if created != 1 || deleted != 0 || len(st.Failures) != 1 || !strings.Contains(st.Failures[0].Remedy, "manually, then deploy again") {
					t.Errorf("created %d times and deleted %d times: %+v; want one create, no delete and a manual remedy", created, deleted, st.Failures)
				}
				return
			}
			s.Want(st, result.Success)
			if created != 2 || deleted != 1 || !strings.Contains(s.Output.String(), "it has since failed") {
				t.Errorf("created %d times and deleted %d times; want 2 and 1, with a message about the failure\n%s", created, deleted, s.Output.String())
			}
			s.WantSettled()
			s.Want(s.Process().Deploy(), result.NoChange)
		})
	}
}

// A run is cancelled while it creates a replacement stream, which later enters CREATING_FAILED. The
// next deploy deletes that stream but fails to create another. A rollback must then return to the
// original stream.
func TestRollbackRestoresTheOriginalStreamAfterAFailedReplacement(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Stream": {"Type": "AWS::KinesisFirehose::DeliveryStream", "UpdateReplacePolicy": "Retain", "Properties": {
		"DeliveryStreamName": "old", "S3DestinationConfiguration": {"BucketARN": "arn:aws:s3:::somewhere", "RoleARN": "arn:aws:iam::123456789012:role/delivery"}}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	// The engine reads this type through Cloud Control, so the Cloud Control emulator must know the
	// stream too.
	s.CloudControl.Put("us-east-1", "AWS::KinesisFirehose::DeliveryStream", map[string]any{"DeliveryStreamName": "old"})
	s.Edit(`"old"`, `"new"`)
	s.ClearLog()
	fault := s.AddFault(sandbox.Fault{Action: "DescribeDeliveryStream", Replace: [2]string{`"ACTIVE"`, `"CREATING"`}})
	s.Want(s.CancelAfter("CreateDeliveryStream", "DescribeDeliveryStream"), result.Cancelled)
	s.RemoveFault(fault)
	fault = s.AddFault(sandbox.Fault{Action: "DescribeDeliveryStream", Replace: [2]string{`"ACTIVE"`, `"CREATING_FAILED"`}})
	s.AddFault(sandbox.Fault{Action: "CreateDeliveryStream", Status: 400, Code: "ValidationException"})
	s.Want(s.Process().Deploy(), result.Failed)
	s.RemoveFault(fault)
	st := s.Process().Rollback()
	if c := st.Plan.Change("Stream"); c == nil || c.Action != plan.Replace {
		t.Errorf("the plan has %+v, want the original restored", c)
	}
	// The outcome is Partial because the rollback reports that it cannot undo the delete of the
	// failed replacement.
	s.Want(st, result.Partial)
	s.Edit(`"new"`, `"old"`)
	s.Want(s.Process().Deploy(), result.NoChange)
}

// If the database is busy with an operation that no run recorded, such as a backup, an update waits
// for it to finish. If waiting cannot help, as with a stopped database, the update fails.
func TestUpdateWaitsForBusyDatabase(t *testing.T) {
	t.Parallel()
	for state, want := range map[string]result.Outcome{"modifying": result.Success, "backing-up": result.Success, "stopped": result.Failed} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(enginetest.DBInstance)
			s.Want(s.Process().Deploy(), result.Success)
			s.Edit("micro", "large")
			busy := s.AddFault(sandbox.Fault{Action: "DescribeDBInstances", Replace: [2]string{">available<", ">" + state + "<"}})
			refused := s.AddFault(sandbox.Fault{Action: "ModifyDBInstance", Code: "InvalidDBInstanceState"})
			s.OnEvent = func(ev engine.Event) {
				if ev.Kind == engine.ResourceStatus && strings.Contains(ev.Text, state) {
					s.RemoveFault(busy)
					s.RemoveFault(refused)
				}
			}
			if s.Want(s.Process().Deploy(), want); s.CountRequests("ModifyDBInstance") != 2 {
				t.Errorf("sent %d times; want 2\n%s", s.CountRequests("ModifyDBInstance"), &s.Output)
			}
		})
	}
}

func TestNextRunWaitsForDatabaseChangeThatACancelledDeployStarted(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		state, call string
		next        func(*enginetest.Process) *result.Stack
	}{
		"an update, deployed again": {"modifying", "ModifyDBInstance", (*enginetest.Process).Deploy},
		"an update, rolled back":    {"modifying", "ModifyDBInstance", (*enginetest.Process).Rollback},
		"a create, rolled back":     {"creating", "DeleteDBInstance", (*enginetest.Process).Rollback},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			if s.Declare(enginetest.DBInstance); tt.state == "modifying" {
				s.Want(s.Process().Deploy(), result.Success)
				s.Edit("micro", "large")
			}
			busy := s.AddFault(sandbox.Fault{Action: "DescribeDBInstances", Replace: [2]string{">available<", ">" + tt.state + "<"}})
			atTheWait := func(do func()) {
				once := sync.OnceFunc(do)
				s.OnEvent = func(ev engine.Event) {
					if ev.Kind == engine.ResourceStatus && strings.Contains(ev.Text, tt.state) {
						once()
					}
				}
			}
			first := s.Process()
			atTheWait(first.Interrupt)
			s.Want(first.Deploy(), result.Cancelled)
			refused := s.AddFault(sandbox.Fault{Action: tt.call, Code: "InvalidDBInstanceState", Optional: true})
			atTheWait(func() { s.RemoveFault(busy); s.RemoveFault(refused) })
			s.Want(tt.next(s.Process()), result.Success)
		})
	}
}
