package lifecycle_test

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const handlerToken = `"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"`

// A renamingHandler answers each Create and Update with the next of its IDs.
type renamingHandler struct {
	*enginetest.Stack
	events []string
	// held, if set, is closed at the next event, which gets no response.
	held chan struct{}
}

func startRenamingHandler(t *testing.T, ids ...string) *renamingHandler {
	h := withoutFunction(t, ids...)
	h.CreateHandler()
	return h
}

// withoutFunction is startRenamingHandler for an app that declares the handler's function.
func withoutFunction(t *testing.T, ids ...string) *renamingHandler {
	t.Parallel()
	h := &renamingHandler{Stack: enginetest.StartStack(t, "{}")}
	h.Handle("handler", func(_ context.Context, e map[string]any) (any, error) {
		h.Mu.Lock()
		defer h.Mu.Unlock()
		kind := e["RequestType"].(string)
		id, _ := e["PhysicalResourceId"].(string)
		h.events = append(h.events, fmt.Sprint(kind, " ", id, " ", e["ResourceProperties"].(map[string]any)["Setting"]))
		switch {
		case h.held != nil:
			close(h.held)
			h.Events, h.held = append(h.Events, e), nil
			return nil, nil
		case kind != "Delete" && len(ids) > 0:
			id, ids = ids[0], ids[1:]
		}
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": id}, nil
	})
	return h
}

// thingWithReader declares a custom resource and a parameter that has its ID.
func thingWithReader(typ, setting, properties string) []string {
	return []string{resource("X", typ, handlerToken+`, "Setting": "`+setting+`"`+properties), enginetest.UserOf(`{"Ref": "X"}`)}
}

func (h *renamingHandler) deploy(resources []string) {
	h.T.Helper()
	h.Declare(resources...)
	h.Want(h.Process().Deploy(), result.Success)
	h.events = nil
}

// cancelAtEvent cancels a deploy at its first event, and then answers that event with id.
func (h *renamingHandler) cancelAtEvent(id string) {
	held, done := make(chan struct{}), make(chan *result.Stack, 1)
	h.held = held
	p := h.ProcessWithoutDeadline()
	go func() { done <- p.Deploy() }()
	<-held
	p.Interrupt()
	h.Want(<-done, result.Cancelled)
	h.Respond(strings.Replace(enginetest.Succeeded, "thing-1", id, 1))
}

func (h *renamingHandler) wantEvents(want ...string) {
	h.T.Helper()
	if got, want := strings.Join(h.events, ", "), strings.Join(want, ", "); got != want {
		h.T.Errorf("the handler got\n%s\nwant\n%s\n%s", got, want, &h.Output)
	}
}

// wantAsBefore checks that the app which was deployed first needs no change.
func (h *renamingHandler) wantAsBefore(id string, resources []string) {
	h.T.Helper()
	if row, reader := *h.IDOf("X"), h.Parameter("User"); row != id || reader != id {
		h.T.Errorf("state has %s and its reader %s; want %s\n%s", row, reader, id, &h.Output)
	}
	h.Declare(resources...)
	h.Want(h.Process().Deploy(), result.NoChange)
	h.WantSettled()
}

// CloudFormation returns to the old ID without an Update, and deletes the new one (cdkd issue 9713).
func TestRollbackReturnsACustomResourceToItsOldID(t *testing.T) {
	t.Parallel()
	for name, failAndUndo := range map[string]func(*renamingHandler){
		"automatically": func(h *renamingHandler) { h.FailAndRollBack() },
		"by the command": func(h *renamingHandler) {
			h.FailDeploy()
			// Release 678ae48c marks the operation in the same way.
			if journal := h.Object(enginetest.SlowKey + "rollback-journal.json"); !strings.Contains(journal, `"wasReplaced": false`) {
				h.T.Errorf("the journal has another form:\n%s", journal)
			}
			h.Want(h.Rollback(), result.Success)
		},
		"after a cancel during the Update": func(h *renamingHandler) {
			h.cancelAtEvent("thing-1")
			h.Want(h.Rollback(), result.Success)
		},
	} {
		t.Run(name, func(t *testing.T) {
			h, first := startRenamingHandler(t, "original", "thing-1", "third"), thingWithReader("Custom::Thing", "old", "")
			h.deploy(first)
			h.Declare(enginetest.ThenQueue(thingWithReader("Custom::Thing", "new", "")...)...)
			failAndUndo(h)
			h.wantAsBefore("original", first)
			h.wantEvents("Update original new", "Delete thing-1 new")
		})
	}
}

