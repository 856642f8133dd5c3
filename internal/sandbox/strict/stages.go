package strict

import (
	"path"

	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// A stage of a REST API serves the capture that its deployment took, and later updates of the API reach no
// caller. The emulators keep no captures. The source is "Create a deployment for a REST API" in the
// API Gateway Developer Guide.

// A Capture is the definition of a REST API at the time of a deployment.
type Capture struct {
	Policy       string
	Integrations map[string]string // the URI of each method, by a text such as "GET /orders"
	Authorizers  map[string]string // the URI of each authorizer, by name
}

// A restAPI has the captures of an API, and the deployments of its stages.
type restAPI struct {
	captures map[string]Capture // by deployment ID
	stages   map[string]string  // deployment IDs, by stage name
}

// Served returns what the callers of a REST API's stage get. ok is false if the stage has no deployment.
func (l *Layer) Served(apiID, stage string) (s Capture, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	api := l.restAPIs[apiID]
	s, ok = api.captures[api.stages[stage]]
	return s, ok
}

// trackStages records the effect of a successful call on what stages serve.
func (l *Layer) trackStages(c Call, response []byte) {
	const writes operations = "apigateway: CreateDeployment DeleteDeployment CreateStage UpdateStage DeleteStage DeleteRestApi"
	if c.Emulator == nil || !writes.match(c) {
		return
	}
	id, last, out := path.Base(apiID(c, nil)), path.Base(c.HTTP.URL.Path), wire.Parse(response)
	var taken Capture
	if c.Action == "CreateDeployment" {
		taken = takeCapture(c.Emulator, "/restapis/"+id)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	api, known := l.restAPIs[id]
	if !known {
		api = restAPI{map[string]Capture{}, map[string]string{}}
		l.restAPIs[id] = api
	}
	switch c.Action {
	case "CreateDeployment":
		api.captures[out.Value("id")] = taken
		if stage := c.Body.Value("stageName"); stage != "" {
			api.stages[stage] = out.Value("id")
		}
	case "CreateStage", "UpdateStage":
		api.stages[out.Value("stageName")] = out.Value("deploymentId")
	case "DeleteDeployment":
		delete(api.captures, last)
	case "DeleteStage":
		delete(api.stages, last)
	case "DeleteRestApi":
		delete(l.restAPIs, id)
	}
}

func takeCapture(e Emulator, apiPath string) Capture {
	s := Capture{Policy: e.Get(apiPath).Value("policy"), Integrations: map[string]string{}, Authorizers: map[string]string{}}
	for _, resource := range nodesAt(e.Get(apiPath+"/resources?embed=methods&limit=500"), "item", "*") {
		for _, method := range nodesAt(resource, "resourceMethods", "*") {
			s.Integrations[method.Name+" "+resource.Value("path")] = method.Value("methodIntegration.uri")
		}
	}
	for _, authorizer := range nodesAt(e.Get(apiPath+"/authorizers"), "item", "*") {
		s.Authorizers[authorizer.Value("name")] = authorizer.Value("authorizerUri")
	}
	return s
}
