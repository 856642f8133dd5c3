package transfer

// refuseHandled fails if a custom resource may delete a resource that the import would add to the state of this stack
// or its nested stacks. That holds even while the app declares the custom resource, since any later deploy may remove it.
func (i *importer) refuseHandled() error {
	if i.opt.Force {
		return nil
	}
	for _, stack := range i.tree() {
		for _, r := range stack.out.Resources {
			if r.Outcome != ImportDone {
				continue
			}
			owner := stack.prover.FindHandlerOwner(stack.next, i.otherStacks, r.LogicalID, r.Type, r.PhysicalID)
			if owner == nil {
				continue
			}
			r.Reason = "custom resource " + owner.Location.String() + " has the same ID, and its Delete may remove it"
			return &ImportRefusedError{
				Stack: stack.stack.Target.Name, Region: stack.stack.Target.Region, Resources: []ImportedResource{r},
				Next: "first " + owner.Release() + ". If its handler never deletes the resource, use --force instead (in a workflow, force: true)",
			}
		}
	}
	return nil
}
