package stackdiff

import "github.com/org/cdkd-action/engine/value"

// This file compares two ways to read one value from another stack, such as a strong and a weak reference.

// respell returns the call that [Update.SameValues] puts in the place of a read, or nil.
func (c *Comparison) respell(function string, arg any) any {
	read, isRead := c.readOf(function, arg)
	same, found := c.update.SameValues[read]
	switch {
	case !isRead, !found:
		return nil
	case same.Export != "":
		return value.NewObject("Fn::ImportValue", same.Export)
	}
	return value.NewObject("Fn::GetStackOutput", value.NewObject("StackName", same.Stack, "Region", same.Region, "OutputName", same.Output))
}

// KeepsValue reports whether an output of the head template certainly has the value that one of the base template has.
func (c *Comparison) KeepsValue(oldOutput, newOutput string) bool {
	old, new := c.base.output(oldOutput), c.head.output(newOutput)
	exist := old != nil && new != nil && c.base.condition(old.Condition) == true && c.head.condition(new.Condition) == true
	return exist && c.valueChange(old.Value, new.Value) == Same
}
