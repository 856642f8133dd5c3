package smoke_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
)

// appSyncParts serves AppSync's data sources and functions, which moto lacks. Its routes and members
// are those of the API reference. A function has its name as its ID.
type appSyncParts struct {
	mu    sync.Mutex
	parts map[string]appSyncPart // by path
}

type appSyncPart struct {
	Name            string          `json:"name"`
	Type            string          `json:"type,omitempty"`
	DataSourceName  string          `json:"dataSourceName,omitempty"`
	Code            string          `json:"code,omitempty"`
	Runtime         json.RawMessage `json:"runtime,omitempty"`
	FunctionVersion string          `json:"functionVersion,omitempty"`
	FunctionARN     string          `json:"functionArn,omitempty"`
}

// withAppSyncParts passes all other requests to next.
func withAppSyncParts(next http.Handler) http.Handler {
	a := &appSyncParts{parts: map[string]appSyncPart{}}
	routes := http.NewServeMux()
	for kind, member := range map[string]string{"datasources": "dataSource", "functions": "functionConfiguration"} {
		serve := func(w http.ResponseWriter, q *http.Request) { a.serve(w, q, kind, member) }
		routes.HandleFunc("POST /v1/apis/{api}/"+kind, serve)
		routes.HandleFunc("/v1/apis/{api}/"+kind+"/{id}", serve)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		// As a fallback route, next would get cleaned paths, which changes S3's keys.
		if _, route := routes.Handler(q); route != "" {
			routes.ServeHTTP(w, q)
			return
		}
		next.ServeHTTP(w, q)
	})
}

func (a *appSyncParts) serve(w http.ResponseWriter, q *http.Request, kind, member string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	refuse := func(status int, code, message string) {
		w.Header().Set("X-Amzn-Errortype", code)
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"message": %q}`, message)
	}
	path := q.URL.Path
	part, exists := a.parts[path]
	isCreate := q.PathValue("id") == ""
	if !exists && !isCreate {
		refuse(http.StatusNotFound, "NotFoundException", path+" not found")
		return
	}
	switch q.Method {
	case http.MethodDelete:
		delete(a.parts, path)
	case http.MethodPost:
		part = appSyncPart{}
		if err := json.NewDecoder(q.Body).Decode(&part); err != nil {
			refuse(http.StatusBadRequest, "BadRequestException", err.Error())
			return
		}
		if part.Runtime != nil && part.FunctionVersion != "" { // hashicorp/terraform-provider-aws#32263
			refuse(http.StatusBadRequest, "BadRequestException", "a function with a runtime cannot have a version")
			return
		}
		if isCreate {
			path += "/" + part.Name
		}
		if kind == "functions" {
			part.FunctionARN = "arn:aws:appsync:eu-west-1:" + account + ":" + path[len("/v1/"):]
		}
		a.parts[path] = part
	}
	json.NewEncoder(w).Encode(map[string]appSyncPart{member: part})
}
