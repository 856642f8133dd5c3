// Package stateshape validates, in tests, that state bucket objects have the formats that the cdkd
// CLI reads.
//
// It restates the formats as tables and shares only the JSON value types with the code that writes
// them. An unknown field, which a newer release may have added, is accepted only if the object's
// previous version had it.
package stateshape

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox/s3"
)

// An Object is one version of an object of a state bucket.
type Object struct {
	Key    string
	Body   []byte
	Before []byte // the previous version, or nil
}

// Check validates an object's structure and formatting. Unlike [Written], it also suits objects
// that another tool or release wrote.
func Check(o Object) error {
	_, err := check(o)
	return err
}

var recordKey = regexp.MustCompile(`^(.*)/[^/]+/state\.json$`)

// Written validates a PutObject request that the engine sent to the state bucket. It checks the
// object's structure, formatting, content type and format version. For objects such as state and
// locks, it also checks that an overwrite uses If-Match.
func Written(p s3.Put) error {
	o := Object{Key: p.Key, Body: p.Body, Before: p.Before(p.Key)}
	over := o.Before != nil
	if names := recordKey.FindStringSubmatch(p.Key); !over && names != nil {
		// A new state file may have been migrated from the older key layout, which has no region.
		// Use the file at that key as the previous version.
		o.Before = p.Before(names[1] + "/state.json")
	}
	f, err := check(o)
	if err != nil || f == nil {
		return err
	}
	if over && f.guarded && p.Header.Get("If-Match") == "" {
		return fmt.Errorf("%s: written over another version without If-Match", p.Key)
	}
	if got := p.Header.Get("Content-Type"); got != f.contentType {
		return fmt.Errorf("%s: its content type is %q, want %q", p.Key, got, f.contentType)
	}
	if f.newest > 0 {
		v, err := value.ParseObject(p.Body)
		if err != nil {
			return err
		}
		got := value.JSON(v.Value("version"))
		pinned := got == "8" && v.Has("resources") && !v.Has("exportNames")
		if got != fmt.Sprint(f.newest) && !pinned {
			return fmt.Errorf("%s: written in version %s, want %d", p.Key, got, f.newest)
		}
	}
	return nil
}

// Watch returns a callback for sandbox.Options.Stored that fails the test if an invalid object is
// written to one of the buckets. Failure messages begin with where.
func Watch(t testing.TB, where string, buckets ...string) func(s3.Put) {
	return func(p s3.Put) {
		if !slices.Contains(buckets, p.Bucket) {
			return
		}
		if err := Written(p); err != nil {
			t.Errorf("%s: in bucket %s: %v", where, p.Bucket, err)
		}
	}
}

// Keys returns the key patterns of the objects that this package validates.
func Keys() (keys []*regexp.Regexp) {
	for _, f := range families {
		if f.shape != nil {
			keys = append(keys, f.key)
		}
	}
	return keys
}

// A family describes one kind of object in the state bucket, such as state.json or lock.json.
type family struct {
	key         *regexp.Regexp // captures the stack name and region, if the key has them
	contentType string
	lines       bool // one JSON object per line
	shape       shape
	named       bool // the stackName and region fields must match the S3 key
	guarded     bool // overwrites must use If-Match
	// newest is the value that the "version" field must have in new writes, except that [Written]
	// also accepts a state file that is pinned to version 8. It is 0 if shape already checks the
	// format version.
	newest int
}

// check validates an object and returns the description of its kind. It returns nil for kinds whose
// content this package does not check, such as custom resource responses.
func check(o Object) (*family, error) {
	i := slices.IndexFunc(families, func(f *family) bool { return f.key.MatchString(o.Key) })
	if i < 0 {
		return nil, fmt.Errorf("%s: the state bucket has no such key", o.Key)
	}
	f := families[i]
	if f.shape == nil {
		return nil, nil
	}
	c := checker{before: string(o.Before)}
	if f.lines {
		c.lines(f, o)
	} else {
		c.document(f, o)
	}
	if c.problems == nil {
		return f, nil
	}
	return f, fmt.Errorf("%s: %w", o.Key, errors.Join(c.problems...))
}

// A checker collects the problems of one object.
type checker struct {
	before   string
	problems []error
}

func (c *checker) bad(format string, args ...any) {
	c.problems = append(c.problems, fmt.Errorf(format, args...))
}

// document checks a body that is one JSON object, two-space indented, without a
// newline at its end.
func (c *checker) document(f *family, o Object) {
	v, err := value.ParseObject(o.Body)
	if err != nil {
		c.bad("%w", err)
		return
	}
	form, err := value.MarshalIndent(v)
	if err != nil {
		c.bad("%w", err)
	} else if !bytes.Equal(form, o.Body) {
		c.bad("it is not indented as it should be")
	}
	f.shape(c, "", v)
	if names := f.key.FindStringSubmatch(o.Key); f.named && len(names) > 2 {
		if got := v.String("stackName"); got != names[1] {
			c.bad("stackName is %q and the key's is %q", got, names[1])
		}
		if got := v.String("region"); got != names[2] {
			c.bad("region is %q and the key's is %q", got, names[2])
		}
	}
}

func (c *checker) lines(f *family, o Object) {
	if !bytes.HasSuffix(o.Body, []byte("\n")) {
		c.bad("the last line has no end")
	}
	for i, line := range strings.Split(strings.TrimSuffix(string(o.Body), "\n"), "\n") {
		v, err := value.ParseObject([]byte(line))
		if err != nil {
			c.bad("line %d: %w", i+1, err)
			continue
		}
		f.shape(c, fmt.Sprintf("line %d", i+1), v)
	}
}
