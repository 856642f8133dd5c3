package sim

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
)

// An event is a request to a custom resource's handler.
type event struct {
	RequestType, RequestID, ResponseURL, StackID, ResourceType, LogicalResourceID, PhysicalResourceID string
	ResourceProperties, OldResourceProperties                                                         json.RawMessage
}

// A response is a handler's answer to an event.
type response struct {
	failed     bool
	physicalID string
	data       properties
}

// handlers configures the account's custom resource handlers.
type handlers struct {
	field     string // the name under which a client returns its secret
	silent    bool   // a registration returns no data on Update
	droppedID bool   // it has done so
	// removed is called for each object that a deployment's handler deletes.
	removed func(e event, key string)
}

func (c *cloud) handleCustomResource(payload []byte) error {
	var e event
	if err := json.Unmarshal(payload, &e); err != nil {
		return err
	}
	handle := c.handleResource
	if e.ResourceType == deploymentType {
		handle = c.handleDeployment
	}
	r, err := handle(e)
	if err != nil {
		return err
	}
	to, err := url.Parse(e.ResponseURL)
	if err != nil {
		return err
	}
	body := object{"Status": "SUCCESS", "PhysicalResourceId": r.physicalID, "RequestId": e.RequestID, "StackId": e.StackID, "LogicalResourceId": e.LogicalResourceID}
	if r.failed {
		body["Status"] = "FAILED"
	}
	if r.data != nil {
		body["Data"] = r.data
	}
	c.s3.PutObject(bucketName, strings.TrimPrefix(to.Path, "/"+bucketName+"/"), toJSON(body))
	return nil
}

// handleResource is a handler that is not idempotent: every Create, and every
// Update that changes Key, creates a resource with a new ID.
func (c *cloud) handleResource(e event) (response, error) {
	var props properties
	if err := json.Unmarshal(e.ResourceProperties, &props); err != nil {
		return response{}, err
	}
	id := e.PhysicalResourceID
	switch r := c.find(e.ResourceType, id); {
	case e.RequestType == "Delete":
		if r != nil {
			c.delete(r)
		}
		return response{physicalID: id}, nil
	case e.RequestType == "Update" && r == nil:
		return response{physicalID: id, failed: true}, nil
	case r != nil && r.props["Key"] == props["Key"]:
		c.update(r, props)
	default:
		id = c.create(&resource{typ: e.ResourceType, id: c.newID("thing"), props: props, requestID: e.RequestID, replaced: r}).id
	}
	return response{physicalID: id, data: c.handlers.data(e, props)}, nil
}

func (h *handlers) data(e event, props properties) properties {
	switch {
	case e.ResourceType == clientType:
		return properties{h.field: secretOf(props["Generation"])}
	case e.ResourceType != registrationType:
		return nil
	case h.silent && e.RequestType == "Update":
		h.droppedID = true
		return nil
	}
	return properties{"Id": h.registrationID(e.LogicalResourceID, props["Size"])}
}

// registrationID returns a registration's Id. An Update changes it only if the handler returns it.
func (h *handlers) registrationID(logicalID, size string) string {
	if h.silent {
		return "id-of-" + logicalID
	}
	return fmt.Sprintf("id-of-%s-%s", logicalID, size)
}
