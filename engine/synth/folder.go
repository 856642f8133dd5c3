package synth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/assembly"
)

// SynthesizeInto is like [Synthesize], but leaves the assembly in the named folder of opt.Output.
//
// The hash of an asset can depend on the output directory: a bundle's source map has relative paths to the
// sources. So the app writes to cdk.out itself, as it does with the cdk CLI and the synth action, and its files
// are then moved. Any other output directory may be shared with other programs, so nothing is moved out of it.
func SynthesizeInto(ctx context.Context, opt Options, name string) (*Result, error) {
	folder := filepath.Join(opt.Output, name)
	if filepath.Base(opt.Output) != "cdk.out" {
		opt.Output = folder
		return synthesizeDeclared(ctx, opt)
	}
	earlier, err := vacate(folder)
	if err != nil {
		return nil, fmt.Errorf("prepare the output directory: %w", err)
	}
	result, err := synthesizeDeclared(ctx, opt)
	moveErr := moveEntries(opt.Output, folder, func(entry string) bool {
		changed := !lastWrite(filepath.Join(opt.Output, entry)).Equal(earlier[entry])
		return entry != name && (changed || isAsset(entry))
	})
	if err := cmp.Or(err, moveErr); err != nil {
		return nil, err
	}
	result.Dir = folder
	return result, nil
}

// synthesizeDeclared marks the errors whose remedy differs for a declared environment.
func synthesizeDeclared(ctx context.Context, opt Options) (*Result, error) {
	result, err := Synthesize(ctx, opt)
	var failed *AppError
	var missing *NoProgramError
	switch {
	case errors.As(err, &failed):
		failed.Declared = true
	case errors.As(err, &missing):
		missing.Declared = true
	}
	return result, err
}

// vacate discards the assembly in a folder, and moves its assets up to where the CDK reuses them. It returns
// when each entry of that directory was written.
func vacate(folder string) (map[string]time.Time, error) {
	output := filepath.Dir(folder)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return nil, err
	}
	if err := cmp.Or(assembly.Discard(folder), assembly.Discard(output)); err != nil {
		return nil, err
	}
	if err := moveEntries(folder, output, isAsset); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(output)
	written := map[string]time.Time{}
	for _, entry := range entries {
		written[entry.Name()] = lastWrite(filepath.Join(output, entry.Name()))
	}
	return written, err
}

func isAsset(entry string) bool { return strings.HasPrefix(entry, "asset.") }

// lastWrite returns when a file changed, or for a Stage's directory, when its manifest did.
func lastWrite(path string) time.Time {
	for _, file := range []string{filepath.Join(path, assembly.ManifestFile), path} {
		if info, err := os.Lstat(file); err == nil {
			return info.ModTime()
		}
	}
	return time.Time{}
}

// moveEntries moves the matching entries of one directory to another, where they replace their namesakes.
func moveEntries(from, to string, match func(entry string) bool) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if !match(entry.Name()) {
			continue
		}
		target := filepath.Join(to, entry.Name())
		if err := os.RemoveAll(target); err != nil {
			return err
		}
		if err := os.Rename(filepath.Join(from, entry.Name()), target); err != nil {
			return err
		}
	}
	return nil
}
