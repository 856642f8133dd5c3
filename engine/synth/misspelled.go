package synth

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"github.com/org/cdkd-action/engine/value"
)

var (
	// ownSettings are this program's settings, which belong under context.cdkd in cdk.json.
	ownSettings = []string{"stateBucket", "useCdkBootstrapAssets", "autoAssetStorage", "captureObservedState"}
	// checkedElsewhere are further keys of context.cdkd, which have their own messages.
	checkedElsewhere = []string{"prefixUserSuppliedNames"}
	// cdkSettings are the top-level keys of cdk.json whose misspelling would silently change a
	// deploy.
	cdkSettings = []string{"context", "profile", "region", "requireApproval", "outputsFile", "rollback"}

	punctuation = regexp.MustCompile(`[^a-z0-9]`)
)

// misspelledSettings describes the keys of cdk.json that look like a setting, but have no effect.
func misspelledSettings(file *value.Object) (warnings []string) {
	for _, key := range file.Keys() {
		for _, setting := range cdkSettings {
			if !file.Has(setting) && resembles(key, setting) {
				warnings = append(warnings, fmt.Sprintf("%q is ignored; did you mean %q?", key, setting))
			}
		}
	}
	var visit func(o *value.Object, parent []string)
	visit = func(o *value.Object, parent []string) {
		for _, key := range o.Keys() {
			path := append(slices.Clip(parent), key)
			if setting := intendedSetting(path); setting != "" && !slices.Equal(path, []string{"context", "cdkd", setting}) {
				warnings = append(warnings, fmt.Sprintf("%s is ignored; did you mean %s?", asJSON(path...), asJSON("context", "cdkd", setting)))
			} else if setting == "" && slices.Equal(parent, []string{"context", "cdkd"}) && !slices.Contains(checkedElsewhere, key) {
				warnings = append(warnings, fmt.Sprintf("%s is ignored; the settings there are %s", asJSON(path...), strings.Join(ownSettings, ", ")))
			}
			visit(o.Object(key), path)
		}
	}
	visit(file, nil)
	if v := file.Object("context").Value("cdkd"); v != nil && file.Object("context").Object("cdkd") == nil {
		warnings = append(warnings, "context.cdkd is ignored: it is "+value.Kind(v)+", not an object")
	}
	return warnings
}

// intendedSetting returns the key of context.cdkd that a path of keys resembles, or "".
func intendedSetting(path []string) string {
	name := strings.TrimPrefix(foldKey(strings.Join(path, "")), "context")
	for _, setting := range ownSettings {
		// A context key without "cdkd", such as context.stateBucket, may belong to the app. So
		// match a setting's name without "cdkd" only at the top level of cdk.json.
		if resembles(name, "cdkd"+setting) || resembles(name, "cdkdaction"+setting) || (len(path) == 1 && resembles(name, setting)) {
			return setting
		}
	}
	return ""
}

func foldKey(key string) string { return punctuation.ReplaceAllString(strings.ToLower(key), "") }

func resembles(key, setting string) bool {
	return levenshtein.ComputeDistance(foldKey(key), foldKey(setting)) <= min(len(setting)/4, 2)
}

// asJSON writes a path of keys as it appears in the file, without its value.
func asJSON(path ...string) string {
	if len(path) == 1 {
		return fmt.Sprintf("%q: …", path[0])
	}
	return fmt.Sprintf("%q: {%s}", path[0], asJSON(path[1:]...))
}
