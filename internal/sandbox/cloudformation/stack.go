package cloudformation

import (
	"encoding/xml"
	"net/url"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

func (c call) protect() (any, error) {
	k, err := c.existing(c.region, c.form.Get("StackName"))
	if err != nil {
		return nil, err
	}
	k.Protected = c.form.Get("EnableTerminationProtection") == "true"
	return ids{StackId: k.ID}, nil
}

// requestedUpdate validates the update in an UpdateStack or CreateChangeSet request, and returns it
// as a change set.
func (c call) requestedUpdate() (*changeSet, error) {
	k, err := c.existing(c.region, c.form.Get("StackName"))
	if err != nil {
		return nil, err
	}
	if strings.HasSuffix(k.Status, "_IN_PROGRESS") || k.Status == "ROLLBACK_COMPLETE" || k.Status == "DELETE_COMPLETE" {
		return nil, invalid("Stack:%s is in %s state and can not be updated.", k.ID, k.Status)
	}
	text, template, err := c.document()
	if err != nil {
		return nil, err
	}
	parameters, err := c.parameters(template, k.Parameters)
	if err != nil {
		return nil, err
	}
	if needsIAMCapability(template) && !slices.ContainsFunc(c.members("Capabilities"), func(m map[string]string) bool { return strings.Contains(m[""], "IAM") }) {
		return nil, &Error{"InsufficientCapabilitiesException", "Requires capabilities : [CAPABILITY_NAMED_IAM]"}
	}
	set := &changeSet{stack: k, status: "CREATE_COMPLETE", body: text, template: template, parameters: parameters, tags: c.tags(k)}
	if value.Equal(k.template, template) && sameValues(k.Parameters, parameters) && sameValues(k.Tags, set.tags) {
		set.status, set.reason = "FAILED", "The submitted information didn't contain changes. Submit different information to create a change set."
	}
	return set, nil
}

// update serves UpdateStack. If the upstream emulator created the stack and the update affects its
// resources, the call is forwarded there.
func (c call) update() (any, error) {
	set, err := c.requestedUpdate()
	if err != nil {
		return nil, err
	}
	if set.status == "FAILED" {
		return nil, invalid("No updates are to be performed.")
	}
	c.begin(set.stack)
	switch k := set.stack; {
	case k.policy != nil:
		return c.updateSimulated(k, set.body, set.template, set.parameters)
	case k.upstream && !samePhysicalResources(section(k.template, "Resources"), section(set.template, "Resources"), k.Parameters, set.parameters):
		return c.updateUpstream(k, set.body)
	}
	if set.changes, err = c.changes(set); err != nil {
		return nil, err
	}
	return ids{StackId: set.stack.ID}, c.applyUpdate(set)
}

// needsIAMCapability reports whether a template requires CAPABILITY_IAM.
func needsIAMCapability(o *value.Object) bool {
	for _, r := range section(o, "Resources") {
		if strings.HasPrefix(r.String("Type"), "AWS::IAM::") {
			return true
		}
	}
	return false
}

func sameValues(a, b map[string]string) bool {
	if len(a) != len(b) {
		return false
	}
	for k, v := range a {
		if b[k] != v {
			return false
		}
	}
	return true
}

// samePhysicalResources reports whether the resources before and after an update differ at most in
// DeletionPolicy, UpdateReplacePolicy and Metadata, and the parameter values p and q are equal.
// Such an update changes no physical resource.
func samePhysicalResources(before, after map[string]*value.Object, p, q map[string]string) bool {
	if len(before) != len(after) || !sameValues(p, q) {
		return false
	}
	for id, old := range before {
		if after[id] == nil || !value.Equal(withoutPoliciesAndMetadata(old), withoutPoliciesAndMetadata(after[id])) {
			return false
		}
	}
	return true
}

func withoutPoliciesAndMetadata(r *value.Object) *value.Object {
	r = r.Clone()
	for _, attribute := range []string{"DeletionPolicy", "UpdateReplacePolicy", "Metadata"} {
		r.Delete(attribute)
	}
	return r
}

func isRetained(r *value.Object) bool {
	return strings.HasPrefix(r.String("DeletionPolicy"), "Retain")
}

// delete serves DeleteStack. This package cannot delete real resources, so it passes that work to
// the upstream emulator, and fails if the upstream emulator did not create the stack. Retained and
// simulated resources need no deletion.
func (c call) delete() (any, error) {
	k := c.find(c.region, c.form.Get("StackName"))
	if k == nil || k.Status == "DELETE_COMPLETE" {
		return nil, nil
	}
	return nil, c.remove(k)
}

func (c call) remove(k *Stack) error {
	if k.Protected {
		return invalid("Stack [%s] cannot be deleted while TerminationProtection is enabled", k.Name)
	}
	if strings.HasSuffix(k.Status, "_IN_PROGRESS") && k.Status != "REVIEW_IN_PROGRESS" {
		return invalid("Stack [%s] cannot be deleted while in status %s", k.Name, k.Status)
	}
	c.begin(k)
	if k.policy != nil {
		c.operate(k, "DELETE", "DELETE_FAILED")
		return nil
	}
	for _, o := range c.exportsOf(k) {
		if users := c.importersOf(o.Name); len(users) > 0 {
			k.Status, k.Reason = "DELETE_FAILED", "Cannot delete export "+o.Name+" as it is in use by "+strings.Join(users, ", ")+"."
			return nil
		}
	}
	resources := section(k.template, "Resources")
	var gone []string
	for _, r := range k.Resources {
		if isRetained(resources[r.LogicalID]) {
			continue
		}
		if child := c.find(c.region, r.PhysicalID); r.Type == nestedType && child != nil {
			if err := c.remove(child); err != nil {
				return err
			}
			continue
		}
		gone = append(gone, r.LogicalID)
	}
	if gone != nil {
		if !k.upstream {
			return &Error{"NotImplemented", "the sandbox deletes no resources of stacks that began with an import: " + strings.Join(gone, ", ")}
		}
		c.o.Upstream(c.ctx, c.region, url.Values{"Action": {"DeleteStack"}, "StackName": {k.ID}, "Version": {version}})
	}
	for _, r := range k.Resources {
		if child := c.find(c.region, r.PhysicalID); r.Type == nestedType && child != nil {
			child.Parent = "" // a retained nested stack becomes a top-level stack
		}
	}
	k.Status = "DELETE_COMPLETE"
	return nil
}

const version = "2010-05-15"

func (c call) create() (any, error) {
	text, template, err := c.document()
	if err != nil {
		return nil, err
	}
	k := &Stack{Name: c.form.Get("StackName")}
	if c.o.Upstream != nil && !strings.Contains(text, nestedType) {
		return c.upstream(k.Name, text)
	}
	parameters, err := c.parameters(template, nil)
	if err != nil {
		return nil, err
	}
	k.Tags, k.rollback = c.tags(k), &rollbackView{MonitoringTimeInMinutes: c.form.Get("RollbackConfiguration.MonitoringTimeInMinutes")}
	for _, m := range c.members("RollbackConfiguration.RollbackTriggers") {
		k.rollback.Triggers = append(k.rollback.Triggers, triggerView{m["Arn"], m["Type"]})
	}
	err = c.createStack(k, parameters, Seed{Template: text})
	return ids{StackId: k.ID}, err
}

func (c call) updateUpstream(k *Stack, text string) (any, error) { return c.upstream(k.Name, text) }

// upstream forwards CreateStack or UpdateStack to the upstream emulator, with the template inline,
// and then copies the resulting stack into this server.
func (c call) upstream(name, text string) (any, error) {
	form := url.Values{}
	for key, v := range c.form {
		form[key] = v
	}
	form.Del("TemplateURL")
	form.Set("TemplateBody", text)
	if body, ok := c.o.Upstream(c.ctx, c.region, form); !ok {
		return nil, invalid("%s", body)
	}
	k, err := c.loadFromUpstream(name)
	if err != nil {
		return nil, err
	}
	return ids{StackId: k.ID}, nil
}

// loadFromUpstream reads a stack from the upstream emulator and stores a copy in this server.
func (c call) loadFromUpstream(name string) (*Stack, error) {
	ask := func(action string, into any) error {
		body, ok := c.o.Upstream(c.ctx, c.region, url.Values{"Action": {action}, "StackName": {name}, "Version": {version}})
		if !ok {
			return invalid("%s", body)
		}
		return xml.Unmarshal(body, into)
	}
	var stacks struct {
		Stack struct {
			StackId, StackName, StackStatus string
			Parameters                      []parameterView `xml:"Parameters>member"`
		} `xml:"DescribeStacksResult>Stacks>member"`
	}
	var resources struct {
		All []resourceView `xml:"DescribeStackResourcesResult>StackResources>member"`
	}
	var template struct {
		TemplateBody string `xml:"GetTemplateResult>TemplateBody"`
	}
	for action, into := range map[string]any{"DescribeStacks": &stacks, "DescribeStackResources": &resources, "GetTemplate": &template} {
		if err := ask(action, into); err != nil {
			return nil, err
		}
	}
	k := c.find(c.region, name)
	if k == nil {
		k = &Stack{}
		c.stacks = append(c.stacks, k)
	}
	o, err := value.ParseObject([]byte(template.TemplateBody))
	if err != nil {
		return nil, invalid("%v", err)
	}
	given, err := c.parameters(o, k.Parameters)
	if err != nil {
		return nil, err
	}
	*k = Stack{ID: stacks.Stack.StackId, Name: stacks.Stack.StackName, Region: c.region, Status: stacks.Stack.StackStatus,
		Body: template.TemplateBody, template: o, Parameters: map[string]string{}, stored: map[string]string{}, upstream: true, Protected: k.Protected, operations: k.operations, stale: k.stale}
	for _, p := range stacks.Stack.Parameters {
		k.Parameters[p.ParameterKey] = p.ParameterValue
		if readsSSM(o.Object("Parameters").Object(p.ParameterKey)) {
			// For a parameter that reads from SSM, moto reports the value that it read, while AWS
			// reports the SSM parameter's name. Store both.
			k.Parameters[p.ParameterKey], k.stored[p.ParameterKey] = given[p.ParameterKey], p.ParameterValue
		}
	}
	for _, r := range resources.All {
		if r.LogicalResourceId == "" {
			continue // moto does not support this resource's type
		}
		k.Resources = append(k.Resources, Resource{r.LogicalResourceId, r.ResourceType, r.PhysicalResourceId, "CREATE_COMPLETE"})
	}
	return k, nil
}
