package compat

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// This file is the scheduler of storyECS. As the ECS Developer Guide describes, a task pulls its image and
// reads its secrets once, with the execution role, and is stopped if it fails its target group's health
// check. A story's container says what else it does:
//
//	the image "missing"  cannot be pulled
//	NEEDS=ACTION         it exits unless the task role grants that action
//	HEALTH=PATH          it answers only that health check
//	FLAKY=yes            the first task of each deployment fails

const (
	tasksFailing = "failing"
	// breakerThreshold is the circuit breaker's minimum, which applies to the stories' small services.
	breakerThreshold = 3
)

func (e *storyECS) newID() string {
	e.lastID++
	return fmt.Sprint(e.lastID)
}

// deploy starts a deployment. Earlier ones keep their running tasks until it completes.
func (e *storyECS) deploy(s *ecsService) {
	d := &ecsDeployment{
		ID: "ecs-svc/" + e.newID(), Definition: s.Definition, Desired: s.Desired, Pending: s.Desired, CreatedAt: ecsNow(),
		values: e.readSecrets(s.Definition),
	}
	s.promote(d, "ECS deployment "+d.ID+" in progress.")
	if e.account.current.instant {
		e.finishRollout(s)
		return
	}
	s.started = append(s.started, e.image(s.Definition))
}

// promote makes a deployment the primary one.
func (s *ecsService) promote(d *ecsDeployment, reason string) {
	others := slices.DeleteFunc(s.Deployments, func(other *ecsDeployment) bool { return other == d })
	for _, other := range others {
		other.Status, other.Pending = "ACTIVE", 0
	}
	d.Status, d.State, d.Reason, d.UpdatedAt = "PRIMARY", "IN_PROGRESS", reason, ecsNow()
	s.Definition, s.Deployments = d.Definition, append([]*ecsDeployment{d}, others...)
}

// rollingOut is false for a failed deployment, which launches no more tasks.
func (s *ecsService) rollingOut() bool {
	return s.Status == "ACTIVE" && s.Deployments[0].State == "IN_PROGRESS"
}

// poll notes a DescribeServices request, and reports whether a rollout that it names is due to move.
func (e *storyECS) poll(body []byte) (due bool) {
	for _, s := range e.named(e.parse(body).Services) {
		due = due || s.polled && s.rollingOut()
		s.polled = true
	}
	return due
}

// delayRetries makes each failing rollout wait for two more polls. Otherwise, a single read could
// complete it just after a write has repaired it.
func (e *storyECS) delayRetries() {
	for _, s := range e.services {
		if s.rollingOut() && s.Deployments[0].failing() {
			s.polled = false
		}
	}
}

func (d *ecsDeployment) failing() bool { return d.failures >= breakerThreshold }

// advance moves all rollouts that the program waits for, so that none wins a race. It returns their
// new results.
func (e *storyECS) advance() string {
	var results []string
	for _, name := range slices.Sorted(maps.Keys(e.services)) {
		s := e.services[name]
		if !s.polled || !s.rollingOut() {
			continue
		}
		d := s.Deployments[0]
		wasFailing := d.failing()
		result := e.launch(s)
		repeated := wasFailing && result == tasksFailing
		if result != "" && !repeated {
			results = append(results, e.image(d.Definition)+":"+result)
		}
	}
	return strings.Join(results, "+")
}

// launch tries to start the primary deployment's tasks. It returns "" if it is too early for a result.
func (e *storyECS) launch(s *ecsService) (result string) {
	d := s.Deployments[0]
	d.Pending = 0
	if d.failures > 0 {
		d.values = e.readSecrets(d.Definition)
	}
	if e.variable(d.Definition, "FLAKY") != "" && d.failures == 0 {
		e.stop(s, "TaskFailedToStart", "Timeout waiting for network interface provisioning to complete.")
		d.Pending = d.Desired
		return ""
	}
	code, reason := e.obstacle(d.Definition)
	if code == "" || d.Running == d.Desired {
		d.State, d.Reason, d.Running, d.FailedTasks = "COMPLETED", "ECS deployment "+d.ID+" completed.", d.Desired, 0
		s.Deployments, s.Running = s.Deployments[:1], d.Running
		return "completed"
	}
	for range breakerThreshold {
		e.stop(s, code, reason)
	}
	if !s.Configuration.Breaker.Enable {
		return tasksFailing
	}
	d.State, d.Reason = "FAILED", "ECS deployment circuit breaker: tasks failed to start."
	if previous := s.serving(); previous != nil && s.Configuration.Breaker.Rollback {
		s.promote(previous, "ECS deployment circuit breaker: rolling back to deploymentId "+previous.ID+".")
		s.polled = false
	}
	return "failed"
}

