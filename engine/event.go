package engine

import "github.com/org/cdkd-action/engine/internal/stack/run"

// An Event reports progress to Config.Observe. Text and Plan contain no secrets.
type Event = run.Event

// An EventKind is the type of an Event.
type EventKind = run.EventKind

// The kinds of events. See [run.EventKind] for the fields that each one sets.
const (
	RunStarted        = run.RunStarted
	StackStarted      = run.StackStarted
	StackPlanned      = run.StackPlanned
	StackFinished     = run.StackFinished
	LockRequested     = run.LockRequested
	LockWaiting       = run.LockWaiting
	AssetPublished    = run.AssetPublished
	ResourceStarted   = run.ResourceStarted
	ResourceSucceeded = run.ResourceSucceeded
	ResourceFailed    = run.ResourceFailed
	ResourceLetGo     = run.ResourceLetGo
	ResourceRetained  = run.ResourceRetained
	ResourceSkipped   = run.ResourceSkipped
	ResourceWaiting   = run.ResourceWaiting
	ResourceLog       = run.ResourceLog
	ResourceStatus    = run.ResourceStatus
	ResourceOver      = run.ResourceOver
	RollbackStarted   = run.RollbackStarted
	RollbackFinished  = run.RollbackFinished
	AppWarning        = run.AppWarning
	AppError          = run.AppError
	ConfigWarning     = run.ConfigWarning
	Detail            = run.Detail
	Notice            = run.Notice
	Warning           = run.Warning
)
