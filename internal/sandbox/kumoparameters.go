package sandbox

import (
	"encoding/json"
	"net/http"
)

// parameterTags works around kumo ignoring the tags in ssm:PutParameter. It returns a function that
// tags the parameter afterwards, or nil if the call is not a PutParameter with tags.
func parameterTags(proxy http.Handler, r *http.Request, c *call, body []byte) (put func()) {
	var in struct {
		Name string
		Tags []json.RawMessage
	}
	if c.Service != "ssm" || c.Action != "PutParameter" || json.Unmarshal(body, &in) != nil || in.Tags == nil {
		return nil
	}
	return func() {
		body, _ := json.Marshal(map[string]any{"ResourceType": "Parameter", "ResourceId": in.Name, "Tags": in.Tags})
		tagging := kumoRequest(r, r.URL, body)
		tagging.Header.Set("X-Amz-Target", "AmazonSSM.AddTagsToResource")
		proxy.ServeHTTP(newAnswer(), tagging)
	}
}

// lacksParameter reports whether a request lists the tags of a missing parameter. AWS
// rejects that, while kumo returns an empty list.
func lacksParameter(proxy http.Handler, r *http.Request, c *call, body []byte) bool {
	var in struct{ ResourceType, ResourceID string }
	if c.Service != "ssm" || c.Action != "ListTagsForResource" || json.Unmarshal(body, &in) != nil || in.ResourceType != "Parameter" {
		return false
	}
	body, _ = json.Marshal(map[string]string{"Name": in.ResourceID})
	get, out := kumoRequest(r, r.URL, body), newAnswer()
	get.Header.Set("X-Amz-Target", "AmazonSSM.GetParameter")
	proxy.ServeHTTP(out, get)
	return out.status >= 400
}