// serving returns the deployment that last completed, or nil.
func (s *ecsService) serving() *ecsDeployment {
	for _, d := range s.Deployments {
		if d.Running > 0 {
			return d
		}
	}
	return nil
}

// stop adds a stopped task to the primary deployment. A container that exits has reached RUNNING, so
// failedTasks need not count it.
func (e *storyECS) stop(s *ecsService, code, reason string) {
	d := s.Deployments[0]
	d.failures++
	if code != "EssentialContainerExited" || s.Configuration.Breaker.Enable {
		d.FailedTasks++
	}
	e.stopped = append(e.stopped, ecsTask{
		ARN: ecsARN + "task/main/" + e.newID(), Definition: d.Definition, Group: "service:" + s.Name, StartedBy: d.ID,
		LastStatus: "STOPPED", StopCode: code, StoppedReason: reason, StoppedAt: ecsNow(),
	})
}

// obstacle returns the stop code and the reason with which a new task would stop now, if any.
func (e *storyECS) obstacle(definition string) (code, reason string) {
	d := e.definition(definition)
	if e.image(definition) == "missing" {
		return "TaskFailedToStart", "CannotPullContainerError: pull image manifest has been retried 1 time(s)"
	}
	for _, secret := range d.Containers[0].Secrets {
		if !slices.Contains(e.account.grants(path.Base(d.ExecutionRole)), secretReader(secret)) {
			return "TaskFailedToStart", "ResourceInitializationError: unable to pull secrets or registry auth"
		}
	}
	if needs := e.variable(definition, "NEEDS"); needs != "" && !slices.Contains(e.account.grants(path.Base(d.TaskRole)), needs) {
		return "EssentialContainerExited", "Essential container in task exited"
	}
	if health := e.variable(definition, "HEALTH"); health != "" && health != e.account.healthCheck() {
		return "ServiceSchedulerInitiated", "Task failed ELB health checks"
	}
	return "", ""
}

func (e *storyECS) variable(definition, name string) string {
	for _, v := range e.definition(definition).Containers[0].Environment {
		if v.Name == name {
			return v.Value
		}
	}
	return ""
}

// secretReader returns the action with which ECS reads a container's secret.
func secretReader(secret ecsVariable) string {
	if strings.Contains(secret.ValueFrom, ":secretsmanager:") {
		return "secretsmanager:GetSecretValue"
	}
	return "ssm:GetParameters"
}

func (e *storyECS) readSecrets(definition string) (values []string) {
	for _, secret := range e.definition(definition).Containers[0].Secrets {
		read := e.account.secretValue
		if secretReader(secret) == "ssm:GetParameters" {
			read = e.account.parameterValue
		}
		values = append(values, secret.Name+"="+read(secret.ValueFrom))
	}
	return values
}

// finishRollout launches tasks until the service's rollout has ended, or is stuck.
func (e *storyECS) finishRollout(s *ecsService) {
	for result := ""; result != tasksFailing && s.rollingOut(); {
		result = e.launch(s)
	}
}

// finishCommand lets the remaining rollouts run, and returns the facts about the command's deployments.
func (e *storyECS) finishCommand() map[string]string {
	facts := map[string]string{}
	for name, s := range e.services {
		e.finishRollout(s)
		if s.started != nil {
			facts["started:"+name] = strings.Join(s.started, ",")
		}
		s.started, s.polled = nil, false
	}
	return facts
}

// addHoldings adds the active task definitions, and each service's definition and running tasks.
func (e *storyECS) addHoldings(facts map[string]string) {
	images := map[string][]string{}
	for _, d := range e.definitions {
		if d.Status == "ACTIVE" {
			images[d.Family] = append(images[d.Family], e.image(d.ARN))
			facts["definitions:"+d.Family] = strings.Join(images[d.Family], ",")
		}
	}
	for name, s := range e.services {
		if s.Status != "ACTIVE" {
			continue
		}
		facts["service:"+name] = e.image(s.Definition) + "," + s.Deployments[0].State
		if d := s.serving(); d != nil {
			facts["tasks:"+name] = strings.Join(append([]string{e.image(d.Definition)}, d.values...), ",")
		}
	}
}
