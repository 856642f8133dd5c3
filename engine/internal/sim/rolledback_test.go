package sim

import "testing"

// A killed rollback leaves a custom resource's create and delete pending. If the next run learns only
// the result of the delete, the run after it must not put the deleted resource back in state.
func TestRolledBackCustomResourceStaysOutOfStateIfItsCreateIsResolvedLast(t *testing.T) {
	s := readSequence(t, "testdata/regressions/killed-rollback-of-custom-create.txt")
	simulateMoves(t, 0, func(w *world) {
		w.run(s.steps[0])
		pending := w.bucket.get(stackName, pendingFile).Operations
		if len(pending) != 2 {
			w.violate(internalError, nil, "pending operations: %v, want a create and a delete", pending)
			return
		}
		// While the create's response is empty, the deploy polls for it until it is cancelled.
		key := pending[0].ResponseKey
		response, _ := w.cloud.s3.Object(bucketName, key)
		w.cloud.s3.PutObject(bucketName, key, nil)
		w.run(step{command: "deploy", app: s.final, fault: fault{cancel, string(read), 20}})
		w.cloud.s3.PutObject(bucketName, key, response.Body)
		w.mustRestore(step{command: "deploy", app: s.final}, s.final, nil)
	})
}
