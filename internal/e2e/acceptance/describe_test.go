package acceptance

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A description lists the settings of an account's resources as sorted lines. To make two separate
// deploys comparable, [environment.describe] replaces generated IDs with Stack.LogicalID.
type description []string

// without returns the lines of d that are not in other, including the surplus copies of a repeated
// line.
func (d description) without(other description) string {
	rest := slices.Clone(d)
	for _, line := range other {
		if i := slices.Index(rest, line); i >= 0 {
			rest = slices.Delete(rest, i, i+1)
		}
	}
	return strings.Join(rest, "\n")
}

// locator returns a function that looks up a resource in the state files by type and physical ID,
// and returns its Stack.LogicalID, or "" if it is not in state. The test relies on state only to
// label resources, so wrong state can make the test fail but cannot make it pass.
func (e *environment) locator(t *testing.T) func(typ, id string) string {
	type row struct{ ResourceType, PhysicalID string }
	rows := map[string]row{}
	for _, o := range e.S3.Objects(everydayStateBucket) {
		if !strings.HasSuffix(o.Key, "/state.json") {
			continue
		}
		var record struct {
			StackName string
			Resources map[string]row
		}
		check(t, json.Unmarshal(o.Body, &record))
		for id, r := range record.Resources {
			rows[record.StackName+"."+id] = r
		}
	}
	return func(typ, id string) string {
		for location, r := range rows {
			if prefix, ok := strings.CutSuffix(r.PhysicalID, id); ok && r.ResourceType == typ && (prefix == "" || strings.ContainsAny(prefix[len(prefix)-1:], ":/|")) {
				return location
			}
		}
		return ""
	}
}

// describe describes the resources of the dev copy of the app. It omits the resources of other
// copies, and resources that are not in state if the app retains resources of their type. The IDs
// of omitted resources are not replaced with labels, so a stray reference to such a resource shows
// up as a difference.
func (e *environment) describe(t *testing.T, resources []liveResource) description {
	locate, labelled := e.locator(t), map[string]liveResource{}
	var labels [][2]string
	for _, r := range resources {
		if e.baseline.resources[r.key()] {
			continue
		}
		location := locate(r.typ, r.ids[0])
		if location == "" {
			if !e.app.retained[r.typ] {
				labelled[r.typ+" outside the app: "+r.ids[0]] = r
			}
			continue
		}
		labelled[location] = r
		for _, id := range r.ids {
			if declared := strings.Contains(e.app.templates, `Name": "`+id+`"`); !declared {
				labels = append(labels, [2]string{id, "{" + location + "}"})
			}
		}
	}
	slices.SortStableFunc(labels, func(a, b [2]string) int { return len(b[0]) - len(a[0]) })
	var pairs []string
	for _, pair := range labels {
		pairs = append(pairs, pair[:]...)
	}
	patterns := strings.Fields(regexp.MustCompile(`#.*`).ReplaceAllString(string(readFile(t, filepath.Join(everydaySource, "ignored.txt"))), ""))
	f := flattener{strings.NewReplacer(pairs...), regexp.MustCompile(`\b(?:` + strings.Join(patterns, "|") + `)$`)}
	d := description{}
	for label, r := range labelled {
		d = append(d, f.resource(t, label, r)...)
	}
	slices.Sort(d)
	return d
}

type flattener struct {
	ids     *strings.Replacer
	ignored *regexp.Regexp
}

func (f flattener) resource(t *testing.T, label string, r liveResource) []string {
	var settings any
	check(t, json.Unmarshal(encode(t, r.settings), &settings))
	return append(f.lines(r.typ, label, settings), label)
}

// lines flattens the value v into a name=value line for each setting. It omits empty values, and
// ignores the order of lists.
func (f flattener) lines(path, name string, v any) (lines []string) {
	if f.ignored.MatchString(path) {
		return nil
	}
	switch v := v.(type) {
	case nil:
	case map[string]any:
		if key, tag := v["Key"].(string); tag && len(v) == 2 && v["Value"] != nil {
			v = map[string]any{key: v["Value"]}
		}
		for key, member := range v {
			lines = append(lines, f.lines(path+"."+key, name+"."+f.ids.Replace(key), member)...)
		}
	case []any:
		for _, element := range v {
			if members := f.lines(path, "", element); members != nil {
				lines = append(lines, fmt.Sprint(name, members))
			}
		}
	case string:
		var document map[string]any
		if json.Unmarshal([]byte(v), &document) == nil {
			return f.lines(path, name, document)
		} else if v != "" {
			return []string{name + "=" + f.ids.Replace(v)}
		}
	default:
		return []string{fmt.Sprint(name, "=", v)}
	}
	slices.Sort(lines)
	return lines
}
