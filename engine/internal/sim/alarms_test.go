package sim

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"

	"github.com/org/cdkd-action/engine"
)

const (
	describeAlarms = "DescribeAlarms"
	// alarmGoesOff puts the CloudWatch alarm that triggers rollbacks into the ALARM state for the
	// rest of the command.
	alarmGoesOff faultKind = "alarm"
)

// alarm is the CloudWatch alarm that every deploy of a [monitored] scenario uses as its rollback
// trigger.
type alarm struct {
	triggers engine.RollbackTriggers
	// served holds the data stores that were in state while a deploy monitored the alarm or the
	// alarm went off. They are assumed to have received production data.
	served  map[*resource]bool
	firedIn *process
}

// monitored is a scenario whose deploys have a rollback trigger.
type monitored struct{ scenario }

func (m monitored) play(w *world) {
	w.alarm = alarm{served: map[*resource]bool{}, triggers: engine.RollbackTriggers{
		AlarmARNs: []string{"arn:aws:cloudwatch:" + region + ":" + accountID + ":alarm:Errors"}, MonitoringTime: 30 * time.Second,
	}}
	m.scenario.play(w)
}

func (m monitored) simpler() (candidates []scenario) {
	for _, s := range m.scenario.simpler() {
		candidates = append(candidates, monitored{s})
	}
	return candidates
}

// TestRollbacksTriggeredByAlarmsKeepInvariants plays sequences in which a deploy's rollback alarm
// goes off, or the deploy is cancelled or killed while it monitors the alarm.
func TestRollbacksTriggeredByAlarmsKeepInvariants(t *testing.T) {
	explore(t, max(*sequenceCount/4, 1), func(seed int) scenario {
		s, r := sequences.Example(seed), rand.New(rand.NewPCG(uint64(seed), 1))
		var steps []step
		for _, st := range s.steps {
			if st.command != "deploy" || r.IntN(3) == 0 {
				steps = append(steps, st)
				continue
			}
			st.app = st.app.without(func(id string) bool { return id == brokenID })
			st.fault, st.unlock = fault{oneOf(r, alarmGoesOff, alarmGoesOff, cancel, killAfter), describeAlarms, 2 + r.IntN(4)}, oneOf(r, unlockMethods...)
			steps = append(steps, st)
			if st.fault.kind != alarmGoesOff || st.noRollback {
				steps = append(steps, oneOf(r, step{command: "rollback"}, step{command: "deploy", app: st.app, fault: fault{alarmGoesOff, describeAlarms, 3}}))
			}
		}
		s.steps = steps
		return monitored{s}
	})
}

func (w *world) describeAlarm(p *process) *cloudwatch.DescribeAlarmsOutput {
	state := types.StateValueOk
	if p.faultedCall != nil && p.fault.kind == alarmGoesOff {
		state, w.alarm.firedIn = types.StateValueAlarm, p
		w.counts["alarms"]++
	}
	if w.alarm.firedIn == p || p.monitoring {
		for _, r := range w.cloud.resources {
			if storeOfType[r.typ] != "" && w.bucket.current(r) != nil {
				w.alarm.served[r] = true
			}
		}
	}
	return &cloudwatch.DescribeAlarmsOutput{MetricAlarms: []types.MetricAlarm{{StateValue: state}}}
}

// checkServed records a violation if a rollback deletes a data store that may have received
// production data while the deploy was monitoring its alarm.
func (w *world) checkServed(e effect, r *resource) {
	p := w.lastWriter
	if e == deleted && w.alarm.served[r] && (p.command == "rollback" || p == w.alarm.firedIn && !(slices.Contains(p.older, r) && p.recreate != nil)) {
		w.violate(dataLost, r, "the rollback of a live release deleted %s", r.id)
	}
}

// undoesUnfinishedDeploy reports whether an alarm went off during the deploy p, and its rollback
// may delete r. Like the rollback command, that rollback also undoes earlier unfinished deploys. It
// may therefore delete r if r is not a data store and no deploy has succeeded since r was created.
func (w *world) undoesUnfinishedDeploy(p *process, r *resource) bool {
	i := slices.Index(w.processes, r.creator)
	return p == w.alarm.firedIn && i >= 0 && storeOfType[r.typ] == "" &&
		!slices.ContainsFunc(w.processes[i:], func(p *process) bool { return p.deployed(stackName) })
}
