// Command release implements the steps of the release workflow, except image builds, so that they
// can be tested without GitHub.
//
//	release check VERSION REPOSITORY      prints the major tag and image name for later jobs
//	release notes VERSION                 prints the version's section of the changelog
//	release tag VERSION IMAGE DIRECTORY   pins the artifacts in DIRECTORY and pushes the tag
//	release newest VERSION                reports whether VERSION is the newest of its major version
//	release move VERSION                  points the major version's git tag, such as v1, at VERSION
//
// It runs at the root of a checkout. Every command is idempotent, so a failed job can be rerun.
//
// The tagged commit is not on main. It is a child of main's commit that adds the image digests and
// binary checksums, and it reuses its parent's timestamp so that a rerun produces the same hash.
// Tags such as v1.2.3 never move. A major version's tag follows its highest release, even if an
// older minor version gets a fix later.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	wants := map[string]int{"check": 3, "notes": 2, "tag": 4, "newest": 2, "move": 2}
	if len(args) == 0 || len(args) != wants[args[0]] {
		return fmt.Errorf("usage: release check VERSION REPOSITORY | notes VERSION | tag VERSION IMAGE DIRECTORY | newest VERSION | move VERSION")
	}
	v, err := parseVersion(args[1])
	if err != nil {
		return err
	}
	r := repository{dir: "."}
	switch args[0] {
	case "check":
		if _, err := notes("CHANGELOG.md", v); err != nil {
			return err
		}
		image, err := imageOf(args[2])
		if err != nil {
			return err
		}
		fmt.Printf("major=%s\nimage=%s\n", v.majorTag(), image)
	case "notes":
		text, err := notes("CHANGELOG.md", v)
		if err != nil {
			return err
		}
		fmt.Print(text)
	case "tag":
		return r.tag(v, args[2], args[3])
	case "newest":
		newest, err := r.newest(v)
		if err != nil {
			return err
		}
		fmt.Printf("newest=%t\n", newest == v)
	case "move":
		return r.move(v)
	}
	return nil
}

// git runs git and returns what it prints.
func (r repository) git(args ...string) (string, error) {
	cmd := exec.Command("git", args...)
	cmd.Dir, cmd.Env = r.dir, append(os.Environ(), r.env...)
	out, err := cmd.Output()
	if exit, ok := err.(*exec.ExitError); ok {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, strings.TrimSpace(string(exit.Stderr)))
	}
	return strings.TrimSpace(string(out)), err
}
