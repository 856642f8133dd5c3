package assembly

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
)

// originFile says which app and commit an assembly is from. The synth action writes it, and the assembly
// action unpacks it.
const originFile = "cdkd-action-origin.txt"

// previewFile marks the assembly that the synth action made for a preview.
const previewFile = "cdkd-action-preview.txt"

// fixedFiles are the files that are read by name. A synthesis need not overwrite them. Every other file is
// read only if the manifest leads to it. synth/synthesize.sh and assembly/unpack.sh remove them too.
var fixedFiles = []string{ManifestFile, validationFile, originFile, previewFile}

// Discard prepares dir for a synthesis, so that no part of an earlier assembly passes for its output.
// Assets stay, because the CDK reuses them.
func Discard(dir string) error {
	for _, name := range fixedFiles {
		err := os.Remove(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// IsPreview reports whether the synth action made the assembly in dir for a preview.
func IsPreview(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, previewFile))
	return err == nil
}

var originCommit = regexp.MustCompile(` at commit (\S+)\s*$`)

// RecordedCommit returns the commit from which the synth action made the assembly in dir, or "" if it has no
// such record.
func RecordedCommit(dir string) string {
	text, err := os.ReadFile(filepath.Join(dir, originFile))
	if err != nil {
		return ""
	}
	match := originCommit.FindSubmatch(text)
	if match == nil {
		return ""
	}
	return string(match[1])
}
