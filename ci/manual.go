package ci

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/org/cdkd-action/internal/request"
)

// This file translates a request of the manual workflow into the inputs of its command.

// Manual says where the inputs of a manual workflow's step come from. It is zero in any other run.
type Manual struct {
	Step    Name // ManualCheck or ManualRun
	Request request.Request
	// Decided has the text of each input that the request has set, or cleared, instead of the step.
	Decided map[string]string
}

// requestInputs say what to do and to what, or skip a safeguard. Reviewers approve the request, so the step may
// not set them.
var requestInputs = []string{
	"stacks", "all", "exclusively", "allowed-stacks", "yes", "force", "dry-run", "require-approval", "approved-plan",
	"earlier-commit", "allow-older-commit", "resource", "pending", "orphan", "drop-failed", "revert-failed",
	"revert", "accept", "declared-only", "migrate-from-cloudformation",
}

// parseStep is like [given.parse], but first translates the request of a manual command.
func (g given) parseStep(command Name, interactive, fork bool) (*Inputs, []string, error) {
	step := g.command()
	if command != "" || (step != ManualCheck && step != ManualRun) {
		return g.parse(command, interactive, fork)
	}
	r, faults := g.request()
	if faults != nil {
		return nil, nil, &InputError{faults}
	}
	translated := step
	if r.Command != request.Help {
		translated = Name(r.Command)
	}
	decided, fault := g.decide(step, r)
	if fault != nil {
		return nil, nil, &InputError{[]Fault{*fault}}
	}
	manual, merged := Manual{Step: step, Request: r, Decided: map[string]string{}}, given{}
	for _, row := range table {
		entries, isDecided := decided[row.Name]
		if isDecided {
			manual.Decided[row.Name] = strings.Join(entries, "\n")
		} else {
			entries = g[row.Name]
		}
		if entries != nil && row.Of(translated) {
			merged[row.Name] = entries
		}
	}
	in, warnings, err := merged.parse(translated, false, fork)
	if err != nil {
		return nil, warnings, askForYesInRequest(err, translated)
	}
	in.Manual = manual
	return in, warnings, nil
}

// askForYesInRequest rewords a missing confirmation, because the step may not set the input.
func askForYesInRequest(err error, name Name) error {
	invalid, _ := errors.AsType[*InputError](err) // parse returns no other error
	c, _ := commandNamed(name)
	for i, f := range invalid.Faults {
		if f.consent {
			invalid.Faults[i].Input, invalid.Faults[i].Want = "request", fmt.Sprintf("%s %s and needs confirmation; add --yes to the request", name, c.Consent)
		}
	}
	return invalid
}

// command returns the command that the input names, or "".
func (g given) command() Name {
	in := &Inputs{}
	if entries := g["command"]; entries != nil {
		_ = inputNamed("command").fill(in, entries) // parse reports the fault
	}
	return in.Command
}

func inputNamed(name string) Input {
	return table[slices.IndexFunc(table, func(in Input) bool { return in.Name == name })]
}

// request returns the step's request, or what is wrong with it and with the step.
func (g given) request() (_ request.Request, faults []Fault) {
	r, err := request.Parse(strings.Join(g["request"], ""))
	if err != nil {
		faults = append(faults, Fault{Input: "request", Want: err.Error()})
	}
	if len(splitNames(strings.Join(lines(g["target"]...), ","))) != 1 {
		faults = append(faults, Fault{Input: "target", Want: "expected the name of one environment"})
	}
	for _, name := range requestInputs {
		if g[name] != nil && g[name][0] != inputNamed(name).Default {
			faults = append(faults, Fault{Input: name, Want: "remove it from the step, because the request decides it"})
		}
	}
	return r, faults
}

// decide returns the inputs that replace the step's. A nil value clears one.
func (g given) decide(step Name, r request.Request) (given, *Fault) {
	decided := given{}
	for _, f := range r.Flags {
		name, value := f.Name, f.Value
		if name == request.Commit {
			name = "earlier-commit"
		}
		if value == "" {
			value = "true"
		}
		decided[name] = append(decided[name], value)
	}
	delete(decided, request.Account)
	if len(r.Stacks) > 0 {
		list, _ := json.Marshal(r.Stacks) // strings always encode
		decided["stacks"] = []string{string(list)}
	}
	// A bare logical ID could also match a resource of a dependency.
	if len(r.Stacks) > 0 || r.Has("recreate") || r.Has("force-stateful-recreation") {
		decided["exclusively"] = []string{"true"}
	}
	if r.Command == request.Deploy && !r.IsRelease() {
		decided["require-approval"], decided["require-reviewed-plan"] = []string{string(ApprovalAnyChange)}, nil
	}
	if step == ManualCheck || r.OnlyPlans() {
		decided["comment"] = []string{string(CommentOff)}
	}
	if r.Next() != request.Synth { // the job has no assembly
		decided["app"] = nil
	}
	roles := inputNamed("role-arn").list(g["role-arn"], Name(r.Command))
	switch {
	case request.Takes(r.Command, request.Account):
		var fault *Fault
		decided["role-arn"], fault = chooseRole(roles, r.Value(request.Account))
		return decided, fault
	case step == ManualCheck && !r.Has(request.Commit): // it calls nothing, and has no app to choose among roles
		decided["role-arn"] = nil
	}
	return decided, nil
}

// chooseRole returns the role for a command that works in one account. account is "" if the request names none.
func chooseRole(roles []string, account string) ([]string, *Fault) {
	if account == "" && len(roles) < 2 {
		return roles, nil
	}
	var choices []string
	for _, text := range roles {
		role, err := arn.Parse(text)
		if err != nil || !accountID.MatchString(role.AccountID) {
			return roles, nil // parse reports it
		}
		if role.AccountID == account {
			return []string{text}, nil
		}
		choices = append(choices, "--account "+role.AccountID)
	}
	want := "the environment has several accounts; add " + strings.Join(choices, " or ")
	switch {
	case roles == nil:
		want = "--account chooses among the roles in role-arn, but the step has none"
	case account != "":
		want = fmt.Sprintf("the job has no role for account %s; use %s", account, strings.Join(choices, " or "))
	}
	return nil, &Fault{Input: "request", Want: want}
}
