package state

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/value"
)

const retainedKey = shopKey + retainedName

func keptQueue(id string) Kept {
	return Kept{LogicalID: id, ResourceType: typeQueue, PhysicalID: "https://sqs.eu-west-1.amazonaws.com/1/" + id}
}

func (c *cloud) kept(t *testing.T) (ids []string) {
	t.Helper()
	r, err := ParseRetained(retainedKey, []byte(c.body(t, retainedKey)))
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range r.Resources {
		ids = append(ids, k.LogicalID)
	}
	return ids
}

func TestRetainedResourcesAreWrittenAsVersionedJSON(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		if err := k.RetainLast(t.Context(), []Kept{keptQueue("Q")}); err != nil {
			t.Fatal(err)
		}
		c.wantRequests(t, "PutObject "+retainedKey, "HeadObject "+retainedKey)
		want := fmt.Sprintf(`{
  "retainedVersion": 1,
  "resources": [
    {
      "logicalId": "Q",
      "resourceType": "AWS::SQS::Queue",
      "physicalId": "https://sqs.eu-west-1.amazonaws.com/1/Q",
      "keptAt": %d
    }
  ]
}`, time.Now().UnixMilli())
		if diff := cmp.Diff(want, c.body(t, retainedKey)); diff != "" {
			t.Errorf("list (-want +got):\n%s", diff)
		}
	})
}

