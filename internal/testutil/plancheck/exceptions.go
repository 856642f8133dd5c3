package plancheck

import (
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// An exception allows a write that the plan does not list.
type exception struct {
	name   string // as in the manual
	covers func(*evidence, unplanned) bool
}

// exceptions must match the list under "Deploying over drift" in docs/reference/drift.md.
var exceptions = []exception{
	{"Resent properties", (*evidence).isResent},
	{"Write-only properties", (*evidence).isWriteOnly},
	{"Resumed operations", (*evidence).isResumed},
	{"Rotated secrets", (*evidence).isRotatedSecret},
	{"Dependents", (*evidence).isDependent},
	{"Restored attachments", (*evidence).isRestoredAttachment},
	{"Shared targets", (*evidence).isSharedTarget},
}

func (e *evidence) isResent(u unplanned) bool {
	// A policy that gets another name or target is put there whole.
	if u.property == "PolicyDocument" && strings.HasSuffix(u.typ, "Policy") {
		return true
	}
	// These handlers refuse the value that they read, so a corrected patch has the declared one.
	if slices.Contains([]string{"AWS::Amplify::App CustomHeaders", "AWS::GuardDuty::Detector Features"}, u.typ+" "+u.property) {
		return true
	}
	// A preserved property is resent with the value in AWS, which is usually the declared one.
	isResent := inResentColumn(u.typ, u.property) || u.property == catalog.Of(u.typ).Preserved
	return u.property != "" && u.call.Service != "cloudcontrol" && isResent
}

func (e *evidence) isWriteOnly(u unplanned) bool {
	t, known := schema.Lookup(u.typ)
	if !known || u.call.Service != "cloudcontrol" {
		return false
	}
	declared := leavesOf(u.property, e.resource(u.logicalID).Object("Properties").Value(u.property))
	return slices.ContainsFunc(t.WriteOnly, func(pointer string) bool {
		path := strings.NewReplacer("/*", "", "/", ".").Replace(pointer)
		return path == u.property || slices.ContainsFunc(declared, func(l leaf) bool { return strings.HasPrefix(l.path+".", path+".") })
	})
}

func (e *evidence) isResumed(u unplanned) bool {
	// A deploy that resumes the monitoring of alarms rolls the earlier run back if one goes off.
	reverted := !e.Succeeded && e.leftIn("rollback-journal.json", "operations", u.logicalID) != nil
	// An unfinished delete may have taken a function out of its VPC.
	reattached := u.typ == "AWS::Lambda::Function" && u.call.Operation == "UpdateFunctionConfiguration" && hasMark(e.before.Object(u.logicalID), "stripped")
	return reverted || reattached || e.unfinished(u.logicalID) != nil || hasMark(e.before.Object(u.logicalID), "unready")
}

func (e *evidence) isRotatedSecret(u unplanned) bool {
	stored := e.before.Object(u.logicalID).Object("properties").Value(u.property)
	return strings.Contains(value.JSON(stored), "{{resolve:")
}

// isDependent reports whether a write applies a new value from a resource that this deploy changed.
func (e *evidence) isDependent(u unplanned) bool {
	declared, changed := e.resource(u.logicalID).Object("Properties"), e.propertiesRecorded(u.logicalID)
	if !e.Succeeded {
		changed = declared.Keys() // state does not show what failed or was rolled back
	}
	return slices.ContainsFunc(changed, func(name string) bool {
		sourceChanged := slices.ContainsFunc(references(declared.Value(name)), func(id string) bool { return len(e.writes(id)) > 0 })
		return sourceChanged && (u.property == "" || u.property == name)
	})
}

// isRestoredAttachment reports whether a resource may have been lost along with another, in any stack
// of the deploy: one that it names, or one of its own type that is attached to the same target.
func (e *evidence) isRestoredAttachment(u unplanned) bool {
	row := e.before.Object(u.logicalID)
	if hasMark(row, "off") || e.restoresWebACL(u.call) || e.restoresResolver(u.call) {
		return true
	}
	named, own := corpusOf([]*value.Object{row.Object("properties")}), leavesOf("", row.Value("properties"))
	sharesTarget := func(l leaf) bool { return slices.Contains(own, l) && e.stored[l.text] != nil }
	for _, s := range e.deploy.Stacks {
		stack := e.deploy.evidenceFor(s, e.traffic)
		for _, id := range stack.before.Keys() {
			other := stack.before.Object(id)
			if other == row || !stack.mayHaveBeenDeleted(id) {
				continue
			}
			rival := other.String("resourceType") == u.typ && slices.ContainsFunc(leavesOf("", other.Value("properties")), sharesTarget)
			if rival || named.has(other.String("physicalId")) {
				return true
			}
		}
	}
	return false
}

// restoresWebACL reports whether a call creates a web ACL association for a resource whose other association
// this deploy deletes.
func (e *evidence) restoresWebACL(create *Call) bool {
	const association = "AWS::WAFv2::WebACLAssociation"
	desired, _ := documentOf(create.Input.Value("DesiredState")).(*value.Object)
	return create.Input.String("TypeName") == association && slices.ContainsFunc(e.calls, func(c *Call) bool {
		deletes := c.Operation == "DeleteResource" && c.Input.String("TypeName") == association
		return deletes && strings.HasPrefix(c.Input.String("Identifier"), desired.String("ResourceArn")+"|")
	})
}

// restoresResolver reports whether a call creates a resolver of an API whose schema this deploy updated.
func (e *evidence) restoresResolver(create *Call) bool {
	return create.Operation == "CreateResolver" && slices.ContainsFunc(e.calls, func(c *Call) bool {
		return c.Operation == "StartSchemaCreation" && c.Input.String("ApiId") == create.Input.String("ApiId")
	})
}

// mayHaveBeenDeleted reports whether this deploy deleted a resource or created it again, or an earlier
// run left an operation on it unfinished.
func (e *evidence) mayHaveBeenDeleted(id string) bool {
	deletes := slices.ContainsFunc(e.planned(id), func(c Change) bool { return c.Action == plan.Delete || c.Action == plan.Replace })
	return deletes || slices.ContainsFunc(e.writes(id), (*Call).isCreate) || e.unfinished(id) != nil || hasMark(e.before.Object(id), "stripped")
}

// targetProperties name what the CDK's custom resources write.
var targetProperties = []string{"BucketName", "DefaultSecurityGroupId", "DelegatedZoneName", "Delete", "DestinationBucketName", "LogGroupName"}

// isSharedTarget reports whether a custom resource that this deploy removed, or created and undid, has the
// target of a custom resource or log group.
func (e *evidence) isSharedTarget(u unplanned) bool {
	isCustom := func(typ string) bool { return strings.HasPrefix(typ, "Custom::") }
	if !isCustom(u.typ) && u.typ != "AWS::Logs::LogGroup" {
		return false
	}
	stored, declared := e.before.Object(u.logicalID).Object("properties"), e.resource(u.logicalID).Object("Properties")
	earlier := e.withPendingOperations()
	return slices.ContainsFunc(slices.Concat(earlier.Keys(), slices.Collect(maps.Keys(e.callsFor))), func(id string) bool {
		typ, other, own := earlier.Object(id).String("resourceType"), earlier.Object(id).Object("properties"), stored
		if other == nil {
			typ, other, own = e.resource(id).String("Type"), e.resource(id).Object("Properties"), declared
		}
		shares := func(name string) bool {
			return other.Has(name) && (value.Equal(other.Value(name), own.Value(name)) || slices.Contains(references(other.Value(name)), u.logicalID))
		}
		left := !e.after.Has(id) || e.mayHaveBeenDeleted(id)
		return isCustom(typ) && left && slices.ContainsFunc(targetProperties, shares)
	})
}

// withPendingOperations returns the state entries from before the deploy. A resource that a killed run did not
// save is represented by its pending operation.
func (e *evidence) withPendingOperations() *value.Object {
	all := &value.Object{}
	for _, o := range e.versionsOf("pending.json") {
		for _, holder := range entriesWith(o.content, "operations") {
			for _, op := range entriesWith(holder.List("operations"), "logicalId") {
				if !o.own {
					all.Set(withoutSuffix(op.String("logicalId")), op)
				}
			}
		}
	}
	for id, row := range e.before.All() {
		all.Set(id, row)
	}
	return all
}
