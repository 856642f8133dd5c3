package scaffold

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
)

// This file finds what the owner's machine and account have, and a new runner or account lacks.

// ignoredFiles returns the files that the workflows read and that a clone would lack.
func (p project) ignoredFiles(ctx context.Context) (ignored []string) {
	for _, pattern := range []string{path.Join(p.Dir, "cdk.json"), path.Join(p.Dir, "cdk.context.json"), path.Join(p.toolchain.Dir, p.toolchain.marker)} {
		files, _ := fs.Glob(os.DirFS(p.Root), pattern) // fails only for a malformed pattern
		ignored = append(ignored, slices.DeleteFunc(files, func(file string) bool { return !p.ignores(ctx, file) })...)
	}
	if p.needsFile() && p.ignores(ctx, p.environmentsFile()) { // init may not have written it yet
		ignored = append(ignored, p.environmentsFile())
	}
	return ignored
}

// needsEmulation reports whether a stack has an image that an x86-64 runner cannot build by itself.
func needsEmulation(s *assembly.Stack) bool {
	return s.Assets != nil && slices.ContainsFunc(s.Assets.Images, func(image assembly.ImageAsset) bool {
		platform := image.Source.String("platform")
		return platform != "" && !strings.Contains(platform, "amd64")
	})
}

// keepsEmulator reports whether an update must keep that step, because the assembly may lack the environment
// that needs it.
func (p project) keepsEmulator() bool {
	return p.opt.Update && p.environments != nil && strings.Contains(p.textOf(p.file("manual")), "setup-qemu-action")
}

// runnerWarnings says what the jobs would lack, and how to add it.
func (p project) runnerWarnings() (text string) {
	text = p.unreadSelectorWarning() + p.pnpmWarning()
	if len(p.ignored) > 0 {
		text += "\nWarning: git ignores files that the workflows need. From the repository root, add them:\n\n" +
			"     git add --force '" + printable(strings.Join(p.ignored, "' '")) + "'\n"
	}
	for _, name := range p.templates() {
		builds := name == "previews" || name == "deploy" || name == "manual"
		if builds && !p.opt.Update && p.facts["emulated"] && p.existsWithout(name, "setup-qemu-action") && p.existsWithout(name, "04-arm") {
			text += "\nWarning: the app has an image for another architecture. In " + p.file(name) + ",\n" +
				"add this step before each step that deploys:\n\n" + p.emulatorStep() + "\n"
		}
	}
	return text
}

// emulatorStep returns the YAML step that lets Docker build images for other architectures.
func (p project) emulatorStep() string {
	s := &steps{}
	s.uses("docker/setup-qemu-action@v4 # the app has an image for another architecture",
		"cache-image: false # another workflow could have tampered with the cache")
	return s.String()
}

func (p project) otherRegions(stacks []*assembly.Stack) (regions []string) {
	for _, s := range stacks {
		if s.Region != p.opt.Region && regionName.MatchString(s.Region) {
			regions = append(regions, s.Region)
		}
	}
	slices.Sort(regions)
	return slices.Compact(regions)
}

func (p project) bootstrapFlags() string {
	if p.opt.StateBucket == "" {
		return ""
	}
	return " --state-bucket " + p.opt.StateBucket
}

// bootstrapOtherRegions returns the commands that create the asset storage of the other regions.
func (p project) bootstrapOtherRegions() string {
	var commands []string
	for _, region := range p.regions {
		arguments := "--region " + region + p.bootstrapFlags()
		if p.opt.Previews {
			arguments = fmt.Sprintf("aws://%s/%s --state-bucket cdkd-state-%[1]s", p.accounts()[0], region)
		}
		commands = append(commands, "     cdkd-action bootstrap "+arguments)
	}
	return strings.Join(commands, "\n")
}

// bootstrapEnvironments returns the commands that prepare each account and region of the environments.
func (p project) bootstrapEnvironments() string {
	var commands []string
	for _, s := range p.stages {
		regions := []string{s.region}
		for _, region := range p.regions {
			// A stack in the region of another environment may come from that environment's synthesis.
			isOthers := slices.ContainsFunc(p.stages, func(other stage) bool { return other.region == region })
			if !isOthers && s.stacks == nil {
				regions = append(regions, region)
			}
		}
		for _, stack := range s.stacks {
			if regionName.MatchString(stack.Region) {
				regions = append(regions, stack.Region)
			}
		}
		for _, account := range s.accounts {
			for _, region := range regions {
				place := "--region " + region
				if accountID.MatchString(account) {
					place = "aws://" + account + "/" + region
				}
				if command := "     cdkd-action bootstrap " + place + p.bootstrapFlags(); !slices.Contains(commands, command) {
					commands = append(commands, command)
				}
			}
		}
	}
	return strings.Join(commands, "\n")
}
