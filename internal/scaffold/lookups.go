package scaffold

import (
	"cmp"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file decides whether a job without credentials will find the results of the app's lookups.

var (
	callsLookup = regexp.MustCompile(`(?i)(from_?lookup\w*|MachineImage[._]lookup|LookupMachineImage|ContextProvider[._]get_?value)\s*\(`)
	// A stack looks up its Availability Zones only if it names its account.
	needsZones   = regexp.MustCompile(`\b(New)?Vpc(\s*\(|\.Builder)|\b(this|self|stack)\.availability_?[zZ]ones`)
	namesAccount = regexp.MustCompile(`(?i)[^.\w]account["']?\s*[:=,}]|\.account\(|CDK_DEFAULT_ACCOUNT`)

	lookupAccount = regexp.MustCompile(`:account=(\d{12}):`)
	lookupRegion  = regexp.MustCompile(`:region=([a-z0-9-]+)`)
)

// lookups returns the files that appear to look up values in an account.
func (s sources) lookups() []string {
	if files := s.matching(callsLookup); len(files) > 0 || len(s.matching(namesAccount)) == 0 {
		return files
	}
	return s.matching(needsZones)
}

func (p project) contextFile() string { return path.Join(p.Dir, "cdk.context.json") }

// cachedLookups returns text that contains the keys of all stored lookups.
func (p project) cachedLookups() string {
	text, _ := readDecoded(os.DirFS(p.Root), p.contextFile()) // absent without lookups
	return string(text) + strings.Join(p.opt.Context.Keys(), "\n")
}

// lacksLookups reports whether the app has lookups, but no results for an account and region of the workflow.
func (p project) lacksLookups() bool {
	if p.environments == nil {
		return p.lacksLookupsIn(p.defaultAccount(), p.opt.Region)
	}
	return slices.ContainsFunc(p.stages, func(s stage) bool { return p.lacksLookupsIn(cmp.Or(s.account, p.defaultAccount()), s.region) })
}

func (p project) lacksLookupsIn(account, region string) bool {
	cached := p.cachedLookups()
	lacks := func(variable, value string, key *regexp.Regexp) bool {
		return value != "" && slices.Contains(p.reads.variables, variable) && !slices.Contains(captures(key, cached), value)
	}
	elsewhere := lacks(defaultAccountVariable, account, lookupAccount) || lacks("CDK_DEFAULT_REGION", region, lookupRegion)
	// Results for other accounts do not count, because an app can also name its account in its code.
	mayUse := func(account string) bool { return len(p.opt.Accounts) == 0 || slices.Contains(p.opt.Accounts, account) }
	unusable := elsewhere || !slices.ContainsFunc(captures(lookupAccount, cached), mayUse)
	return len(p.reads.lookups) > 0 && unusable
}
