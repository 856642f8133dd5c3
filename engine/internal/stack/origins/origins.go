// Package origins tracks the origins that CloudFront distributions stop using during a run. Edge
// locations may send requests to such an origin until its distribution is deployed, so the origin must
// not be deleted before then.
package origins

import (
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/iosync"
)

// A Switch is an update that removed origins from a distribution.
type Switch struct {
	LogicalID    string
	Distribution *state.Resource

	domains []string

	mu      iosync.Mutex
	awaited bool
	err     error
}

// Await calls wait once for all callers, and returns its error.
func (s *Switch) Await(wait func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.awaited {
		s.awaited, s.err = true, wait()
	}
	return s.err
}

// Switches covers a whole run, because an origin may be in another stack than its distribution. It is
// safe for concurrent use.
type Switches struct {
	mu  sync.Mutex
	all []*Switch
}

// Record notes the origins that an update of row removes, if row is a distribution. Cloud Control needs
// no record, because its update waits for the distribution.
func (w *Switches) Record(logicalID string, row *state.Resource, before, after *value.Object) {
	if row.ResourceType != restype.Distribution || row.ProvisionedBy == state.ByCloudControl {
		return
	}
	kept := domainsOf(after)
	dropped := slices.DeleteFunc(domainsOf(before), func(domain string) bool { return slices.Contains(kept, domain) })
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all = append(w.all, &Switch{LogicalID: logicalID, Distribution: row, domains: dropped})
}

// From returns the updates in which a distribution stopped using a resource as its origin.
func (w *Switches) From(origin *state.Resource) (switches []*Switch) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.all {
		if slices.ContainsFunc(s.domains, func(domain string) bool { return refmatch.HasDomain(origin, domain) }) {
			switches = append(switches, s)
		}
	}
	return switches
}

func domainsOf(properties *value.Object) (domains []string) {
	for _, entry := range properties.Object("DistributionConfig").List("Origins") {
		if origin, _ := entry.(*value.Object); origin.String("DomainName") != "" {
			domains = append(domains, strings.ToLower(origin.String("DomainName")))
		}
	}
	return domains
}