func TestRollbackOfTwoReleasesReturnsACustomResourceToItsFirstID(t *testing.T) {
	h, first := startRenamingHandler(t, "original", "second", "third", "fourth", "fifth"), thingWithReader("Custom::Thing", "1", "")
	h.deploy(first)
	for _, setting := range []string{"2", "3"} {
		h.Declare(enginetest.ThenQueue(thingWithReader("Custom::Thing", setting, "")...)...)
		h.FailDeploy()
	}
	h.Want(h.Rollback(), result.Success)
	h.wantAsBefore("original", first)
	h.wantEvents("Update original 2", "Update second 3", "Delete third 3", "Delete second 2")
}

func TestRollbackUpdatesAnOriginalThatALaterReleaseHasChanged(t *testing.T) {
	h, first := startRenamingHandler(t, "original", "second", "original", "second", "original"), thingWithReader("Custom::Thing", "1", "")
	h.deploy(first)
	for _, setting := range []string{"2", "3"} {
		h.Declare(enginetest.ThenQueue(thingWithReader("Custom::Thing", setting, "")...)...)
		h.FailDeploy()
	}
	h.Want(h.Rollback(), result.Success)
	h.wantAsBefore("original", first)
	h.wantEvents("Update original 2", "Update second 3", "Update original 2", "Update second 1", "Delete second 2")
}

func TestRollbackUpdatesACustomResourceWhoseOldIDHasHadItsDelete(t *testing.T) {
	h := startRenamingHandler(t, "original", "second", "third")
	h.deploy(thingWithReader("Custom::Thing", "old", ""))
	h.Declare(enginetest.ThenQueue(thingWithReader("Custom::Thing", "new", "")...)...)
	h.FailDeploy()
	h.cancelAtEvent("original")
	h.Want(h.Rollback(), result.Success)
	h.wantEvents("Update original new", "Delete original old", "Update second old", "Delete second new")
}

func TestRollbackReturnsANestedCustomResourceToItsOldID(t *testing.T) {
	h := startRenamingHandler(t, "original", "second", "third")
	nest := func(setting string) string {
		h.Write("inner.json", `{"Resources": {`+strings.Join(thingWithReader("Custom::Thing", setting, ""), ",")+`}}`)
		return enginetest.NestedStack("Inner", "inner.json")
	}
	h.deploy([]string{nest("old")})
	h.Declare(enginetest.ThenQueue(nest("new"))...)
	h.FailAndRollBack()
	h.Declare(nest("old"))
	h.Want(h.Process().Deploy(), result.NoChange)
	h.wantEvents("Update original new", "Delete second new")
}

func TestRestoredCustomResourceGetsNoUpdateFromItsRestoredCode(t *testing.T) {
	h := withoutFunction(t, "original", "second", "third", "fourth")
	release := func(setting string) []string {
		return []string{
			resource("Fn", "AWS::Lambda::Function", `"FunctionName": "handler", "Runtime": "python3.13", "Handler": "index.handler",
				"Role": "arn:aws:iam::123456789012:role/handler", "Code": {"ZipFile": "# `+setting+`"}`),
			resource("X", "Custom::Thing", `"ServiceToken": {"Fn::GetAtt": ["Fn", "Arn"]}, "Setting": "`+setting+`"`),
			enginetest.UserOf(`{"Ref": "X"}`),
		}
	}
	h.deploy(release("old"))
	h.Declare(enginetest.ThenQueue(release("new")...)...)
	h.FailAndRollBack()
	h.wantAsBefore("original", release("old"))
	h.wantEvents("Update original new", "Delete second new")
}

