package compat

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/sandbox"
)

const ecsARN = "arn:aws:ecs:us-east-1:123456789012:"

// storyECS implements the ECS API for one cluster, with the rules of the API reference. The scheduler is
// in storytasks_test.go.
type storyECS struct {
	account     *storyCloud
	definitions []*ecsDefinition
	services    map[string]*ecsService // by name
	stopped     []ecsTask
	lastID      int
}

type ecsTag struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

type ecsDefinition struct {
	ARN           string         `json:"taskDefinitionArn"`
	Family        string         `json:"family"`
	Status        string         `json:"status"`
	TaskRole      string         `json:"taskRoleArn,omitempty"`
	ExecutionRole string         `json:"executionRoleArn,omitempty"`
	Containers    []ecsContainer `json:"containerDefinitions"`
	Tags          []ecsTag       `json:"-"`
}

type ecsContainer struct {
	Name        string        `json:"name"`
	Image       string        `json:"image"`
	Environment []ecsVariable `json:"environment,omitempty"`
	Secrets     []ecsVariable `json:"secrets,omitempty"`
}

type ecsVariable struct {
	Name      string `json:"name"`
	Value     string `json:"value,omitempty"`
	ValueFrom string `json:"valueFrom,omitempty"`
}

type ecsConfiguration struct {
	Breaker struct {
		Enable   bool `json:"enable"`
		Rollback bool `json:"rollback"`
	} `json:"deploymentCircuitBreaker"`
}

type ecsService struct {
	ARN           string           `json:"serviceArn"`
	Name          string           `json:"serviceName"`
	Status        string           `json:"status"`
	Definition    string           `json:"taskDefinition"`
	Desired       int              `json:"desiredCount"`
	Running       int              `json:"runningCount"`
	Configuration ecsConfiguration `json:"deploymentConfiguration"`
	Deployments   []*ecsDeployment `json:"deployments"` // the primary one first
	CreatedAt     float64          `json:"createdAt"`
	Tags          []ecsTag         `json:"tags,omitempty"`

	network string
	polled  bool     // since the last update or result
	started []string // the images of the current command's deployments
}

type ecsDeployment struct {
	ID          string  `json:"id"`
	Status      string  `json:"status"`
	Definition  string  `json:"taskDefinition"`
	State       string  `json:"rolloutState"`
	Reason      string  `json:"rolloutStateReason"`
	Desired     int     `json:"desiredCount"`
	Pending     int     `json:"pendingCount"`
	Running     int     `json:"runningCount"`
	FailedTasks int     `json:"failedTasks"`
	CreatedAt   float64 `json:"createdAt"`
	UpdatedAt   float64 `json:"updatedAt"`

	failures int
	values   []string // the secrets that its tasks read, as NAME=value
}

type ecsTask struct {
	ARN           string  `json:"taskArn"`
	Definition    string  `json:"taskDefinitionArn"`
	Group         string  `json:"group"`
	StartedBy     string  `json:"startedBy"`
	LastStatus    string  `json:"lastStatus"`
	StopCode      string  `json:"stopCode"`
	StoppedReason string  `json:"stoppedReason"`
	StoppedAt     float64 `json:"stoppedAt"`
}

// An ecsRequest has the members of all requests.
type ecsRequest struct {
	Service, ServiceName, TaskDefinition, ResourceArn string
	Family, FamilyPrefix, DesiredStatus, StartedBy    string
	TaskRoleArn, ExecutionRoleArn                     string
	Services, Tasks                                   []string
	ContainerDefinitions                              []ecsContainer
	DesiredCount                                      *int
	DeploymentConfiguration                           *ecsConfiguration
	NetworkConfiguration                              json.RawMessage
	ForceNewDeployment                                bool
	Tags                                              []ecsTag
}

// An ecsResponse has the members of all responses.
type ecsResponse struct {
	Service        *ecsService    `json:"service,omitempty"`
	Services       []*ecsService  `json:"services,omitempty"`
	Definition     *ecsDefinition `json:"taskDefinition,omitempty"`
	DefinitionARNs []string       `json:"taskDefinitionArns,omitempty"`
	TaskARNs       []string       `json:"taskArns,omitempty"`
	Tasks          []ecsTask      `json:"tasks,omitempty"`
	Tags           []ecsTag       `json:"tags,omitempty"`
}

func ecsNow() float64 { return float64(time.Now().UnixMilli()) / 1000 }

func (e *storyECS) parse(body []byte) (in ecsRequest) {
	e.account.decode(body, &in)
	return in
}

// subject returns the service or the task definition's family that a write names.
func (e *storyECS) subject(body []byte) string {
	in := e.parse(body)
	name, _, _ := strings.Cut(path.Base(cmp.Or(in.Service, in.ServiceName, in.Family, in.TaskDefinition)), ":")
	return name
}

func (e *storyECS) definition(arn string) *ecsDefinition {
	for _, d := range e.definitions {
		if d.ARN == arn {
			return d
		}
	}
	return nil
}

func (e *storyECS) image(definition string) string {
	return e.definition(definition).Containers[0].Image
}

