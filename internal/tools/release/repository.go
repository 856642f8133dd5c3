package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// A repository is a checkout of the commit to release, with a remote named origin.
type repository struct {
	dir string
	env []string // additional environment variables
}

// pin writes the image digests and binary checksums from the artifacts directory into the files of
// the default, slim and setup actions, and stages the files.
func (r repository) pin(v version, image, artifacts string) error {
	checksums, err := os.ReadFile(filepath.Join(artifacts, "checksums.txt"))
	if err != nil {
		return err
	}
	files := map[string]string{"setup/VERSION": v.String() + "\n", "setup/checksums.txt": string(checksums)}
	for target, name := range map[string]string{"full": "action.yml", "slim": "slim/action.yml"} {
		digest, err := os.ReadFile(filepath.Join(artifacts, "digest-"+target))
		if err != nil {
			return err
		}
		action, err := os.ReadFile(filepath.Join(r.dir, name))
		if err != nil {
			return err
		}
		if files[name], err = pinned(string(action), image+"@"+strings.TrimSpace(string(digest))); err != nil {
			return fmt.Errorf("pin %s: %w", name, err)
		}
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o644); err != nil {
			return err
		}
		if _, err := r.git("add", name); err != nil {
			return err
		}
	}
	return nil
}

// tag commits the image digests and binary checksums, and pushes the version's tag. If the tag
// already exists, it must point to the same commit.
func (r repository) tag(v version, image, artifacts string) error {
	if err := r.pin(v, image, artifacts); err != nil {
		return err
	}
	at, err := r.git("log", "-1", "--format=%cI")
	if err != nil {
		return err
	}
	const who = "github-actions[bot]"
	const mail = "41898282+github-actions[bot]@users.noreply.github.com"
	r.env = append(r.env, "GIT_AUTHOR_NAME="+who, "GIT_AUTHOR_EMAIL="+mail, "GIT_AUTHOR_DATE="+at,
		"GIT_COMMITTER_NAME="+who, "GIT_COMMITTER_EMAIL="+mail, "GIT_COMMITTER_DATE="+at)
	if _, err := r.git("commit", "--quiet", "--message", "Pin the artifacts of "+v.tag()); err != nil {
		return err
	}
	commit, err := r.git("rev-parse", "HEAD")
	if err != nil {
		return err
	}
	released, err := r.remoteTags(v.tag())
	if err != nil {
		return err
	}
	switch tagged := released[v.tag()]; tagged {
	case commit:
		return nil
	case "":
		_, err := r.git("push", "--quiet", "origin", commit+":refs/tags/"+v.tag())
		return err
	default:
		return fmt.Errorf("%s is released already, as commit %s; this would be %s", v.tag(), tagged, commit)
	}
}

// move points the major version's tag at v, unless a newer version has been released.
func (r repository) move(v version) error {
	newest, err := r.newest(v)
	if err != nil {
		return err
	}
	if newest != v {
		fmt.Printf("%s stays at %s, which is newer than %s\n", v.majorTag(), newest.tag(), v.tag())
		return nil
	}
	released, err := r.remoteTags(v.tag())
	if err != nil {
		return err
	}
	commit := released[v.tag()]
	if commit == "" {
		return fmt.Errorf("%s is not released", v.tag())
	}
	if _, err := r.git("fetch", "--quiet", "--depth", "1", "origin", "refs/tags/"+v.tag()); err != nil {
		return err
	}
	_, err = r.git("push", "--quiet", "--force", "origin", commit+":refs/tags/"+v.majorTag())
	return err
}

// newest returns the highest of v and the released versions with the same major version.
func (r repository) newest(v version) (version, error) {
	released, err := r.remoteTags(v.majorTag() + ".*")
	if err != nil {
		return version{}, err
	}
	newest := v
	for name := range released {
		// Ignore tags that are not versions.
		if o, err := parseVersion(strings.TrimPrefix(name, "v")); err == nil && o[0] == v[0] && o.compare(newest) > 0 {
			newest = o
		}
	}
	return newest, nil
}

// remoteTags maps origin's tags that match a pattern to their commits.
func (r repository) remoteTags(pattern string) (map[string]string, error) {
	out, err := r.git("ls-remote", "--tags", "--refs", "origin", "refs/tags/"+pattern)
	if err != nil {
		return nil, err
	}
	tags := map[string]string{}
	for line := range strings.Lines(out) {
		if commit, ref, ok := strings.Cut(strings.TrimSpace(line), "\t"); ok {
			tags[strings.TrimPrefix(ref, "refs/tags/")] = commit
		}
	}
	return tags, nil
}