func TestNextDeployRepeatsTheFailedDeleteOfACustomResourcesNewID(t *testing.T) {
	h, first := startRenamingHandler(t, "original", "second", "third"), thingWithReader("Custom::Thing", "old", "")
	h.deploy(first)
	h.Declare(enginetest.ThenQueue(thingWithReader("Custom::Thing", "new", "")...)...)
	h.FailDeploy()
	denied := h.AddFault(sandbox.Fault{Action: "Invoke", Code: "InvalidRequestContentException"})
	h.Want(h.Rollback(), result.Partial)
	h.RemoveFault(denied)
	h.Declare(first...)
	h.Want(h.Process().DeployWith(engine.DeployOptions{}), result.Success)
	h.wantAsBefore("original", first)
	h.wantEvents("Update original new", "Delete second new")
}

func TestRollbackUpdatesACustomResourceOnlyIfItsNewIDNamesNoSecondObject(t *testing.T) {
	t.Parallel()
	const (
		stream    = "2026/01/02/[$LATEST]0123456789abcdef0123456789abcdef"
		literal   = `{"id": "SETTING"}`
		generated = `{"responsePath": "Id"}`
	)
	sdkCall := func(id, deleted string) string {
		properties := `, "InstallLatestAwsSdk": false, "Update": ` + strconv.Quote(`{"service": "S", "action": "put", "physicalResourceId": `+id+`}`)
		if deleted != "" {
			properties += `, "Delete": ` + strconv.Quote(`{"service": "S", "action": "delete", "parameters": {"Name": "`+deleted+`"}}`)
		}
		return properties
	}
	for name, tt := range map[string]struct {
		typ, properties, old, new string
		updates                   bool
	}{
		"an auto-delete handler":         {"Custom::S3AutoDeleteObjects", `, "BucketName": "stays"`, "one", "two", true},
		"a notifications handler":        {"Custom::S3BucketNotifications", `, "BucketName": "stays"`, "one", "two", true},
		"a log stream":                   {"Custom::Thing", "", stream, strings.Replace(stream, "02", "03", 1), true},
		"a stream of a shared log group": {"Custom::Thing", "", "one", strings.Replace(stream, "[", "handler[", 1), true},
		"a literal ID without onDelete":  {"Custom::AWS", sdkCall(literal, ""), "one", "two", true},
		"a literal ID with one target":   {"Custom::Named", sdkCall(literal, "fixed"), "one", "two", true},
		"a literal ID with two targets":  {"Custom::AWS", sdkCall(literal, "SETTING"), "one", "two", false},
		"a literal ID as the target":     {"Custom::AWS", sdkCall(literal, "PHYSICAL:RESOURCEID:"), "one", "two", false},
		"an ID from the response":        {"Custom::AWS", sdkCall(generated, "PHYSICAL:RESOURCEID:"), "one", "two", false},
	} {
		t.Run(name, func(t *testing.T) {
			release := func(setting string) []string {
				return thingWithReader(tt.typ, setting, strings.ReplaceAll(tt.properties, "SETTING", setting))
			}
			h := startRenamingHandler(t, tt.old, tt.new)
			h.deploy(release("old"))
			h.Declare(enginetest.ThenQueue(release("new")...)...)
			h.FailAndRollBack()
			if tt.updates {
				h.wantEvents("Update "+tt.old+" new", "Update "+tt.new+" old")
			} else {
				h.wantEvents("Update "+tt.old+" new", "Delete "+tt.new+" new")
			}
		})
	}
}

func TestBucketThatAHandlersNewIDNamesIsNotTakenForNew(t *testing.T) {
	h := startRenamingHandler(t, "other", "uploads")
	h.S3.AddBucket("uploads", "us-east-1", "")
	h.S3.PutObject("uploads", "v1/photo", nil)
	h.deploy(thingWithReader("Custom::Thing", "old", ""))
	site := handled("Site", "CDKBucketDeployment", `"DestinationBucketName": {"Ref": "X"}, "DestinationBucketKeyPrefix": "v1"`)
	h.Declare(append(thingWithReader("Custom::Thing", "new", ""), site)...)
	if st := h.Process().Deploy(); !strings.Contains(fmt.Sprint(st.Failures), "did not upload") {
		t.Errorf("failures %+v, want a refusal to prune\n%s", st.Failures, &h.Output)
	}
}