func (e *storyECS) serve(w http.ResponseWriter, r *http.Request, action string, body []byte) {
	out, code := e.answer(action, e.parse(body))
	if code != "" {
		sandbox.Reject(w, r, body, code, "ECS refused "+action+".")
		return
	}
	if storyWrite.MatchString(action) {
		e.mirror(out)
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.1")
	json.NewEncoder(w).Encode(out) // fails only if the client has disconnected
}

// mirror shows a changed resource in Cloud Control, through which the program reads these types.
func (e *storyECS) mirror(out ecsResponse) {
	var typ, id, status string
	var model map[string]any
	var tags []ecsTag
	if d := out.Definition; d != nil {
		typ, id, status, tags = "AWS::ECS::TaskDefinition", d.ARN, d.Status, d.Tags
		model = map[string]any{"TaskDefinitionArn": d.ARN, "Family": d.Family}
	} else {
		s := out.Service
		typ, id, status, tags = "AWS::ECS::Service", s.ARN+"|main", s.Status, s.Tags
		model = map[string]any{"ServiceArn": s.ARN, "Cluster": "main", "ServiceName": s.Name, "TaskDefinition": s.Definition}
	}
	e.account.CloudControl.Remove(region, typ, id)
	if status != "ACTIVE" {
		return
	}
	list := []any{}
	for _, tag := range tags {
		list = append(list, map[string]any{"Key": tag.Key, "Value": tag.Value})
	}
	model["Tags"] = list
	_, err := e.account.CloudControl.Put(region, typ, model)
	if err != nil {
		e.account.t.Error(err)
	}
}

// answer returns a response, or an error code.
func (e *storyECS) answer(action string, in ecsRequest) (out ecsResponse, code string) {
	switch action {
	case "RegisterTaskDefinition":
		out.Definition = e.register(in)
	case "DescribeTaskDefinition", "DeregisterTaskDefinition":
		out.Definition = e.definition(in.TaskDefinition)
		if out.Definition == nil {
			return out, "ClientException"
		}
		if action == "DeregisterTaskDefinition" {
			out.Definition.Status = "INACTIVE"
		}
	case "ListTaskDefinitions":
		for _, d := range slices.Backward(e.definitions) {
			if d.Family == in.FamilyPrefix && d.Status == "ACTIVE" {
				out.DefinitionARNs = append(out.DefinitionARNs, d.ARN)
			}
		}
	case "ListTagsForResource":
		if d := e.definition(in.ResourceArn); d != nil {
			out.Tags = d.Tags
		} else if s := e.services[path.Base(in.ResourceArn)]; s != nil {
			out.Tags = s.Tags
		}
	case "CreateService":
		out.Service, code = e.create(in)
	case "UpdateService", "DeleteService":
		out.Service = e.services[path.Base(in.Service)]
		switch {
		case out.Service == nil:
			code = "ServiceNotFoundException"
		case action == "DeleteService":
			out.Service.Status, out.Service.Deployments, out.Service.Running = "INACTIVE", nil, 0
		default:
			code = e.update(out.Service, in)
		}
	case "DescribeServices":
		out.Services = e.named(in.Services)
	case "ListTasks":
		for _, task := range e.stopped {
			selected := task.Group == "service:"+path.Base(in.ServiceName) || task.StartedBy == in.StartedBy
			if selected && in.DesiredStatus == "STOPPED" {
				out.TaskARNs = append(out.TaskARNs, task.ARN)
			}
		}
	case "DescribeTasks":
		out.Tasks = slices.DeleteFunc(slices.Clone(e.stopped), func(task ecsTask) bool { return !slices.Contains(in.Tasks, task.ARN) })
	default:
		e.account.t.Errorf("the stories' ECS lacks %s", action)
		code = "UnknownOperationException"
	}
	return out, code
}

func (e *storyECS) named(services []string) (found []*ecsService) {
	for _, name := range services {
		if s := e.services[path.Base(name)]; s != nil {
			found = append(found, s)
		}
	}
	return found
}

func (e *storyECS) register(in ecsRequest) *ecsDefinition {
	revision := 1
	for _, d := range e.definitions {
		if d.Family == in.Family {
			revision++
		}
	}
	d := &ecsDefinition{
		ARN: fmt.Sprintf("%stask-definition/%s:%d", ecsARN, in.Family, revision), Family: in.Family, Status: "ACTIVE",
		TaskRole: in.TaskRoleArn, ExecutionRole: in.ExecutionRoleArn, Containers: in.ContainerDefinitions, Tags: in.Tags,
	}
	e.definitions = append(e.definitions, d)
	return d
}

func (e *storyECS) create(in ecsRequest) (s *ecsService, code string) {
	if existing := e.services[in.ServiceName]; existing != nil && existing.Status == "ACTIVE" {
		return nil, "InvalidParameterException"
	}
	s = &ecsService{ARN: ecsARN + "service/main/" + in.ServiceName, Name: in.ServiceName, Status: "ACTIVE", CreatedAt: ecsNow(), Tags: in.Tags}
	code = e.update(s, in)
	if code == "" {
		e.services[s.Name] = s
	}
	return s, code
}

// update starts a deployment only for another task definition or network configuration, or if it is forced.
func (e *storyECS) update(s *ecsService, in ecsRequest) (code string) {
	if s.Status != "ACTIVE" {
		return "ServiceNotActiveException"
	}
	definition, network := cmp.Or(in.TaskDefinition, s.Definition), cmp.Or(string(in.NetworkConfiguration), s.network)
	d := e.definition(definition)
	usable := d != nil && d.Status == "ACTIVE"
	if definition != s.Definition && !usable {
		return "ClientException"
	}
	deploys := definition != s.Definition || network != s.network || in.ForceNewDeployment
	s.Definition, s.network, s.polled = definition, network, false
	s.Desired = *cmp.Or(in.DesiredCount, &s.Desired)
	s.Configuration = *cmp.Or(in.DeploymentConfiguration, &s.Configuration)
	if deploys {
		e.deploy(s)
	}
	return ""
}
