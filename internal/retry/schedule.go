package retry

import "time"

// A Schedule is an exponential backoff: the delay starts at First and doubles up to Cap, for at
// most Retries retries.
type Schedule struct {
	First, Cap time.Duration
	Retries    int
}

// Delay returns the wait before retry k, counted from 0.
func (s Schedule) Delay(k int) time.Duration {
	d := s.First
	for range k {
		if d >= s.Cap {
			break
		}
		d *= 2
	}
	return min(d, s.Cap)
}

// The default schedules of the error classes.
var (
	Generic          = Schedule{First: time.Second, Cap: 8 * time.Second, Retries: 8}
	PropagationProbe = Schedule{First: 250 * time.Millisecond, Cap: 2 * time.Second, Retries: 26}
	NameCooldown     = Schedule{First: 2 * time.Second, Cap: 10 * time.Second, Retries: 8}
)

// Schedules for specific operations.
var (
	// Destroy is for deletes during a destroy.
	Destroy = Schedule{First: 5 * time.Second, Cap: 20 * time.Second, Retries: 3}
	// Reading is for throttled lookups: schemas, dynamic references.
	Reading = Schedule{First: time.Second, Cap: 8 * time.Second, Retries: 4}
)

// A Policy defines which errors are retried and on which schedule.
type Policy struct {
	Classifier
	// Schedule, if set, overrides the default retry schedule of every error class.
	Schedule *Schedule
	// ThrottlesOnly retries only throttling errors, and counts HTTP 503 as throttling.
	ThrottlesOnly bool
	// NameTaken retries a name conflict as a [Cooldown] error, which means that a deleted
	// resource's name is not free yet. Set it when recreating a resource that was just deleted.
	NameTaken bool
	// Updating is set for an update, whose retry does not rebuild the resource.
	Updating bool
	// MaxSleep limits the total delay. Zero means no limit.
	MaxSleep time.Duration
	// RoleWritten, if set, returns when this run last wrote a role, profile or policy on which the resource
	// depends, or the zero time. With indirect, those of its direct dependencies count too. An unlisted
	// refusal of a create or update is retried for a short time after that.
	RoleWritten func(indirect bool) time.Time
	// Released, if set, returns when this run last updated or deleted a user of the resource, or the zero
	// time. An unlisted refusal of a delete that began soon after that is retried a few times.
	Released func() time.Time
	// LeavesPropagation returns a refusal that IAM may have caused at once, as a [PropagationError]. Set it if
	// the caller has yet to restore a policy, and tries again afterwards.
	LeavesPropagation bool
}

// ForCreate is the policy of creates and updates.
func ForCreate(c Classifier) Policy { return Policy{Classifier: c} }

// ForDelete is the policy of deletes in a deploy.
func ForDelete(c Classifier) Policy {
	c.Deleting = true
	return Policy{Classifier: c}
}

// ForDestroy is the policy of deletes in a destroy.
func ForDestroy(c Classifier) Policy {
	c.Deleting = true
	return Policy{Classifier: c, Schedule: &Destroy}
}

// ForRecreate is the policy of the create in a delete-first replacement.
func ForRecreate(c Classifier) Policy {
	return Policy{Classifier: c, NameTaken: true, MaxSleep: 640 * time.Second}
}

// ForReading is the policy of lookups, which retry only throttling.
func ForReading() Policy { return Policy{Schedule: &Reading, ThrottlesOnly: true} }