// An empty list is written only if no list exists.
func TestRetainingNoResourcesDoesNotOverwriteTheStoredList(t *testing.T) {
	t.Run("an empty list says that nothing was kept", func(t *testing.T) {
		c, k := shop(t)
		if err := k.RetainLast(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		c.wantRequests(t, "PutObject "+retainedKey)
		want := "{\n  \"retainedVersion\": 1,\n  \"resources\": []\n}"
		if got := c.body(t, retainedKey); got != want {
			t.Errorf("got %s; want an empty list", got)
		}
	})
	t.Run("a list that is there stays", func(t *testing.T) {
		c, k := shop(t)
		c.PutObject(bucket, retainedKey, []byte("theirs"))
		if err := k.RetainLast(t.Context(), nil); err != nil || c.body(t, retainedKey) != "theirs" {
			t.Errorf("got %v, %s; want the existing list unchanged", err, c.body(t, retainedKey))
		}
	})
	t.Run("a request conflict is retried", func(t *testing.T) {
		c, k := shop(t)
		c.on("PutObject", retainedName, 0, 1, failWith(http.StatusConflict, "ConditionalRequestConflict"))
		if err := k.RetainLast(t.Context(), nil); err != nil || !c.has(retainedKey) {
			t.Errorf("got %v; want the list written", err)
		}
	})
	t.Run("a denied write is an error", func(t *testing.T) {
		c, k := shop(t)
		c.on("PutObject", retainedName, 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
		as[*AccessError](t, k.RetainLast(t.Context(), nil))
	})
}

func TestRetainedResourcesAreMergedWithTheStoredList(t *testing.T) {
	c, k := shop(t)
	const old = `{"retainedVersion":1,"future":1,"resources":[
{"logicalId":"Old","resourceType":"AWS::SNS::Topic","physicalId":"arn:t","future":2},
{"logicalId":"Q","resourceType":"AWS::SQS::Queue","physicalId":"https://sqs.eu-west-1.amazonaws.com/1/Q","keptAt":5}]}`
	t.Run("destroy: the union by type and physical id", func(t *testing.T) {
		c.PutObject(bucket, retainedKey, []byte(old))
		if err := k.RetainLast(t.Context(), []Kept{keptQueue("Q"), keptQueue("R")}); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]string{"Old", "Q", "R"}, c.kept(t)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		o, _ := value.ParseObject([]byte(c.body(t, retainedKey)))
		first := o.List("resources")[0].(*value.Object)
		if !o.Has("future") || !first.Has("future") || first.Has("keptAt") || strings.Contains(c.body(t, retainedKey), `"keptAt": 5`) {
			t.Errorf("got %s; want unknown members preserved and only the re-retained entry's time updated", c.body(t, retainedKey))
		}
	})
	t.Run("destroy: also in a bucket without conditions", func(t *testing.T) {
		c, k := shop(t)
		c.on("PutObject", retainedName, 0, 0, withoutConditions)
		c.PutObject(bucket, retainedKey, []byte(old))
		if err := k.RetainLast(t.Context(), []Kept{keptQueue("R")}); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]string{"Old", "Q", "R"}, c.kept(t)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
	t.Run("deploy: resources back in state are removed", func(t *testing.T) {
		c.PutObject(bucket, retainedKey, []byte(old))
		r := recordOf("Q", typeQueue, "https://eu-west-1.queue.amazonaws.com/1/Q")
		if err := k.Retain(t.Context(), true, []Kept{keptQueue("R")}, r); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]string{"Old", "R"}, c.kept(t)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
	t.Run("deploy: no change, no write", func(t *testing.T) {
		c.PutObject(bucket, retainedKey, []byte(strings.Replace(old, "{", `{"inUse":true,`, 1)))
		c.requests()
		for _, there := range []bool{true, false} {
			if err := k.Retain(t.Context(), there, nil, recordOf()); err != nil {
				t.Fatal(err)
			}
		}
		c.wantRequests(t, "GetObject "+retainedKey)
	})
	t.Run("handing over empties it", func(t *testing.T) {
		c.PutObject(bucket, retainedKey, []byte(old))
		c.requests()
		for range 2 {
			if err := k.RetainNothing(t.Context()); err != nil || len(c.kept(t)) != 0 {
				t.Errorf("got %v, %v; want an empty list", err, c.kept(t))
			}
		}
		c.wantRequests(t, "GetObject "+retainedKey, "PutObject "+retainedKey, "GetObject "+retainedKey)
	})
	t.Run("handing over without a list leaves an empty one", func(t *testing.T) {
		k.store.remove(t.Context(), retainedKey)
		if err := k.RetainNothing(t.Context()); err != nil || len(c.kept(t)) != 0 {
			t.Errorf("got %v; want an empty list", err)
		}
	})
}

func TestInheritedListIsInUseOnceTheStackHasState(t *testing.T) {
	_, k := shop(t)
	former := k.store.Stack("Former", k.Region)
	if err := former.AddRetained(t.Context(), keptQueue("Q"), true); err != nil {
		t.Fatal(err)
	}
	for _, hasState := range []bool{false, true} {
		if err := k.InheritRetained(t.Context(), former, hasState); err != nil {
			t.Fatal(err)
		}
		if inUse, err := k.isRetainedInUse(t.Context()); inUse != hasState || err != nil {
			t.Errorf("with state: %t; got in use: %t, %v", hasState, inUse, err)
		}
	}
}

func TestRetainedResourcesAreTimestampedByS3Clock(t *testing.T) {
	c, k := shop(t)
	keptAt := func() int64 {
		r, _ := ParseRetained("k", []byte(c.body(t, retainedKey)))
		return r.Resources[0].KeptAt
	}
	t.Run("uses S3's clock if the local one differs", func(t *testing.T) {
		when := time.Now().Add(-time.Hour).Truncate(time.Second)
		c.on("HeadObject", retainedName, 0, 1, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.Header().Set("Last-Modified", when.UTC().Format(http.TimeFormat))
		})
		if err := k.RetainLast(t.Context(), []Kept{keptQueue("Q")}); err != nil {
			t.Fatal(err)
		}
		c.wantRequests(t, "PutObject "+retainedKey, "HeadObject "+retainedKey, "PutObject "+retainedKey)
		if keptAt() != when.UnixMilli() {
			t.Errorf("KeptAt is %d, want %d", keptAt(), when.UnixMilli())
		}
	})
	t.Run("falls back to the local clock with a warning", func(t *testing.T) {
		n := new(warningLog)
		k.store.warn = n.add
		c.on("HeadObject", retainedName, 0, 0, failWith(http.StatusForbidden, ""))
		before := time.Now().UnixMilli()
		if err := k.RetainLast(t.Context(), []Kept{keptQueue("Q")}); err != nil {
			t.Fatal(err)
		}
		if keptAt() < before || len(n.all()) != 1 {
			t.Errorf("KeptAt is %d, warned %q; want the local time and one warning", keptAt(), n.all())
		}
	})
}

func TestMalformedListOfRetainedResourcesIsRejectedAndNotOverwritten(t *testing.T) {
	for name, body := range map[string]string{
		"not JSON": "{", "not an object": "[]", "another version": `{"retainedVersion":2,"resources":[]}`,
		"no version": `{"resources":[]}`, "no list": `{"retainedVersion":1}`, "a list of another kind": `{"retainedVersion":1,"resources":{}}`,
	} {
		t.Run(name, func(t *testing.T) {
			c, k := shop(t)
			c.PutObject(bucket, retainedKey, []byte(body))
			for _, err := range []error{
				k.RetainLast(t.Context(), []Kept{keptQueue("Q")}),
				k.Retain(t.Context(), true, []Kept{keptQueue("Q")}, nil),
				k.RetainNothing(t.Context()),
			} {
				if err == nil || !strings.Contains(err.Error(), retainedKey) {
					t.Errorf("got %v; want an error that names the key", err)
				}
			}
			if c.body(t, retainedKey) != body {
				t.Error("the malformed list was overwritten")
			}
		})
	}
	r, err := ParseRetained("k", []byte(`{"retainedVersion":1,"resources":[1,{"logicalId":"A"},
{"logicalId":"B","resourceType":"T","physicalId":"p","keptAt":"soon"},{"logicalId":1,"resourceType":"T","physicalId":"p"}]}`))
	if err != nil || len(r.Resources) != 1 || r.Resources[0].LogicalID != "B" || r.Resources[0].KeptAt != 0 {
		t.Errorf("got %+v, %v; want only B, without a time", r, err)
	}
}

func FuzzRetained(f *testing.F) {
	f.Add([]byte(`{"retainedVersion":1,"resources":[{"logicalId":"A","resourceType":"T","physicalId":"p","keptAt":1e3}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := ParseRetained(retainedKey, b)
		if err != nil {
			_, malformed := errors.AsType[*MalformedError](err)
			_, version := errors.AsType[*VersionError](err)
			if !malformed && !version || !strings.Contains(err.Error(), retainedKey) {
				t.Fatalf("got %v (%T); want a MalformedError or VersionError that names the key", err, err)
			}
			return
		}
		for _, k := range r.Resources {
			Holder{Type: k.ResourceType, PhysicalID: k.PhysicalID, Created: time.UnixMilli(k.KeptAt)}.Is(k)
		}
		out, err := r.marshal()
		if err != nil {
			t.Fatal(err)
		}
		again, err := ParseRetained(retainedKey, out)
		if err != nil {
			t.Fatalf("%v, after\n%s", err, out)
		}
		if twice, err := again.marshal(); err != nil || !bytes.Equal(out, twice) {
			t.Errorf("a second encoding differs (%v):\n%s", err, cmp.Diff(string(out), string(twice)))
		}
	})
}
