package assembly

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// MissingFor returns the missing lookups that are known to affect the given stacks: those of
// [Assembly.MissingInStages], and those whose dummy value one of the stacks contains. An app can pass
// such a value from one Stage to another as a plain string.
func (a *Assembly) MissingFor(stacks []*Stack) []Missing {
	return a.missingWhere(func(m Missing) bool { return a.inStageOf(m, stacks) || m.PlaceholderIn(stacks) != "" })
}

// MissingInStages returns the missing lookups that the Stages of the given stacks made. The CDK lists
// a lookup in the manifests of all Stages that contain it. A stack outside any Stage has all those of its environment.
func (a *Assembly) MissingInStages(stacks []*Stack) []Missing {
	return a.missingWhere(func(m Missing) bool { return a.inStageOf(m, stacks) })
}

func (a *Assembly) missingWhere(match func(Missing) bool) (missing []Missing) {
	for _, m := range a.Missing {
		if match(m) {
			missing = append(missing, m)
		}
	}
	return missing
}

func (a *Assembly) inStageOf(m Missing, stacks []*Stack) bool {
	return len(stacks) == 0 || slices.ContainsFunc(stacks, func(s *Stack) bool {
		return s.Dir == a.Dir || slices.Contains(s.missingInStage, m.Key)
	})
}

const (
	dummyZones        = `dummy1[a-c]`
	dummyLoadBalancer = `my-load-balancer/50dc6c495c0c9188`
	dummyParameter    = "dummy-value-for-"
)

// placeholders matches, by context provider, the distinctive values that the CDK returns for a
// missing lookup. The manifest cannot replace this table: it has no dummy value for a VPC, and older
// versions of the CDK list none at all.
var placeholders = map[string]*regexp.Regexp{
	"ami":                                 words(`ami-1234`),
	"availability-zones":                  words(dummyZones),
	"cc-api-provider":                     words(`DUMMY_ARN|TEST(ARN|ID|ADDRESS|READERADDRESS)|pl-xxxxxxxx`),
	"endpoint-service-availability-zones": words(dummyZones),
	"hosted-zone":                         regexp.MustCompile(`(^|[/=:"'])DUMMY($|[/,"'\n])`), // as an ID, not as a word
	"key-provider":                        words(`1234abcd-12ab-34cd-56ef-1234567890ab`),
	"load-balancer":                       words(dummyLoadBalancer + `|my-load-balancer-\d+\.us-west-2\.elb|Z3DZXE0EXAMPLE|sg-1234|vpc-12345`),
	"load-balancer-listener":              words(dummyLoadBalancer + `|sg-123456789012`),
	"security-group":                      words(`sg-12345(678)?`),
	"ssm":                                 regexp.MustCompile(dummyParameter),
	"vpc-provider":                        words(dummyZones + `|vpc-12345|[sp]-(12345|67890)|rtb-\d{5}[sp]|1\.2\.3\.4/5`),
}

func words(pattern string) *regexp.Regexp { return regexp.MustCompile(`\b(` + pattern + `)\b`) }

// PlaceholderIn describes the first place where the stacks' tags or templates contain the lookup's
// placeholder. It returns "" if there is none.
func (m Missing) PlaceholderIn(stacks []*Stack) string {
	placeholder := placeholders[m.Provider]
	hasOwnDefault := m.Provider == "ssm" && m.Props.Has("dummyValue") && !strings.HasPrefix(m.Props.String("dummyValue"), dummyParameter)
	if placeholder == nil || hasOwnDefault {
		return ""
	}
	for _, s := range stacks {
		if match, path := s.find(placeholder); match != "" {
			return fmt.Sprintf("stack %s has %q at %s", s.Name, strings.Trim(match, "/=:,\"'\n"), strings.Join(path, "."))
		}
	}
	return ""
}

func (s *Stack) find(pattern *regexp.Regexp) (match string, path []string) {
	for _, key := range slices.Sorted(maps.Keys(s.Tags)) {
		if match := cmp.Or(pattern.FindString(key), pattern.FindString(s.Tags[key])); match != "" {
			return match, []string{"Tags", key}
		}
	}
	return (&Nested{Template: s.Template, Nested: s.Nested}).find(pattern)
}

func (n *Nested) find(pattern *regexp.Regexp) (match string, path []string) {
	for _, id := range slices.Sorted(maps.Keys(n.Nested)) {
		if match, path := n.Nested[id].find(pattern); match != "" {
			return match, append([]string{id}, path...)
		}
	}
	if n.Template == nil {
		return "", nil
	}
	return findText(n.Template.Body, pattern)
}

// findText returns the first match in a value, and the names of the members that lead to it.
func findText(v any, pattern *regexp.Regexp) (match string, path []string) {
	switch v := v.(type) {
	case string:
		return pattern.FindString(v), nil
	case []any:
		for _, element := range v {
			if match, path := findText(element, pattern); match != "" {
				return match, path
			}
		}
	case *value.Object:
		for name, member := range v.All() {
			if match, path := findText([]any{name, member}, pattern); match != "" {
				return match, append([]string{name}, path...)
			}
		}
	}
	return "", nil
}
