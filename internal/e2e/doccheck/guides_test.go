package doccheck

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

const (
	index = "docs/README.md"
	// earlierUpgrades continues the changelog, so it is not part of the manual.
	earlierUpgrades = "docs/earlier-upgrades.md"
	// differences is generated, and grows with each known difference from CloudFormation.
	differences = "docs/reference/removed-properties.md"
)

var (
	word = regexp.MustCompile(`\S*\pL\S*`)
	// commandBlock matches the start of a code block with a command or a workflow.
	commandBlock = regexp.MustCompile("```(sh|console|yaml)\n")
	// shownResult matches a picture, or a command that is followed by output.
	shownResult = regexp.MustCompile("(?m)^!\\[|^\\$ (.*\\\\\n)*.*[^\\\\\n]\n[^$`]")
)

func words(markdown string) int {
	return len(word.FindAllString(codeBlock.ReplaceAllString(markdown, ""), -1))
}

// guides returns the pages that teach a task.
func guides(t *testing.T) []string {
	t.Helper()
	return glob(t, "docs/start/*.md", "docs/guides/*.md")
}

// manual returns the README and the pages for users, apart from those about errors.
func manual(t *testing.T) []string {
	t.Helper()
	return slices.Concat(guides(t), glob(t, "README.md", "docs/*.md", "docs/reference/*.md"))
}

func TestManualHasAtMost40000Words(t *testing.T) {
	total := len(strings.Fields(read(t, "README.md")))
	err := fs.WalkDir(repository, "docs", func(name string, _ fs.DirEntry, err error) error {
		if name == "docs/contributing" {
			return fs.SkipDir
		}
		if path.Ext(name) == ".md" && name != earlierUpgrades && name != differences {
			total += len(strings.Fields(read(t, name)))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d words", total)
	if total > 40_000 {
		t.Errorf("the manual has %d words; shorten it by leaving something out", total)
	}
}

func TestIndexListsEveryPage(t *testing.T) {
	for _, page := range manual(t) {
		if name, inDocs := strings.CutPrefix(page, "docs/"); inDocs && page != index && !strings.Contains(read(t, index), "]("+name+")") {
			t.Errorf("%s does not link to %s", index, page)
		}
	}
}

func TestGuidesTeachByExample(t *testing.T) {
	for _, page := range guides(t) {
		text := read(t, page)
		if n := words(commandBlock.Split(text, 2)[0]); n > 150 {
			t.Errorf("%s has %d words before its first command or workflow, want at most 150", page, n)
		}
		if !shownResult.MatchString(text) {
			t.Errorf("%s shows neither output nor a picture", page)
		}
	}
}

// blocksOf returns the contents of a page's code blocks in one language.
func blocksOf(t *testing.T, page, language string) (texts []string) {
	t.Helper()
	for _, m := range codeBlock.FindAllStringSubmatch(read(t, page), -1) {
		if m[1] == language {
			texts = append(texts, m[2])
		}
	}
	return texts
}

// Pages often show only the inputs to add to a step.
func TestInputsShownWithoutAStepExist(t *testing.T) {
	for _, page := range manual(t) {
		for _, text := range blocksOf(t, page, "yaml") {
			var inputs map[string]string
			if yaml.Unmarshal([]byte(text), &inputs) == nil {
				checkStep(t, page, step{Uses: action, With: inputs})
			}
		}
	}
}

// Commands in console blocks are replayed; this covers those that are shown without output.
func TestCommandsShownWithoutOutputUseTheirOwnFlags(t *testing.T) {
	commandLine, flag := regexp.MustCompile(`(?m)^ *cdkd-action ([^|#\n]*)`), regexp.MustCompile(` --([a-z-]+)`)
	for _, page := range manual(t) {
		for _, line := range commandLine.FindAllStringSubmatch(strings.Join(blocksOf(t, page, "sh"), ""), -1) {
			var command ci.Name
			for _, c := range ci.Commands() {
				if strings.HasPrefix(line[1]+" ", string(c.Name)+" ") && len(c.Name) > len(command) {
					command = c.Name
				}
			}
			if command == "" {
				t.Errorf("%s: unknown command: %s", page, line[0])
			}
			for _, m := range flag.FindAllStringSubmatch(line[1], -1) {
				isInput := slices.ContainsFunc(ci.Table(), func(in ci.Input) bool { return in.Name == m[1] && in.Of(command) })
				if !isInput && m[1] != "profile" {
					t.Errorf("%s: %s has no flag --%s", page, command, m[1])
				}
			}
		}
	}
}

func TestWorkflowsInPagesPassActionlint(t *testing.T) {
	tier.Require(t, tier.Integration)
	dir := t.TempDir()
	var files []string
	for _, page := range pages(t) {
		for i, text := range blocksOf(t, page, "yaml") {
			if !strings.Contains(text, "\njobs:\n") {
				continue
			}
			file := filepath.Join(dir, fmt.Sprintf("%s-%d.yml", strings.ReplaceAll(page, "/", "-"), i+1))
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
	}
	if len(files) == 0 {
		t.Fatal("the pages have no complete workflow")
	}
	if out, err := exec.Command("actionlint", append([]string{"-shellcheck=", "-pyflakes="}, files...)...).CombinedOutput(); err != nil {
		t.Errorf("actionlint: %v\n%s", err, out)
	}
}

// The actions still accept these inputs, so the check of each step's inputs does not find them.
func TestPagesAndExamplesOmitTheInputsThatHaveNoEffect(t *testing.T) {
	obsolete := regexp.MustCompile(`(?i)behavior[-_ ]?version|cdk[-_]compat`)
	for _, name := range slices.Concat(pages(t), glob(t, "examples/workflows/*.yml")) {
		if name == "CHANGELOG.md" || name == earlierUpgrades {
			continue
		}
		if mention := obsolete.FindString(read(t, name)); mention != "" {
			t.Errorf("%s mentions %s", name, mention)
		}
	}
}
