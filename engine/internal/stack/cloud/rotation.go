package cloud

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/reference"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/dynamicref"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/stackname"
)

// As in CloudFormation, any update of a resource delivers a rotated secret. State does not say which version
// a resource has, so the update asks AWS. It replaces only the secret's previous value: any other one may be
// an emergency key, set by hand because the secret's was revoked.

// NoteSecretUpdate makes the references that are resolved from now on get the value that an update left in a secret.
func (c *Client) NoteSecretUpdate(req *provider.Request, updated provider.Updated) {
	resolver := c.env.Resolver(c.stack.Target.Region)
	if current, replaced := awssdk.WrittenVersion(req, updated); current != "" {
		resolver.Writes.Add(req.PhysicalID, reference.Write{Current: current, Replaced: replaced, Stack: c.stack.Target.Name})
	}
	resolver.ForgetSecrets()
	if scope := c.Scope(); scope != nil {
		scope.ForgetSecrets()
	}
}

// AddRotated adds to an update the unchanged properties in which the resource has the previous value of a
// secret, and reports whether there are any. stored is req.Properties in the form that state uses. A rollback
// considers only the secrets of its own stack.
func (c *Client) AddRotated(ctx context.Context, req *provider.Request, row *state.Resource, stored *value.Object) bool {
	referencesAt := func(path []string) []dynamicref.Reference {
		return dynamicref.Find(staterow.Member(stored, path).(string))
	}
	paths := slices.DeleteFunc(c.unsentReferences(req, row, stored), func(path []string) bool {
		return req.Rollback && !slices.ContainsFunc(referencesAt(path), c.isOwnSecret)
	})
	if len(paths) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout(req.Type))
	defer cancel()
	live, unread := c.Read(ctx, req.LogicalID, row)
	if run.Is[*NotReadableError](unread) || errors.Is(unread, provider.ErrNotFound) {
		return false
	}
	var rotated [][]string
	for _, path := range paths {
		found, _ := value.Text(staterow.Member(live, path))
		wanted, _ := value.Text(staterow.Member(req.Properties, path))
		if unread == nil && found == wanted {
			continue
		}
		outdated, err := false, unread
		if err == nil && staterow.Member(live, path) == nil {
			err = errNotReturned
		} else if err == nil {
			outdated, err = c.hasPreviousValue(ctx, found, staterow.Member(stored, path).(string))
		}
		switch name := strings.Join(path, "."); {
		case outdated && !req.Rollback && slices.ContainsFunc(referencesAt(path), c.isWrittenByRelative):
			if isVariable(req.Type, path) {
				req.Warn(name + " keeps the previous value of its secret until the next update, because this deploy changed the secret in a parent or nested stack")
			}
		case outdated:
			rotated = append(rotated, path)
			req.Notice("sending the current value of the secret in " + name)
		case !isVariable(req.Type, path), run.Cancelled(err): // the update of another type may send the value anyway
		case err != nil:
			req.Warn(fmt.Sprintf("could not check whether %s has the current value of its secret: %v", name, err))
		default:
			req.Warn(name + " has neither the current nor the previous value of its secret, and is left unchanged; to overwrite it, name the secret's version in the reference")
		}
	}
	if rotated != nil {
		c.sendCurrentValues(req, live, rotated)
	}
	return rotated != nil
}

var errNotReturned = errors.New("AWS did not return it")

// A rollback orders a secret and its readers only within one stack. Across parent and nested stacks it may revert a
// reader first, which would then keep a value that the secret loses.

// isWrittenByRelative reports whether this run wrote a secret in another stack under the same top-level one.
func (c *Client) isWrittenByRelative(r dynamicref.Reference) bool {
	own := c.stack.Target.Name
	return slices.ContainsFunc(c.env.Resolver(c.stack.Target.Region).Writes.Stacks(r.Name), func(writer string) bool {
		return writer != own && stackname.Top(writer) == stackname.Top(own)
	})
}

func (c *Client) isOwnSecret(r dynamicref.Reference) bool {
	for _, row := range c.stack.Inventory.All() {
		if row.ResourceType == restype.Secret && reference.NamesSecret(r.Name, row.PhysicalID) {
			return true
		}
	}
	return false
}

// sendCurrentValues makes req replace the live values at paths. A function keeps its other live variables.
func (c *Client) sendCurrentValues(req *provider.Request, live *value.Object, paths [][]string) {
	wanted := req.Properties
	req.Previous, req.Properties = req.Previous.Clone(), wanted.Clone()
	if slices.ContainsFunc(paths, func(path []string) bool { return isVariable(req.Type, path) }) {
		variables := live.Object("Environment").Object("Variables")
		c.HideUndeclared(variables, wanted.Object("Environment").Object("Variables"))
		req.Previous.Object("Environment").Set("Variables", variables.Clone())
		req.Properties.Object("Environment").Set("Variables", variables.Clone())
	}
	for _, path := range paths {
		setMember(req.Previous, path, staterow.Member(live, path))
		setMember(req.Properties, path, staterow.Member(wanted, path))
	}
}

