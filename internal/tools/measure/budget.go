package main

import (
	"slices"
	"time"

	"github.com/org/cdkd-action/internal/sandbox"
)

// A budget limits the number of a run's AWS requests, and of its sequential round trips (chain).
// [needed] first removes the requests that depend on timing. Where no performance target was set, a
// budget is the measured value. Do not raise a budget without a reason.
type budget struct{ requests, chain int }

// budgets holds the limits for each run, by name. TestSequentialRoundTripsStayWithinBudget checks
// the round trips on a virtual clock. It turns off the reads for the drift baseline, because a rate
// limit spaces them out, which makes them look sequential.
var budgets = map[string]budget{
	// A first deploy takes 11 round trips, or up to 13 if state saves are still in progress when
	// the last resource finishes.
	first.name:    {requests: 183, chain: 13},
	noChange.name: {requests: 10, chain: 3},
	// Two of the requests, which run concurrently with others, clean up old S3 versions of the lock
	// file.
	updateEight.name: {requests: 42, chain: 8},
	updateOne.name:   {requests: 21, chain: 8},
	// 40 of the requests check that the run still holds its lock, before it deletes a data store.
	destroyAll.name: {requests: 120, chain: 11},

	// The budget allows for a second write of the rollback journal, which is needed if the first
	// write was incomplete.
	cancel.name: {requests: 13, chain: 6},

	"serverless, first deploy": {requests: 67, chain: 15},
	"serverless, no change":    {requests: 9, chain: 5},
	"serverless, destroy":      {requests: 58, chain: 19}, // 4 requests check that the lock is still held
	"webapp, first deploy":     {requests: 94, chain: 40},
	"ecs, first deploy":        {requests: 85, chain: 40},
	"ec2, first deploy":        {requests: 79, chain: 40},
	"cloudfront, first deploy": {requests: 27, chain: 12},
	"cloudfront, destroy":      {requests: 35, chain: 19}, // 2 requests check that the lock is still held
	"nested, no change":        {requests: 62, chain: 6},  // the nested stacks' state files are read concurrently

	// For previews, the requests include those for the role and to GitHub. The round trips do not:
	// they add 6 to a deploy, and saving a late drift baseline adds 1. Only the smallest app has
	// request budgets, which are checked in real time.
	"api, first deploy":     {chain: 96},
	"api, no change":        {chain: 16},
	"api, code push":        {chain: 27},
	"api, sweep":            {chain: 105},
	"containers, no change": {chain: 13},
	"containers, code push": {chain: 26},
	"routes, no change":     {chain: 9},
	"routes, code push":     {chain: 29},
	"references, code push": {chain: 19},
	"worker, first deploy":  {requests: 100, chain: 34},
	"worker, no change":     {requests: 33, chain: 10},
	"worker, code push":     {requests: 46, chain: 17},
	"worker, sweep":         {requests: 96, chain: 42},

	// These runs download the state file of each of the bucket's 300 unrelated stacks once.
	crowdedBucket[1].name: {requests: 380, chain: 29},
	crowdedBucket[3].name: {requests: 430, chain: 40},

	// Two of the first plan's requests list the other stacks, for names that are in use and for a renamed
	// stack. One checks the managed policy that all roles share.
	"5,000 resources, plan":                      {requests: 9, chain: 7},
	"5,000 resources, plan of a change of 1,000": {requests: 4, chain: 3},
	"150 resources, no change":                   {requests: 10, chain: 4},

	// An automatic rollback may take 1.5 times the round trips of its deploy, and the command twice.
	"100 updates, deploy":                  {chain: 19},
	"100 updates, automatic rollback":      {chain: 27},
	"100 updates, `rollback`":              {chain: 36},
	"100 replacements, deploy":             {chain: 72},
	"100 replacements, automatic rollback": {chain: 103},
	"100 replacements, `rollback`":         {chain: 138},
	"20 stacks, drift":                     {chain: 50},

	// These runs check each stack's owner, as the CLI does. See TestRunsOnManyStacksStayWithinBudget.
	"12 new stacks":                    {chain: 24},
	"12 stacks, new code":              {chain: 34},
	"12 stacks, `destroy --dry-run`":   {chain: 20},
	"12 stacks, `permissions`":         {chain: 30},
	"20 stacks, `diff`":                {chain: 4},
	"20 stacks, `sweep --dry-run`":     {chain: 10},
	"16 stacks, `diff` with old moves": {chain: 4},

	"20 stacks, `refactor --write`":             {chain: 20},
	"20 stacks, `refactor --write` of a rename": {chain: 20},

	// This run takes 40 round trips if stack-concurrency counts new stacks.
	queueStacks.name: {requests: 503, chain: 30},
}

// A lambdaBudget limits a run under [awsModel], on a virtual clock. Its requests include the polls
// and the rejected calls, which vary a little with the jitter of retries.
type lambdaBudget struct {
	requests, throttled int
	time                time.Duration // of what the run's lower bound covers
}

var lambdaBudgets = map[string]lambdaBudget{
	newCode.name:      {requests: 450, throttled: 10, time: 4700 * time.Millisecond},
	slowUpdates.name:  {requests: 860, throttled: 10, time: 9 * time.Second},
	newVersions.name:  {requests: 950, throttled: 80, time: 13 * time.Second},
	newSettings.name:  {requests: 750, throttled: 10, time: 13 * time.Second},
	littleQuota.name:  {requests: 700, throttled: 150, time: 45 * time.Second},
	twentyStacks.name: {requests: 790, throttled: 10, time: 16 * time.Second},
	defaultLimit.name: {requests: 790, throttled: 10, time: 13 * time.Second},
}

// typicalFirstDeploy limits the first deploy of the app "api" under [awsModel].
const typicalFirstDeploy = 50 * time.Second

func hasBudget(c runSpec) bool { return budgets[c.name] != budget{} }

func hasRequestBudget(c runSpec) bool { return budgets[c.name].requests > 0 }

// lastLedgerWrite returns log with only the last write of the create-token ledger,
// create-tokens.json, because the number of those writes depends on the machine's load. The
// round-trip budgets are checked on a virtual clock, so they still count every write.
func lastLedgerWrite(log []sandbox.Request) []sandbox.Request {
	isWrite := func(r sandbox.Request) bool { return purpose(r) == "PutObject create-tokens.json" }
	kept := slices.DeleteFunc(slices.Clone(log), isWrite)
	for _, r := range slices.Backward(log) {
		if isWrite(r) {
			return append(kept, r)
		}
	}
	return kept
}
