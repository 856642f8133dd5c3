// Package repair handles the effects that changing one resource has on other resources.
//
// An attachment is a resource that exists on another resource, its host or target: for example, a
// policy on a role or a permission on a function. An AWS call can change more than the resource
// that it names:
//
//   - Deleting a host removes its attachments (attachments.go), including those of other stacks
//     (family.go, otherstacks.go), and may delete other dependents (cascade.go).
//   - Updating a GraphQL schema deletes resolvers (resolvers.go).
//   - A new web ACL association displaces the earlier one (webacls.go).
//   - A failed delete may have removed parts of the resource (damage.go).
//   - A create that also succeeds on an existing resource (an upsert) may overwrite the resource of
//     another logical ID (overwrite.go, slots.go), or keep the settings of an earlier attempt
//     (stalesettings.go).
//   - One AWS resource may be declared both inline and standalone (inline.go).
//   - Some of the CDK's custom resources empty a bucket when deleted (cdkhelpers.go).
//   - A handler may remove what another resource has, or what is older than its own resource
//     (handlertargets.go, olderdata.go, keepers.go, destinations.go, notifications.go).
//   - A role that is created again loses the grants that name it (principals.go).
//
// Damage is recorded in state, so whichever run comes next repairs it. Nothing is attached to or
// detached from a host that may belong to someone else. Every repair goes through package step;
// this package calls no provider to change anything.
package repair
