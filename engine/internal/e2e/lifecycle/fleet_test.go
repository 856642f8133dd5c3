package lifecycle_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/internal/enginetest"
)

// A fleet emulates the rolling deployments of a release's ECS services, as the ECS API reference
// describes them. A deployment advances each time that its service is described. The fleet records
// "ID RolledOut" and "ID TaskFailed" among the release's calls.
type fleet struct {
	release *release
	// starts reports whether tasks of a definition can start now. If it is nil, all can.
	starts func(taskDefinition string) bool
	// crashes means that failing tasks reach RUNNING first, so that failedTasks does not count them.
	crashes bool
	// breaker makes a deployment fail at its first failed task. The service then returns to the last
	// complete deployment, unless breakerStays is set.
	breaker, breakerStays bool
	// paused, if set, stops a service's deployment from advancing while it returns true.
	paused  func(logicalID string) bool
	onPoll  func() // optional
	desired int

	mu       sync.Mutex
	services map[string]*service
	clock    int
}

type service struct {
	name        string
	deployments []*deployment // the primary one is first
	serving     *deployment
}

type deployment struct {
	ID             string `json:"id"`
	Status         string `json:"status"`
	TaskDefinition string `json:"taskDefinition"`
	RolloutState   string `json:"rolloutState"`
	DesiredCount   int    `json:"desiredCount"`
	RunningCount   int    `json:"runningCount"`
	FailedTasks    int    `json:"failedTasks"`
	UpdatedAt      int64  `json:"updatedAt"`

	polls, stopped int
	stoppedByUser  int // 40 minutes ago
}

// startFleet takes over the release's services, which run the task definition of version 0.
func (r *release) startFleet() *fleet {
	f := &fleet{release: r, services: map[string]*service{}, desired: 1}
	r.answer = f.answer
	return f
}

func (f *fleet) promote(s *service, d *deployment) {
	f.clock++
	d.Status, d.RolloutState, d.polls, d.UpdatedAt = "PRIMARY", "IN_PROGRESS", 0, time.Now().Unix()+int64(f.clock)
	s.deployments = slices.DeleteFunc(s.deployments, func(other *deployment) bool { return other == d })
	for _, other := range s.deployments {
		other.Status = "ACTIVE"
	}
	s.deployments = slices.Insert(s.deployments, 0, d)
}

func (f *fleet) deploy(s *service, taskDefinition string) {
	f.promote(s, &deployment{ID: fmt.Sprint("ecs-svc/", f.clock), TaskDefinition: taskDefinition, DesiredCount: f.desired})
}

func (f *fleet) complete(s *service) {
	d := s.deployments[0]
	d.RolloutState, d.RunningCount, d.FailedTasks = "COMPLETED", f.desired, 0
	s.serving, s.deployments = d, s.deployments[:1]
}

func (f *fleet) advance(logicalID string, s *service) {
	d := s.deployments[0]
	// After repeated failures, ECS delays further launches for longer than any test waits.
	throttled := d.stopped >= max(2, f.desired)
	if d.RolloutState != "IN_PROGRESS" || throttled || f.paused != nil && f.paused(logicalID) {
		return
	}
	if d == s.serving || f.starts == nil || f.starts(d.TaskDefinition) {
		d.polls++
		if d.polls == 3 {
			f.complete(s)
			f.note(logicalID + " RolledOut")
		}
		return
	}
	d.stopped++
	f.note(logicalID + " TaskFailed")
	if !f.crashes {
		d.FailedTasks++
	}
	if f.breaker {
		d.RolloutState = "FAILED"
	}
	if f.breaker && !f.breakerStays {
		f.promote(s, s.serving)
	}
}

func (f *fleet) note(event string) {
	f.release.record("+" + event)
	f.release.record("-" + event)
}

