package s3

import (
	"crypto/md5"
	"encoding/hex"
	"net/http"
	"strings"
	"time"
)

// A version is one version of an object, or a delete marker. It is immutable except for its tags.
type version struct {
	id       string // "null" without versioning
	marker   bool
	body     []byte
	etag     string // includes the double quotes
	modified time.Time
	headers  http.Header // stored headers, such as Content-Type and x-amz-meta-*
	checksum checksum
	tags     []tag
}

type tag struct{ Key, Value string }

// A history holds the versions of one object key, oldest first.
type history struct{ versions []*version }

// current returns an object's latest version, or nil if it has none or the latest is a delete
// marker.
func (b *bucket) current(key string) *version {
	if v := b.latest(key); v != nil && !v.marker {
		return v
	}
	return nil
}

// bodyOf returns the body of an object's current version, or nil if there is none.
func (b *bucket) bodyOf(key string) []byte {
	if v := b.current(key); v != nil {
		return v.body
	}
	return nil
}

func (b *bucket) latest(key string) *version {
	h := b.objects[key]
	if h == nil {
		return nil
	}
	return h.versions[len(h.versions)-1]
}

func (b *bucket) version(key, id string) *version {
	if h := b.objects[key]; h != nil {
		for _, v := range h.versions {
			if v.id == id {
				return v
			}
		}
	}
	return nil
}

// add makes v the latest version of a key. Its ID is "null" unless versioning is enabled.
func (b *bucket) add(key string, v *version) {
	v.id = "null"
	if b.versioning == "Enabled" {
		v.id = randomID(32)
	} else {
		b.remove(key, "null")
	}
	h := b.objects[key]
	if h == nil {
		h = &history{}
		b.objects[key], b.sortedKeys = h, nil
	}
	h.versions = append(h.versions, v)
}

// remove permanently deletes one version.
func (b *bucket) remove(key, id string) {
	h := b.objects[key]
	if h == nil {
		return
	}
	for i, v := range h.versions {
		if v.id == id {
			h.versions = append(h.versions[:i:i], h.versions[i+1:]...)
			break
		}
	}
	if len(h.versions) == 0 {
		delete(b.objects, key)
		b.sortedKeys = nil
	}
}

// delete implements DeleteObject. Without a version ID, it adds a delete marker if versioning was
// ever enabled. It returns the marker that it added or removed.
func (b *bucket) delete(key, id string, at time.Time) (marker *version) {
	switch {
	case id != "":
		if v := b.version(key, id); v != nil && v.marker {
			marker = v
		}
		b.remove(key, id)
	case b.versioning == "":
		b.remove(key, "null")
	default:
		marker = &version{marker: true, modified: at}
		b.add(key, marker)
	}
	return marker
}

// mayWrite checks the conditions of a put against the current version.
func (b *bucket) mayWrite(key, ifMatch, ifNoneMatch string) error {
	v := b.current(key)
	if ifNoneMatch != "" {
		if ifNoneMatch != "*" {
			return fail(http.StatusNotImplemented, "NotImplemented", "A header you provided implies functionality that is not implemented").with("Header", "If-None-Match")
		}
		if v != nil {
			return preconditionFailed.with("Condition", "If-None-Match")
		}
	}
	if ifMatch != "" {
		if v == nil {
			return noSuchKey.with("Key", key)
		}
		if !matches(ifMatch, v.etag) {
			return preconditionFailed.with("Condition", "If-Match")
		}
	}
	return nil
}

// mayDelete checks a delete's If-Match condition. A delete marker counts as existing but never
// matches.
func (b *bucket) mayDelete(key, ifMatch string) error {
	if v := b.latest(key); ifMatch != "" && v != nil && v.marker {
		return preconditionFailed.with("Condition", "If-Match")
	}
	return b.mayWrite(key, ifMatch, "")
}

// matches reports whether a comma-separated list of ETags matches etag.
func matches(list, etag string) bool {
	for each := range strings.SplitSeq(list, ",") {
		each = strings.TrimSpace(each)
		if each == "*" || strings.Trim(each, `"`) == strings.Trim(etag, `"`) {
			return true
		}
	}
	return false
}

func etagOf(body []byte) string {
	sum := md5.Sum(body)
	return `"` + hex.EncodeToString(sum[:]) + `"`
}
