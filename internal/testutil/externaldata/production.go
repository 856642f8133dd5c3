package externaldata

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A Stack is a stack from an open-source production app. It has only templates, without assets.
type Stack struct {
	Name       string            // in the form "app/stack"
	Parameters map[string]string // made-up values for the newest version's required parameters
	Steps      []Step            // consecutive versions of the stack, oldest first
}

// A Step is one version of a [Stack].
type Step struct {
	Template string // path of the template file
}

// Production returns the production stacks, or skips the test.
func Production(t testing.TB) []Stack {
	t.Helper()
	stacks, err := ReadProduction(dir(t, "CDKD_PRODUCTION"))
	if err != nil {
		t.Fatal(err)
	}
	return stacks
}

// ReadProduction returns the stacks in a directory's index.json.
func ReadProduction(root string) (stacks []Stack, err error) {
	index := filepath.Join(root, "index.json")
	text, err := os.ReadFile(index)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &stacks); err != nil {
		return nil, fmt.Errorf("read %s: %w", index, err)
	}
	for _, s := range stacks {
		for i, step := range s.Steps {
			s.Steps[i].Template = filepath.Join(root, step.Template)
		}
	}
	return stacks, nil
}

// These patterns find the account and region that a template was synthesized for. The first pattern
// of each list looks at the asset bucket's name. If it does not match, the most frequent value in
// the template's ARNs is used. For the account, only CloudWatch Logs and SSM ARNs count.
var (
	accountPatterns = []*regexp.Regexp{regexp.MustCompile(`-assets-(\d{12})-`), regexp.MustCompile(`:(?:logs|ssm):[a-z0-9-]+:(\d{12}):`)}
	regionPatterns  = []*regexp.Regexp{regexp.MustCompile(`-assets-[^-"]+-([a-z]{2}-[a-z]+-\d)`), regexp.MustCompile(`arn:[^"]*?:([a-z]{2}-[a-z]+-\d):|":[a-z0-9-]+:([a-z]{2}-[a-z]+-\d):`)}
)

// WriteAssembly writes a cloud assembly whose only stack has this version's template. The
// template's original account and region are replaced with the given ones.
func (s Step) WriteAssembly(dir, stack, account, region string) error {
	body, err := os.ReadFile(s.Template)
	if err != nil {
		return err
	}
	// JSON keys are left unchanged, because a template's Mappings can have a key for every region.
	text := replaceOwn(replaceOwn(string(body), accountPatterns, account), regionPatterns, region)
	file := stack + ".template.json"
	manifest := fmt.Sprintf(`{"version": "36.0.0", "artifacts": {%q: {"type": "aws:cloudformation:stack", "environment": "aws://%s/%s", "properties": {"templateFile": %q}}}}`,
		stack, account, region, file)
	if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "manifest.json"), []byte(manifest), 0o644)
}

// replaceOwn replaces a template's own account or region everywhere except in JSON keys. The value
// to replace is the most frequent capture of the first pattern that matches.
func replaceOwn(text string, patterns []*regexp.Regexp, replacement string) string {
	for _, pattern := range patterns {
		own, counts := "", map[string]int{}
		for _, m := range pattern.FindAllStringSubmatch(text, -1) {
			found := strings.Join(m[1:], "")
			counts[found]++
			if counts[found] > counts[own] {
				own = found
			}
		}
		if own != "" {
			return strings.NewReplacer(own+`":`, own+`":`, own, replacement).Replace(text)
		}
	}
	return text
}