func (f *fleet) answer(call string, r *http.Request) *http.Response {
	logicalID, action, _ := strings.Cut(call, " ")
	if !slices.Contains([]string{"CreateService", "UpdateService", "DeleteService", "DescribeServices", "ListTasks", "DescribeTasks"}, action) {
		return nil
	}
	var in struct {
		TaskDefinition     string
		ForceNewDeployment bool
		Tasks              []string
	}
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
		f.release.T.Error(err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.services[logicalID]
	if s == nil {
		s = &service{name: "Slow-" + logicalID}
		f.services[logicalID] = s
		if action != "CreateService" {
			f.deploy(s, f.release.ecs.running)
			f.complete(s)
		}
	}
	w := httptest.NewRecorder()
	switch action {
	case "CreateService":
		f.deploy(s, in.TaskDefinition)
		fmt.Fprintf(w, `{"service": %s}`, f.describe(s))
	case "UpdateService":
		if in.ForceNewDeployment {
			f.note(logicalID + " Forced")
		}
		if current := s.deployments[0].TaskDefinition; in.ForceNewDeployment || in.TaskDefinition != "" && in.TaskDefinition != current {
			f.deploy(s, cmp.Or(in.TaskDefinition, current))
		}
		fmt.Fprintf(w, `{"service": %s}`, f.describe(s))
	case "DeleteService":
		s.deployments = nil
		fmt.Fprint(w, `{}`)
	case "DescribeServices":
		if s.deployments == nil {
			fmt.Fprint(w, `{"services": []}`)
			break
		}
		if f.onPoll != nil {
			f.onPoll()
		}
		f.advance(logicalID, s)
		fmt.Fprintf(w, `{"services": [%s]}`, f.describe(s))
	case "ListTasks":
		var tasks []string
		for _, d := range s.deployments {
			tasks = append(tasks, slices.Repeat([]string{strconv.Quote(d.ID)}, d.stopped)...)
			tasks = append(tasks, slices.Repeat([]string{strconv.Quote("earlier " + d.ID)}, d.stoppedByUser)...)
		}
		fmt.Fprintf(w, `{"taskArns": [%s]}`, strings.Join(tasks, ","))
	case "DescribeTasks":
		for i, id := range in.Tasks {
			in.Tasks[i] = fmt.Sprintf(`{"startedBy": %q, "stoppedReason": "Essential container in task exited"}`, id)
			if id, earlier := strings.CutPrefix(id, "earlier "); earlier {
				in.Tasks[i] = fmt.Sprintf(`{"startedBy": %q, "stoppedReason": "Task stopped by user", "stoppedAt": %d}`, id, time.Now().Add(-40*time.Minute).Unix())
			}
		}
		fmt.Fprintf(w, `{"tasks": [%s]}`, strings.Join(in.Tasks, ","))
	}
	return w.Result()
}

func (f *fleet) describe(s *service) string {
	running := 0
	if s.serving != nil {
		running = s.serving.RunningCount
	}
	return fmt.Sprintf(`{"serviceArn": "arn:aws:ecs:us-east-1:123456789012:service/main/%s", "status": "ACTIVE",
		"taskDefinition": %q, "desiredCount": %d, "runningCount": %d, "deployments": %s}`,
		s.name, s.deployments[0].TaskDefinition, f.desired, running, enginetest.Must(json.Marshal(s.deployments)))
}

// isOld reports whether a task definition is that of version 0.
func isOld(taskDefinition string) bool { return strings.HasSuffix(taskDefinition, ":1") }

// oldTasksNeed lets the tasks of version 0 start only after a call has been answered.
func (f *fleet) oldTasksNeed(call string) {
	f.starts = func(taskDefinition string) bool { return !isOld(taskDefinition) || f.release.answered(call) }
}

func (f *fleet) wantOldTasks() {
	f.release.T.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, s := range f.services {
		if d := s.deployments[0]; d != s.serving || !isOld(d.TaskDefinition) {
			f.release.T.Errorf("%s serves %s:\n%s", id, s.serving.TaskDefinition, &f.release.Output)
		}
	}
}
