package sandbox

import (
	"encoding/json"
	"net/http"
)

// parameterTags is alarmTags for a parameter of Systems Manager.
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
