package ci

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// A Command describes one subcommand: its name, arguments and validation.
type Command struct {
	Name        Name
	Alias       string // a CLI alternative for the last word of Name
	Description string
	// MinStacks and MaxStacks bound how many stacks can be named; a MaxStacks
	// of -1 is no bound.
	MinStacks, MaxStacks int
	// Takes names the positional arguments if they are not stacks.
	Takes string
	// Consent says what the command does that the user must confirm, such as "deletes assets". It
	// is "" if no confirmation is needed.
	Consent string
	// needsConfirmation reports whether the user must confirm the command for the given inputs. If
	// it is nil, a command with a Consent text always needs confirmation.
	needsConfirmation func(*Inputs) bool
	// validate, if set, validates combinations of inputs. It returns the name of the invalid input
	// and an error message, or empty strings if all are valid.
	validate func(*Inputs) (input, want string)
	// TerminalOnly commands cannot be the Action's input "command".
	TerminalOnly bool
	// ActionOnly commands are not in the CLI.
	ActionOnly bool
	// examples are argument lists for the help.
	examples []string
	traits   Traits
	// modify, if set, changes the traits that depend on other inputs.
	modify func(*Inputs, *Traits)
}

// commands lists all commands in the order of the help.
var commands = []Command{
	{Name: Deploy, MaxStacks: -1,
		traits:      Traits{Source: FromApp, Reports: true},
		Description: "Deploy stacks. A failed deploy is rolled back.",
		examples:    []string{"'**'", "Api --parameters Size=large --outputs-file outputs.json", "'Prod/**' --app cdk.out --dry-run"}},
	{Name: Diff, MaxStacks: -1,
		traits:      Traits{Source: FromApp, ReadOnly: true, DefaultsToAll: true, Reports: true},
		Description: "Show the changes that a deploy would make.",
		examples:    []string{"--app cdk.out", "'Prod/**' --fail-on data-loss"}},
	{Name: Check, MaxStacks: -1,
		traits:      Traits{Source: FromApp, ReadOnly: true, DefaultsToAll: true},
		Description: "Check that the plan matches the pull request comment. Changes nothing. If the plans differ, the outcome is `plan-changed`.",
		examples:    []string{"'**'"}},
	{Name: Drift, MaxStacks: -1, Consent: "changes resources or their state",
		traits: Traits{Source: FromApp},
		modify: func(in *Inputs, t *Traits) {
			t.ReadOnly = !in.Accept && !in.Revert
			if in.App == "" && (in.All || len(in.Stacks) > 0) {
				t.Source = FromState
			}
		},
		Description:       "Detect differences between state and AWS. Exits with 1 if there is drift, and with 2 if a resource could not be checked. Unless you set `app`, stack names and `all` refer to the deployed stacks, and the app is not run.",
		examples:          []string{"--all", "Api --revert --declared-only"},
		needsConfirmation: func(in *Inputs) bool { return (in.Accept || in.Revert) && !in.DryRun },
		validate: func(in *Inputs) (string, string) {
			if in.Accept && in.Revert {
				return "revert", "set either accept or revert, not both"
			}
			if in.DryRun && !in.Accept && !in.Revert {
				return "dry-run", "requires accept or revert; drift alone changes nothing"
			}
			if in.DeclaredOnly && !in.Revert {
				return "declared-only", "requires revert"
			}
			if len(in.Resources) > 0 && !in.Accept && !in.Revert {
				return "resource", "requires accept or revert; drift alone checks whole stacks"
			}
			hasName := slices.ContainsFunc(in.Stacks, func(entry string) bool { return !strings.Contains(entry, "*") })
			if len(in.RoleARNs) > 1 && hasName && in.App == "" {
				return "role-arn", "several roles require app or patterns with *, because the app determines each stack's account"
			}
			return "", ""
		}},
	{Name: Destroy, MaxStacks: -1, Consent: "deletes the resources of the stacks",
		traits:            Traits{Source: FromApp, Destroys: true, Reports: true},
		Description:       "Delete stacks and their resources.",
		examples:          []string{"'Dev/**' --dry-run", "Api --yes"},
		needsConfirmation: func(in *Inputs) bool { return !in.DryRun }},
	{Name: Synth, Alias: "synthesize", MaxStacks: -1,
		traits:      Traits{Source: FromApp, ReadOnly: true, Describes: true},
		Description: "Synthesize and validate the app. Prints the template if one stack is selected, otherwise lists the stacks.",
		examples:    []string{"Api", "--quiet --context stage=prod"}},
	{Name: List, Alias: "ls", MaxStacks: -1,
		traits:      Traits{Source: FromApp, ReadOnly: true, Describes: true},
		Description: "List the app's stacks in dependency order. In a workflow, the outputs `matrix` and `waves` can drive a job matrix.",
		examples:    []string{"--long"}},
	{Name: Publish, MaxStacks: -1,
		traits:      Traits{Source: FromApp},
		Description: "Publish file and image assets without deploying.",
		examples:    []string{"'**'"}},
	{Name: Rollback, MaxStacks: 1, Consent: "reverts updates and deletes new resources",
		traits:            Traits{Source: FromState, One: true, AllowsByName: true, Reports: true},
		Description:       "Undo a failed or cancelled deploy. To undo a successful one, deploy a revert or the earlier commit.",
		examples:          []string{"Api --dry-run", "Api"},
		needsConfirmation: func(in *Inputs) bool { return !in.Force && !in.DryRun && len(in.DropFailed) == 0 },
		validate: func(in *Inputs) (string, string) {
			if len(in.DropFailed) > 0 && (in.RevertFailed || len(in.Orphan) > 0) {
				return "drop-failed", "cannot be combined with revert-failed or orphan"
			}
			return "", ""
		}},
	{Name: OrphanPaths, Takes: "PATH", MinStacks: 1, MaxStacks: -1, Consent: "removes resources from state",
		traits:            Traits{Source: FromApp},
		Description:       "Remove constructs from state and keep their resources in AWS. Where other resources in state refer to them, the references are replaced by their current values.",
		examples:          []string{"Shop/Orders --dry-run"},
		needsConfirmation: func(in *Inputs) bool { return !in.DryRun }},
	{Name: Refactor, MaxStacks: -1, Consent: "moves resources in state",
		traits:            Traits{Source: FromApp, DefaultsToAll: true},
		modify:            func(in *Inputs, t *Traits) { t.ReadOnly = in.Write },
		Description:       "Keep renamed or moved resources. With `write`, it records the detected moves in the mapping file. Without `write`, it applies that file to state without deploying, and finishes any interrupted moves.",
		examples:          []string{"--write", "--write --resource Shop.Orders=Data.Sales", "--override-file moves.json --yes"},
		needsConfirmation: func(in *Inputs) bool { return !in.DryRun && !in.Force && !in.Write },
		validate: func(in *Inputs) (string, string) {
			sources := map[string]bool{}
			for _, entry := range in.Resources {
				switch from, to, _ := strings.Cut(entry, "="); {
				case !in.Write:
					return "resource", "requires write"
				case to == "" || strings.Contains(from, ".") != strings.Contains(to, "."):
					return "resource", "expected Stack.OldID=Stack.NewID or OldStack=NewStack, got " + quoteValue(entry)
				case sources[from]:
					return "resource", "duplicate source " + quoteValue(from)
				default:
					sources[from] = true
				}
			}
			return "", ""
		}},
	{Name: Import, MaxStacks: -1, Consent: "adds resources to the stack's state",
		traits:            Traits{Source: FromApp},
		Description:       "Import existing resources into a stack. The resources are not changed.",
		examples:          []string{"Api --resource Uploads=my-bucket", "'Dev/**' --migrate-from-cloudformation --dry-run"},
		needsConfirmation: func(in *Inputs) bool { return !in.DryRun },
		validate: func(in *Inputs) (string, string) {
			if in.ResourceMapping != "" && in.ResourceMappingInline != "" {
				return "resource-mapping-inline", "cannot be combined with resource-mapping"
			}
			if len(in.Stacks) > 1 && !in.FromCloudFormation {
				return "stacks", "import takes 1 at a time, except with migrate-from-cloudformation"
			}
			if len(in.PublicAttributes) > 0 && !in.FromCloudFormation {
				return "public-attributes", "requires migrate-from-cloudformation"
			}
			if in.CFNStackName != "" && !in.FromCloudFormation {
				return "cfn-stack-name", "requires migrate-from-cloudformation"
			}
			if in.FromCloudFormation && (len(in.Resources) > 0 || len(in.Tags) > 0 || in.ResourceMapping != "" || in.ResourceMappingInline != "") {
				return "migrate-from-cloudformation", "cannot be combined with resource, tag or a resource mapping"
			}
			if in.LogicalIDTag != "" && len(in.Tags) == 0 {
				return "logical-id-tag", "requires tag"
			}
			for i, tag := range in.Tags {
				key, _, _ := strings.Cut(tag, "=")
				if key == "" {
					return "tag", "expected key=value or key, got " + quoteValue(tag)
				}
				if slices.ContainsFunc(in.Tags[:i], func(other string) bool { o, _, _ := strings.Cut(other, "="); return o == key }) {
					return "tag", "duplicate key " + quoteValue(key)
				}
			}
			if input, want := checkCFNStackNames(in); want != "" {
				return input, want
			}
			for _, entry := range in.Resources {
				if id, physical, _ := strings.Cut(entry, "="); id == "" || physical == "" {
					return "resource", "expected LogicalId=physical-id, got " + quoteValue(entry)
				}
			}
			return "", ""
		}},
	{Name: Export, MaxStacks: -1, Consent: "moves the stack to CloudFormation",
		traits:            Traits{Source: FromApp},
		Description:       "Move stacks to CloudFormation. CloudFormation imports the resources, and the stacks are removed from state. Rerun the command to resume after a failure.",
		examples:          []string{"Api --dry-run"},
		needsConfirmation: func(in *Inputs) bool { return !in.DryRun },
		validate:          checkCFNStackNames},
	{Name: Scrub, MaxStacks: -1,
		traits:      Traits{Source: FromApp},
		Description: "Remove plaintext secrets from state. Also deletes earlier versions of the affected state files. Exits with 1 if a name in state contains a secret, and with 2 if a stack could not be scrubbed.",
		examples:    []string{"'**' --dry-run"}},
	{Name: Init, MaxStacks: 0, TerminalOnly: true,
		Description: "Generate GitHub workflows and a template for their AWS roles. Your edits are never overwritten.",
		examples:    []string{"--region eu-west-1 --account 111122223333", "--region eu-west-1 --context-key env --environments dev,prod", "--comments --region eu-west-1 --account 111122223333", "--previews --region eu-west-1 --account 444455556666"}},
	{Name: Bootstrap, MaxStacks: 0, Consent: "deletes the asset storage of the region",
		Description:       "Create the state bucket and asset storage. The state bucket is versioned, encrypted and closed to other accounts.",
		examples:          []string{"--region eu-west-1", "aws://111122223333/eu-west-1"},
		needsConfirmation: func(in *Inputs) bool { return in.Dismantle },
		validate: func(in *Inputs) (string, string) {
			if in.IncludeStateBucket && !in.Dismantle {
				return "include-state-bucket", "requires destroy"
			}
			return "", ""
		}},
	{Name: StateInfo, MaxStacks: 0,
		Description: "Show which state bucket is used, and why.",
		examples:    []string{"--json"}},
	{Name: StateList, Alias: "ls", MaxStacks: 0,
		traits:      Traits{ReadOnly: true, AllowsByName: true},
		Description: "List the stacks in state.",
		examples:    []string{"--long"},
		validate: func(in *Inputs) (string, string) {
			if in.Tree && in.Long {
				return "tree", "set either tree or long, not both"
			}
			return "", ""
		}},
	{Name: StateShow, MinStacks: 1, MaxStacks: 1,
		traits:      Traits{Source: FromState, ReadOnly: true, One: true},
		Description: "Show a stack's resources, outputs and lock.",
		examples:    []string{"Api"}},
	{Name: StateRows, MaxStacks: 1,
		traits:      Traits{Source: FromState, ReadOnly: true},
		Description: "List resources, or find the stack of one. Without a stack, it covers all stacks in state.",
		examples:    []string{"Api --long", "--resource arn:aws:s3:::uploads"}},
	{Name: StateOrphan, MinStacks: 1, MaxStacks: -1, Consent: "removes stacks or resources from state",
		traits:            Traits{Source: FromState},
		modify:            func(in *Inputs, t *Traits) { t.One = len(in.Resources)+len(in.Pending) > 0 },
		Description:       "Remove stacks or resources from state and keep them in AWS.",
		examples:          []string{"Api --resource Uploads"},
		needsConfirmation: func(in *Inputs) bool { return !in.Force },
		validate: func(in *Inputs) (string, string) {
			switch {
			case len(in.Resources) > 0 && len(in.Stacks) > 1:
				return "resource", "requires exactly one stack"
			case len(in.Pending) > 0 && len(in.Stacks) > 1:
				return "pending", "requires exactly one stack"
			case len(in.Pending) > 0 && len(in.Resources) > 0:
				return "pending", "cannot be combined with resource, which also discards pending operations"
			}
			return "", ""
		}},
	{Name: StateDestroy, MaxStacks: -1, Consent: "deletes the resources of the stacks",
		traits:            Traits{Source: FromState, Destroys: true, Reports: true},
		Description:       "Destroy stacks without the app.",
		examples:          []string{"Preview-42 --yes"},
		needsConfirmation: func(in *Inputs) bool { return !in.DryRun && !in.limitsStacks() },
		validate:          validateStateDestroy},
	{Name: Sweep, MinStacks: 1, MaxStacks: -1, Consent: "deletes the resources of the stacks of closed pull requests",
		traits:            Traits{Destroys: true, Reports: true},
		Description:       "Destroy the stacks of closed pull requests. Give it patterns of stack names, with `{pr}` in place of the pull request's number. Outside a workflow, set `GITHUB_REPOSITORY` and `GITHUB_TOKEN`.",
		examples:          []string{"'Preview-{pr}-*' --dry-run"},
		needsConfirmation: func(in *Inputs) bool { return !in.DryRun },
		validate: func(in *Inputs) (string, string) {
			for _, p := range in.Stacks {
				if strings.Count(p, "{pr}") != 1 || strings.Contains(p, "{pr}*") || strings.Contains(p, "*{pr}") {
					return "stacks", "each pattern must contain {pr} once, and not next to *; for one pull request, also set pr-number"
				}
				if strings.Contains(p, "/") {
					return "stacks", "sweep matches stack names, not construct paths; with the default names, use " + quoteValue(strings.NewReplacer("/", "-", "**", "*").Replace(p))
				}
				if strings.ContainsAny(strings.Replace(p, "{pr}", "", 1), "?[{!") {
					return "stacks", "sweep supports only {pr} and * in patterns, got " + quoteValue(p)
				}
			}
			return "", ""
		}},
	{Name: GC, MaxStacks: 0, Consent: "deletes assets",
		Description:       "Delete unused assets. It cleans the storage that `bootstrap` created in the region. It keeps the assets that any stack in the account's state buckets uses, and deletes nothing while a stack is locked.",
		examples:          []string{"--older-than 90d --dry-run"},
		needsConfirmation: func(in *Inputs) bool { return !in.DryRun }},
	{Name: StateMigrate, MaxStacks: 0, Consent: "deletes the old bucket and all its object versions",
		Description:       "Copy a legacy regional state bucket to the account's state bucket. Do not use either bucket during the copy.",
		examples:          []string{"--region eu-west-1 --dry-run"},
		needsConfirmation: func(in *Inputs) bool { return in.RemoveLegacy && !in.DryRun }},
	{Name: StateRefresh, MaxStacks: -1,
		traits:      Traits{Source: FromState},
		Description: "Refresh the baseline for drift detection. Resources that cannot be read keep their baseline.",
		examples:    []string{"--all"},
		validate:    requireStacksOrAll},
	{Name: Events, MinStacks: 1, MaxStacks: 1,
		traits:      Traits{Source: FromState, ReadOnly: true, One: true, AllowsByName: true},
		Description: "Show a stack's run history. Also works for destroyed stacks.",
		examples:    []string{"Api", "Api --resource Api/Jobs"},
		validate: func(in *Inputs) (string, string) {
			if in.Run != "" && len(in.Resources) > 0 {
				return "resource", "cannot be combined with run"
			}
			return "", ""
		}},
	{Name: EventsPrune, MinStacks: 1, MaxStacks: 1, Consent: "deletes run history",
		traits:      Traits{Source: FromState, One: true},
		Description: "Delete old run history. Keeps the latest 20 runs by default.",
		examples:    []string{"Api --older-than 90d"},
		validate: func(in *Inputs) (string, string) {
			if in.All && (in.Keep > 0 || in.OlderThan > 0) {
				return "all", "set either all or keep and older-than, not both"
			}
			return "", ""
		}},
	{Name: ForceUnlock, MinStacks: 1, MaxStacks: -1,
		traits:      Traits{Source: FromState, AllowsByName: true},
		Description: "Remove a stale stack lock. First make sure that the run that holds the lock has stopped. The stack is unlocked in every region, unless you set `stack-region`. Exits with 2 if a lock cannot be removed.",
		examples:    []string{"Api --stack-region eu-west-1"}},
	{Name: Permissions, MaxStacks: -1,
		traits: Traits{Source: FromApp, ReadOnly: true, Describes: true},
		modify: func(in *Inputs, t *Traits) {
			if in.Against == AgainstCloudFormation {
				t.Source = NoSource
			}
		},
		Description: "Print the IAM policy that the stacks need. The deploy policy limits actions; use a permissions boundary to limit the role. Exits with 1 if `check` finds missing permissions, and with 2 if the policy is incomplete.",
		examples:    []string{"--for plan", "--check"}},
	{Name: Doctor, MaxStacks: 0,
		Description: "Check the prerequisites for a deploy. Covers credentials, clock, region, state, locks, asset storage, Docker, workflow tokens and the app. Changes nothing, and exits with 1 if a deploy would fail.",
		examples:    []string{"--region eu-west-1"}},
	{Name: ManualCheck, MaxStacks: 0, ActionOnly: true,
		Description: "Validate the `request` of the manual workflow, and answer it if it only reads."},
	{Name: ManualRun, MaxStacks: 0, ActionOnly: true,
		Description: "Validate the `request` of the manual workflow again, and run it."},
	{Name: Demo, MaxStacks: 0, TerminalOnly: true,
		Description: "Run a demo against a built-in emulator. No AWS account is needed."},
	{Name: SmokeTest, MaxStacks: 0, TerminalOnly: true, Consent: "creates billable resources",
		Description: "Test this release in an AWS account. Creates resources, deletes them and prints a report. It is part of the demo archive.",
		examples:    []string{"--account 123456789012 --region eu-west-1"},
		validate: func(in *Inputs) (input, want string) {
			if len(in.Accounts) != 1 {
				return "account", "expected the ID of the one account to test in"
			}
			return "", ""
		}},
}

