package strict

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// UpdateApi merges the members of corsConfiguration into those that an HTTP API has, whereas the
// emulators replace them. The source is the AWS CLI's example for update-api, which sends only the
// origins and gets the earlier headers back.

// corsMembers is an HTTP API's CORS configuration.
type corsMembers map[string]json.RawMessage

// An httpAPI holds the members of an API's requests and responses that concern CORS.
type httpAPI struct {
	ID   string      `json:"apiId"`
	CORS corsMembers `json:"corsConfiguration"`
}

// parseAPI reads a request or a response. A body that is not JSON has no configuration.
func parseAPI(body []byte) (api httpAPI) {
	_ = json.Unmarshal(body, &api)
	return api
}

// corsAfter returns the configuration that a CreateApi or UpdateApi call leads to, or nil if the
// call sends none.
func (l *Layer) corsAfter(c Call) corsMembers {
	if !operations("apigateway: CreateApi UpdateApi").match(c) {
		return nil
	}
	sent := parseAPI(c.Raw).CORS
	if sent == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	merged := corsMembers{}
	maps.Copy(merged, l.cors[c.Resource])
	maps.Copy(merged, sent)
	return merged
}

func (l *Layer) checkCORS(c Call) *Rejection {
	merged := l.corsAfter(c)
	var origins []string
	_ = json.Unmarshal(merged["allowOrigins"], &origins)
	if string(merged["allowCredentials"]) == "true" && slices.Contains(origins, "*") {
		return new(answer(observed.CredentialsForAnyOrigin))
	}
	return nil
}

// mergeCORS puts the merged configuration into the request that the emulator receives.
func (l *Layer) mergeCORS(c Call) {
	merged := l.corsAfter(c)
	if merged == nil {
		return
	}
	// These conversions cannot fail, because corsAfter has parsed the body.
	var request map[string]json.RawMessage
	_ = json.Unmarshal(c.Raw, &request)
	request["corsConfiguration"], _ = json.Marshal(merged)
	body, _ := json.Marshal(request)
	c.HTTP.Body, c.HTTP.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
}

// trackCORS records the configuration that an API has after a successful call.
func (l *Layer) trackCORS(c Call, response []byte) {
	if c.Service != "apigateway" || !strings.HasPrefix(c.HTTP.URL.Path, "/v2/apis") {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	parent, last := path.Split(c.HTTP.URL.Path)
	if c.HTTP.Method == http.MethodDelete && last == "cors" {
		delete(l.cors, path.Base(parent))
	}
	if api := parseAPI(response); api.ID != "" {
		l.cors[api.ID] = api.CORS
	}
}
