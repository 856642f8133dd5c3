package sim

import (
	"bytes"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"
)

const (
	responsesFolder = "custom-resource-responses/"

	// responseKey and responseDelete are targets of faults: any request for the key that encrypts
	// responses, and the delete of a handler's response.
	responseKey    = "response-key"
	responseDelete = "response-delete"
)

func (c call) usesResponseKey() bool { return path.Base(c.subject) == responseKey }

func (c call) deletesResponse() bool {
	return c.operation == "DeleteObject" && strings.HasPrefix(c.subject, responsesFolder)
}

// secrecy tracks where the state bucket may have the secret of each generation in plain text.
type secrecy struct {
	// needed has the generations that a release has needed in plain text, or that were stored while
	// the key was denied.
	needed map[string]bool
	// released has those of them whose response may stay in plain text after a failed deploy.
	released map[string]bool
	// undeletable has the keys of the responses whose delete was denied, which no later run repeats.
	undeletable map[string]bool
	unencrypted *process // the last process that stored a secret because the key was denied
}

// secretsIn returns the generations whose secret is in body, and which no release has needed in plain text.
func (p *pipeline) secretsIn(body []byte) []string {
	return slices.DeleteFunc(slices.Clone(generations), func(g string) bool {
		return p.needed[g] || p.cloud.handlers.field != secretField || !bytes.Contains(body, []byte(secretOf(g)))
	})
}

// needUncollected allows the responses that earlier runs left in plain text, because the current release
// collects them and stores their field in the form that it needs.
func (p *pipeline) needUncollected() {
	for _, o := range p.cloud.s3.Objects(bucketName) {
		if strings.HasPrefix(o.Key, responsesFolder) && !p.undeletable[o.Key] {
			for _, g := range p.secretsIn(o.Body) {
				p.needed[g] = true
			}
		}
	}
}

func (p *process) wasDeniedKey() bool {
	return p.faultedCall != nil && p.fault.kind.denies() && p.faultedCall.usesResponseKey()
}

// checkStored runs after every write to the state bucket, and so sees every version of each object.
func (p *pipeline) checkStored(run *process, key string) {
	if strings.HasPrefix(key, responsesFolder) {
		return
	}
	o, _ := p.cloud.s3.Object(bucketName, key)
	for _, g := range p.secretsIn(o.Body) {
		if run.wasDeniedKey() {
			p.needed[g], p.released[g], p.unencrypted = true, true, run
		} else {
			p.violate(secretStored, nil, "%s has secret %s in plain text", key, g)
		}
	}
}

// checkSecrets runs after a command. It takes the resources that stack App had in state before it.
func (p *pipeline) checkSecrets(run *process, before map[string]entry) {
	if p.unencrypted == run && run.result != nil && !run.warned("plain text") {
		p.violate(secretStored, nil, "the key was denied, and no warning says that state has a secret in plain text")
	}
	failed, succeeded := len(run.stackNamed(stackName).Failures) > 0, run.deployed(stackName)
	if failed {
		p.checkStillEncrypted(before)
	}
	if succeeded && p.release.needsPlaintext() {
		p.released[p.release.generation()] = true
	}
	if run.faultedCall == nil && (failed || succeeded) {
		p.checkResponses()
	}
}

func (p *pipeline) checkStillEncrypted(before map[string]entry) {
	after := p.bucket.get(stackName, stateFile).Resources
	for _, id := range slices.Sorted(maps.Keys(before)) {
		g := strings.Trim(string(before[id].Properties["Generation"]), `"`)
		isPlain := func(e entry) bool { return bytes.Contains(e.Attributes[secretField], []byte(secretOf(g))) }
		if !p.released[g] && !isPlain(before[id]) && isPlain(after[id]) {
			p.violate(secretExposed, nil, "a failed run decrypted the stored response of %s", id)
		}
	}
}

func (p *pipeline) checkResponses() {
	for _, o := range p.cloud.s3.Objects(bucketName) {
		if strings.HasPrefix(o.Key, responsesFolder) && !p.undeletable[o.Key] && len(p.secretsIn(o.Body)) > 0 {
			p.violate(responseLeft, nil, "a handler's response with the secret is in the bucket after an undisturbed run")
		}
	}
}

// describeChange returns the input of a change without what differs from one account to another:
// random tokens, tags, and IDs that depend on the order of concurrent creates.
func describeChange(c call) string {
	var input map[string]json.RawMessage
	body, err := json.Marshal(c.input)
	if payload := c.payload(); payload != nil {
		body = payload
	}
	if err != nil || json.Unmarshal(body, &input) != nil {
		panic("cannot describe " + c.String())
	}
	if state, ok := input["DesiredState"]; ok {
		var text string
		var desired map[string]json.RawMessage
		if json.Unmarshal(state, &text) == nil && json.Unmarshal([]byte(text), &desired) == nil {
			maps.Copy(input, desired)
		}
	}
	description := c.operation
	for _, name := range slices.Sorted(maps.Keys(input)) {
		varies := slices.Contains([]string{"Tags", "ClientToken", "Identifier", "DesiredState", "RequestId", "ResponseURL", "StackId", "PhysicalResourceId"}, name)
		if v := string(input[name]); !varies && v != "null" && v != `""` {
			description += " " + name + "=" + v
		}
	}
	return description
}

// compareChanges checks that each command of two plays of a series sent the same changes, in any order.
func (p *pipeline) compareChanges(ordinary *pipeline) {
	for i, want := range ordinary.changes {
		got := slices.Sorted(slices.Values(p.changes[i]))
		slices.Sort(want)
		if slices.Equal(got, want) {
			p.counts["commands compared"]++
			continue
		}
		p.violate(requestChanged, nil, "action %d sent\n\t%s\nbut with the field named %s it sent\n\t%s", i+1, strings.Join(got, "\n\t"), ordinaryField, strings.Join(want, "\n\t"))
	}
}