// checkCFNStackNames rejects invalid CloudFormation stack names.
func checkCFNStackNames(in *Inputs) (input, want string) {
	if in.CFNStackName != "" && !stackName.MatchString(in.CFNStackName) {
		return "cfn-stack-name", "expected a letter followed by letters, digits or hyphens, got " + quoteValue(in.CFNStackName)
	}
	for _, path := range slices.Sorted(maps.Keys(in.CFNChildStackNames)) {
		if name := in.CFNChildStackNames[path]; !stackName.MatchString(name) {
			return "cfn-child-stack-name", "expected a letter followed by letters, digits or hyphens, got " + quoteValue(name)
		}
	}
	return "", ""
}

var stackName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9-]{0,127}$`)

// requireStacksOrAll requires stack names or "all", for commands that select stacks from state.
func requireStacksOrAll(in *Inputs) (input, want string) {
	if len(in.Stacks) == 0 && !in.All {
		return "stacks", "name the stacks, or set all to true"
	}
	return "", ""
}

// limitsStacks reports whether the job may change only some stacks.
func (in *Inputs) limitsStacks() bool { return in.AllowedStacks != nil || in.Targets != nil }

// validateStateDestroy limits a destroy with allowed-stacks or target to one exact name, and to what its plan shows.
func validateStateDestroy(in *Inputs) (input, want string) {
	switch {
	case !in.limitsStacks() && in.ApprovedPlan != "":
		return "approved-plan", "state destroy takes it only with allowed-stacks or target"
	case !in.limitsStacks():
		return requireStacksOrAll(in)
	case len(in.Stacks) != 1 || strings.ContainsAny(in.Stacks[0], "*?[{!/~"):
		return "stacks", "expected the name of one top-level stack, as state list shows it; paths and patterns are not allowed with allowed-stacks or target"
	case in.RemoveProtection:
		return "remove-protection", "not allowed with allowed-stacks or target"
	case in.SkipFinalSnapshot:
		return "skip-final-snapshot", "not allowed with allowed-stacks or target"
	}
	return "", ""
}

// Commands returns the table of commands.
func Commands() []Command { return slices.Clone(commands) }

func actionCommands() []string {
	var names []string
	for _, c := range commands {
		if !c.TerminalOnly {
			names = append(names, string(c.Name))
		}
	}
	return names
}

func commandNamed(n Name) (Command, bool) {
	i := slices.IndexFunc(commands, func(c Command) bool { return c.Name == n })
	if i < 0 {
		return Command{}, false
	}
	return commands[i], true
}
