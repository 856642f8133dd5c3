package engine

import "github.com/org/cdkd-action/engine/internal/alarm"

// RollbackTriggers roll a deploy back if a CloudWatch alarm goes off before its cleanup.
type RollbackTriggers = alarm.Triggers