func setMember(o *value.Object, path []string, v any) {
	for _, name := range path[:len(path)-1] {
		o = o.Object(name)
	}
	o.Set(path[len(path)-1], v)
}

func isVariable(typ string, path []string) bool {
	return typ == restype.LambdaFunction && slices.Equal(path[:len(path)-1], catalog.Variables(typ))
}

// unsentReferences returns the paths at which a rotation can have outdated a property that req does not change.
// It omits passwords, whatever may replace the resource, and what AWS does not return.
func (c *Client) unsentReferences(req *provider.Request, row *state.Resource, stored *value.Object) (paths [][]string) {
	typ, known := c.router.Schema(req.Type)
	if !known || restype.IsCustom(req.Type) || !staterow.HasSecret(stored) {
		return nil
	}
	fixed, diff := restype.FixedProperties(c.router, req.Type, req.Properties), provider.Compare(req.Previous, req.Properties)
	// Lambda encrypts variables with another key only if they are sent with it.
	sendsVariables := row.ProvisionedBy != state.ByCloudControl && diff.Changed("KmsKeyArn")
	return slices.DeleteFunc(rotatingMembers(stored, nil), func(path []string) bool {
		name, pointer := path[0], strings.Join(path, "/")+"/"
		isWriteOnly := slices.ContainsFunc(typ.WriteOnly, func(p string) bool { return strings.HasPrefix(pointer, p+"/") })
		isOmitted := staterow.Member(req.Properties, path) == nil || staterow.Member(req.Previous, path) == nil
		isSent := diff.Changed(name) || (sendsVariables && isVariable(req.Type, path))
		return isSent || isOmitted || isWriteOnly || fixed.Has(name) || catalog.Of(req.Type).IsCredential(name)
	})
}

// rotatingMembers returns the paths of the members that refer to a secret's current value. It skips lists, which
// AWS may reorder.
func rotatingMembers(o *value.Object, prefix []string) (paths [][]string) {
	for name, v := range o.All() {
		path := append(slices.Clip(prefix), name)
		switch v := v.(type) {
		case *value.Object:
			paths = append(paths, rotatingMembers(v, path)...)
		case string:
			if slices.ContainsFunc(dynamicref.Find(v), followsRotation) {
				paths = append(paths, path)
			}
		}
	}
	return paths
}

func followsRotation(r dynamicref.Reference) bool {
	selectors := make([]string, 4)
	copy(selectors, r.Selectors)
	stage, version := cmp.Or(selectors[2], reference.CurrentStage), selectors[3]
	return r.Service == dynamicref.SecretsManager && stage == reference.CurrentStage && version == ""
}

// hasPreviousValue reports whether found is the text stored, with each reference replaced by its current or its
// previous value. One text can combine secrets that rotate separately.
func (c *Client) hasPreviousValue(ctx context.Context, found, stored string) (_ bool, unread error) {
	literals, rests := dynamicref.Split(stored), []string{found}
	for i, r := range dynamicref.Find(stored) {
		values, err := c.recentValues(ctx, r)
		unread = cmp.Or(unread, err)
		var next []string
		for _, rest := range rests {
			for _, text := range values {
				if after, ok := strings.CutPrefix(rest, literals[i]+text); ok {
					next = append(next, after)
				}
			}
		}
		rests = run.AppendUnique(nil, next...)
	}
	if slices.Contains(rests, literals[len(literals)-1]) {
		return true, nil
	}
	return false, unread
}

// recentValues returns the current value of a reference, and the previous one if it has any.
func (c *Client) recentValues(ctx context.Context, r dynamicref.Reference) ([]string, error) {
	resolved, err := c.ResolveForSend(ctx, value.NewObject("Value", r.Text))
	if err != nil {
		return nil, err
	}
	values := []string{resolved.Clear.(*value.Object).String("Value")}
	if !followsRotation(r) {
		return values, nil
	}
	// The scope would register a second reference for an unchanged value, which state would then store as a mask.
	argument := strings.Join([]string{r.Name, "SecretString", r.JSONKey(), reference.PreviousStage}, ":")
	previous, _, err := c.env.Resolver(c.stack.Target.Region).Dynamic(ctx, r.Service, argument)
	switch {
	case provider.HasCode(err, "ResourceNotFoundException"):
		return values, nil
	case err != nil:
		return values, err
	}
	return append(values, previous), nil
}
