package compat

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/testutil/crossregion"
)

// These shapes move the users of Shop's resources to the top-level stack [usersStack].
const (
	otherStack  shape = "other-stack"  // with weak references, as in a new CDK project
	otherRegion shape = "other-region" // with strong references
)

const usersStack = "Frontend"

func (s shape) splits() bool { return s == otherStack || s == otherRegion }

// splitShapes returns the shapes of this file in which the case is equivalent to its flat form. A new value
// behind an unchanged reference never reaches another region, and `cdk deploy` skips a stack whose template
// is unchanged.
func (c verdictCase) splitShapes() []shape {
	switch {
	case c.form != referenceForm, c.behindReference && c.mode == againstCloudFormation:
		return nil
	case c.behindReference:
		return []shape{otherStack}
	}
	return []shape{otherStack, otherRegion}
}

// split moves the users from producer to a new stack, and returns its template. Like the CDK, it names
// each reference after its logical ID.
func (c verdictCase) split(producer *value.Object) *value.Object {
	stores, users := producer.Object("Resources"), parseTemplate(resourceJSON("Companion", "SNS::Topic", ""))
	for _, id := range stores.Keys() {
		if slices.Contains(c.users(), id) {
			metadata := stores.Object(id).Object("Metadata")
			metadata.Set("aws:cdk:path", strings.Replace(metadata.String("aws:cdk:path"), "Shop", usersStack, 1))
			users.Set(id, stores.Value(id))
			stores.Delete(id)
		}
	}
	outputs, exports := value.NewObject(), value.NewObject()
	redirect(users, func(call *value.Object, target, attribute string) any {
		switch {
		case !stores.Has(target):
			return call
		case c.shape == otherStack:
			name := "PublishOutput" + target + attribute
			outputs.Set(name, value.NewObject("Value", call))
			return value.NewObject("Fn::GetStackOutput", value.NewObject("StackName", "Shop", "Region", region, "OutputName", name))
		}
		name := "/cdk/exports/" + usersStack + "/Shop" + target + attribute
		exports.Set(name, call)
		return value.NewObject("Fn::GetAtt", []any{"ExportsReader", name})
	})
	producer.Set("Outputs", outputs)
	if exports.Len() > 0 {
		stores.Set("ExportsWriter", crossregion.Writer(exports))
		users.Set("ExportsReader", crossregion.Reader(usersStack, exports.Keys()...))
	}
	return value.NewObject("Resources", users)
}

// regionOf returns the region of a stack of the case.
func (c verdictCase) regionOf(stack string) string {
	return pick(c.shape == otherRegion && stack == usersStack, region, crossregion.ConsumerRegion)
}
