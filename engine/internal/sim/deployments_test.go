package sim

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

const (
	// uploadsBucket exists before the app. Both its deployments and its users write to it.
	uploadsBucket = "uploads"
	uploadPrefix  = "upload-"
)

// A deployment is a BucketDeployment. An empty field is left out of the template.
type deployment struct{ prefix, prune, retainOnDelete, exclude string }

// deployments are those that a release may have, by word. Each uploads one file, named like the word.
var deployments = map[string]deployment{
	"seed": {prefix: "data/"},
	"site": {prune: "false", retainOnDelete: "false"},
	"docs": {prefix: "docs/", prune: "true", retainOnDelete: "false"},

	mediaWord: {prefix: "media/"},
}

// mediaWord names the deployment whose letter does not rename it, but selects what it prunes.
const mediaWord = "media"

func deploymentOf(word string, v variant) deployment {
	d := deployments[word]
	if word == mediaWord {
		d.prune, d.exclude = v.identity("", "", "false"), v.identity("", uploadPrefix+"*", "")
	}
	return d
}

// prunes reports whether a deployment of the release prunes a user's object.
func (r release) prunes(key string) bool {
	for word := range deployments {
		if r.has(word) {
			d := deploymentOf(word, r[word])
			if d.prune != "false" && d.exclude == "" && strings.HasPrefix(key, d.prefix) {
				return true
			}
		}
	}
	return false
}

func (r release) hasDeployment() bool { return r.has(slices.Collect(maps.Keys(deployments))...) }

// uploads tracks which objects of users a deployment may prune.
type uploads struct {
	// live has the last release that succeeded, and those that were attempted since.
	live []release
	// expendable has the keys of the objects that a live release pruned when they were uploaded, or that
	// existed when the user consented to a loss.
	expendable map[string]bool
	consents   bool // the next deploy has that consent
}

func (d deployment) properties(word string, v variant) terms {
	props := terms{
		"DestinationBucketName": literal(uploadsBucket),
		"SourceBucketNames":     {expression: []string{"assets"}},
		"SourceObjectKeys":      {expression: []string{sourceOf(word, v)}},
	}
	if d.prefix != "" {
		props["DestinationBucketKeyPrefix"] = literal(d.prefix)
	}
	if d.exclude != "" {
		props["Exclude"] = term{expression: []string{d.exclude}}
	}
	for name, text := range map[string]string{"Prune": d.prune, "RetainOnDelete": d.retainOnDelete} {
		if text != "" {
			props[name] = term{expression: text == "true"}
		}
	}
	return props
}

// sourceOf returns the key of a deployment's archive, which is also the content of the file in it.
func sourceOf(word string, v variant) string { return word + v.setting("/first.zip", "/second.zip") }

// handleDeployment follows bucket-deployment-handler/index.py of aws-cdk-lib, for a bucket without
// ownership tags. Prune and RetainOnDelete are strings, and both default to true.
func (c *cloud) handleDeployment(e event) (response, error) {
	var props, old struct {
		DestinationBucketKeyPrefix, Prune, RetainOnDelete string
		SourceObjectKeys, Exclude                         []string
	}
	if err := json.Unmarshal(e.ResourceProperties, &props); err != nil {
		return response{}, err
	}
	prefix, retains := props.DestinationBucketKeyPrefix, props.RetainOnDelete != "false"
	r := response{physicalID: e.PhysicalResourceID}
	switch e.RequestType {
	case "Create":
		r.physicalID = c.newID("aws.cdk.s3deployment")
	case "Update":
		if err := json.Unmarshal(e.OldResourceProperties, &old); err != nil {
			return r, err
		}
		if !retains && old.DestinationBucketKeyPrefix != prefix {
			c.removeObjects(e, old.DestinationBucketKeyPrefix)
		}
	case "Delete":
		if !retains {
			c.removeObjects(e, prefix)
		}
		return r, nil
	}
	if props.Prune != "false" { // aws s3 sync --delete
		c.removeObjects(e, prefix, props.Exclude...)
	}
	for _, source := range props.SourceObjectKeys {
		c.s3.PutObject(uploadsBucket, prefix+path.Dir(source), []byte(source))
	}
	return r, nil
}

func (c *cloud) removeObjects(e event, prefix string, exclude ...string) {
	for _, o := range c.s3.Objects(uploadsBucket) {
		excludes := func(pattern string) bool { return strings.HasPrefix(o.Key, prefix+strings.TrimSuffix(pattern, "*")) }
		if strings.HasPrefix(o.Key, prefix) && !slices.ContainsFunc(exclude, excludes) {
			request := httptest.NewRequest(http.MethodDelete, "/"+uploadsBucket+"/"+o.Key, nil)
			request.Header.Set("Authorization", authorization)
			c.s3.ServeHTTP(httptest.NewRecorder(), request)
			c.handlers.removed(e, o.Key)
		}
	}
}

// upload writes a user's object beside the files of each deployment of the release.
func (p *pipeline) upload() {
	for word, d := range deployments {
		if p.release.has(word) {
			key := fmt.Sprint(d.prefix, uploadPrefix, len(p.processes))
			p.cloud.s3.PutObject(uploadsBucket, key, nil)
			p.uploads.expendable[key] = slices.ContainsFunc(p.uploads.live, func(r release) bool { return r.prunes(key) })
		}
	}
}

// consent accepts the loss that a refused deploy has named.
func (p *pipeline) consent() {
	p.counts["refusals to prune"]++
	p.uploads.consents = true
	for key := range p.uploads.expendable {
		p.uploads.expendable[key] = true
	}
}

// checkRemoved checks that a deployment prunes only expendable objects, and that the plan of the run has a
// change of it. The plan of a rollback is to undo the deploys since the last successful one.
func (p *pipeline) checkRemoved(e event, key string) {
	run := p.lastWriter
	if !strings.HasPrefix(path.Base(key), uploadPrefix) || run.command == "destroy" {
		return
	}
	p.counts["objects of users deleted"]++
	if e.RequestType != "Delete" && !p.uploads.expendable[key] {
		p.violate(objectLost, nil, "the %s of %s pruned %s without consent", e.RequestType, e.LogicalResourceID, key)
	}
	planned := run.plans(e.LogicalResourceID)
	if run.command == "rollback" {
		for _, earlier := range slices.Backward(p.processes) {
			if earlier.deployed(stackName) {
				break
			}
			planned = planned || earlier.plans(e.LogicalResourceID)
		}
	}
	if !planned {
		p.violate(objectLost, nil, "the %s of %s deleted %s, and the plan has no change of it", e.RequestType, e.LogicalResourceID, key)
	}
}

// plans reports whether the diff before a deploy has a change of a resource. A deploy into an empty
// account has no diff, and creates everything.
func (p *process) plans(logicalID string) bool {
	if p.diff == nil {
		return p.command == "deploy"
	}
	for _, c := range changesOf(p.diff) {
		changes := c.Action != plan.NoChange || c.Pending != ""
		if changes && state.Subject(c.LogicalID) == logicalID {
			return true
		}
	}
	return false
}

func (p *pipeline) checkFiles() {
	for _, word := range slices.Sorted(maps.Keys(deployments)) {
		if !p.release.has(word) {
			continue
		}
		key, want := deployments[word].prefix+word, sourceOf(word, p.release[word])
		if o, _ := p.cloud.s3.Object(uploadsBucket, key); string(o.Body) != want {
			p.violate(wrongValue, nil, "object %s is from %q, want %q", key, o.Body, want)
		}
	}
}
