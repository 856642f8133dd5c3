package cloudformation

import (
	"cmp"
	"maps"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// A changeSet is a requested import or update.
type changeSet struct {
	id, name       string
	stack          *Stack
	status, reason string
	body           string
	template       *value.Object
	parameters     map[string]string
	tags           map[string]string
	execution      string // the ExecutionStatus; "" until the change set is executed
	imports        []imported
	changes        []changeView // empty for an import
}

func (c call) createChangeSet() (any, error) {
	if c.form.Get("ChangeSetType") != "IMPORT" {
		return c.createUpdateSet()
	}
	text, template, err := c.document()
	if err != nil {
		return nil, err
	}
	k := c.find(c.region, c.form.Get("StackName"))
	if k == nil {
		k = &Stack{Name: c.form.Get("StackName"), Region: c.region, Status: "REVIEW_IN_PROGRESS", template: &value.Object{}}
		k.ID = c.id("stack", k.Name)
		defer func() {
			if err == nil {
				c.stacks = append(c.stacks, k)
			}
		}()
	}
	if strings.HasSuffix(k.Status, "_IN_PROGRESS") && k.Status != "REVIEW_IN_PROGRESS" {
		err = invalid("Stack:%s is in %s state and can not be updated.", k.ID, k.Status)
		return nil, err
	}
	set := &changeSet{name: c.form.Get("ChangeSetName"), stack: k, status: "CREATE_COMPLETE", body: text, template: template}
	set.id = c.id("changeSet", set.name)
	for _, other := range c.sets {
		if other.stack == k && other.name == set.name && other.execution == "" {
			err = &Error{"AlreadyExistsException", "ChangeSet " + set.name + " cannot be created due to a mismatch with existing attribute Template"}
			return nil, err
		}
	}
	if set.parameters, err = c.parameters(template, k.Parameters); err != nil {
		return nil, err
	}
	if set.imports, err = c.imports(set); err != nil {
		return nil, err
	}
	if err = onlyImports(k, set); err != nil {
		return nil, err
	}
	c.sets[set.id] = set
	return ids{Id: set.id, StackId: k.ID}, nil
}

func (c call) createUpdateSet() (any, error) {
	set, err := c.requestedUpdate()
	if err != nil {
		return nil, err
	}
	set.name = c.form.Get("ChangeSetName")
	if _, err := c.set(); err == nil {
		return nil, &Error{"AlreadyExistsException", "ChangeSet " + set.name + " already exists"}
	}
	if set.changes, err = c.changes(set); err != nil {
		return nil, err
	}
	set.id = c.id("changeSet", set.name)
	c.sets[set.id] = set
	return ids{Id: set.id, StackId: set.stack.ID}, nil
}

func (c call) set() (*changeSet, error) {
	name := c.form.Get("ChangeSetName")
	for _, set := range c.sets {
		if set.id == name || (set.name == name && set.execution == "" && set.stack == c.find(c.region, c.form.Get("StackName"))) {
			return set, nil
		}
	}
	return nil, &Error{"ChangeSetNotFound", "ChangeSet [" + name + "] does not exist"}
}

func (c call) describeChangeSet() (any, error) {
	set, err := c.set()
	if err != nil {
		return nil, err
	}
	view := changeSetView{ChangeSetId: set.id, ChangeSetName: set.name, StackId: set.stack.ID, StackName: set.stack.Name, Status: set.status, StatusReason: set.reason, ExecutionStatus: cmp.Or(set.execution, "AVAILABLE")}
	for _, change := range set.changes {
		view.Changes = append(view.Changes, changeEntry{"Resource", change})
	}
	return view, nil
}

func (c call) deleteChangeSet() (any, error) {
	if set, err := c.set(); err == nil {
		delete(c.sets, set.id)
	}
	return nil, nil
}

func (c call) executeChangeSet() (any, error) {
	set, err := c.set()
	if err != nil {
		return nil, err
	}
	if set.execution != "" {
		return nil, &Error{"InvalidChangeSetStatus", "ChangeSet [" + set.id + "] cannot be executed in its current execution status of [" + set.execution + "]"}
	}
	k := set.stack
	maps.DeleteFunc(c.sets, func(_ string, other *changeSet) bool { return other.stack == k && other != set })
	c.begin(k)
	if set.imports == nil {
		err = c.applyUpdate(set)
	} else {
		c.applyImport(set)
	}
	set.execution = "EXECUTE_COMPLETE"
	if strings.Contains(k.Status, "ROLLBACK") {
		set.execution = "EXECUTE_FAILED"
	}
	return nil, err
}
