package sandbox

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// IsCustomResource reports whether an event is a custom resource request with a ResponseURL.
func IsCustomResource(event map[string]any) bool {
	kind, _ := event["RequestType"].(string)
	address, _ := event["ResponseURL"].(string)
	return (kind == "Create" || kind == "Update" || kind == "Delete") && address != ""
}

// Respond uploads a SUCCESS response to the event's ResponseURL. Entries in answer, such as
// PhysicalResourceId, Data, Status, Reason and NoEcho, override the defaults.
func Respond(ctx context.Context, event, answer map[string]any) error {
	body := map[string]any{
		"Status":             "SUCCESS",
		"PhysicalResourceId": event["LogicalResourceId"],
		"StackId":            event["StackId"],
		"RequestId":          event["RequestId"],
		"LogicalResourceId":  event["LogicalResourceId"],
	}
	if id, ok := event["PhysicalResourceId"]; ok {
		body["PhysicalResourceId"] = id
	}
	for k, v := range answer {
		body[k] = v
	}
	text, err := json.Marshal(body)
	if err != nil {
		return fmt.Errorf("answer custom resource %v: %w", event["LogicalResourceId"], err)
	}
	address, _ := event["ResponseURL"].(string)
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, address, bytes.NewReader(text))
	if err != nil {
		return fmt.Errorf("answer custom resource %v: %w", event["LogicalResourceId"], err)
	}
	// The response URL is presigned without a content type.
	req.Header.Set("Content-Type", "")
	// Close the connection afterwards, as a real handler's process does when it exits.
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return fmt.Errorf("answer custom resource %v: %w", event["LogicalResourceId"], err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(res.Body, 1000))
		return fmt.Errorf("answer custom resource %v: %s: %s", event["LogicalResourceId"], res.Status, text)
	}
	return nil
}
