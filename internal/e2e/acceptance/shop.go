package acceptance

import (
	_ "embed"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// The shop is an app of four stacks and a nested one, in the Stage Prod, for [DevAccount]
// in us-east-1. Its table EDITS names its edits. "node plans-app.js DIR VARIANT..." writes each
// variant's assembly to DIR/VARIANT. A variant is "base", or edits joined by "+".
//
//go:embed testdata/plans-app.js
var shopSource []byte

var shopEdit = regexp.MustCompile(`(?m)^  '([a-z-]+)': '`)

// ShopEdits returns the names of the shop's edits.
func ShopEdits(t testing.TB) (names []string) {
	t.Helper()
	for _, match := range shopEdit.FindAllSubmatch(shopSource, -1) {
		names = append(names, string(match[1]))
	}
	if names == nil {
		t.Fatal("the shop's table of edits has a new format")
	}
	return names
}

// ShopAssemblies returns the assembly directory of each variant of the shop. One process synthesizes
// all that are not cached. The directories are shared and must not be changed.
func ShopAssemblies(t testing.TB, variants ...string) map[string]string {
	t.Helper()
	return variantAssemblies(t, shopSource, variants)
}

// variantAssemblies synthesizes the variants of an app that takes the same arguments as the shop.
func variantAssemblies(t testing.TB, app []byte, variants []string) map[string]string {
	t.Helper()
	modules, out := Modules(t), t.TempDir()
	key := func(variant string) []byte { return slices.Concat(app, []byte(modules+variant)) }
	missing := slices.DeleteFunc(slices.Clone(variants), func(variant string) bool {
		_, filled := cacheEntry(t, key(variant))
		return filled
	})
	if len(missing) > 0 {
		env := []string{"PATH=" + os.Getenv("PATH"), "NODE_PATH=" + modules, "CDK_VALIDATION=false", "CDK_DISABLE_STACK_TRACE=1"}
		check(t, os.WriteFile(filepath.Join(out, "app.js"), app, 0o644))
		execute(t, out, env, "node", append([]string{"app.js", out}, missing...)...)
	}
	dirs := map[string]string{}
	for _, variant := range variants {
		dirs[variant] = cached(t, key(variant), func(dir string) { check(t, os.CopyFS(dir, os.DirFS(filepath.Join(out, variant)))) })
	}
	return dirs
}
