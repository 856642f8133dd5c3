package plancheck

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

// wrongOutputs applies the rule that each output is the resolved value, or is withheld with a warning.
func (e *evidence) wrongOutputs() (violations []string) {
	// Only a top-level stack delivers outputs, and not if the run ended after planning it.
	if stackname.Nested(e.Name) || e.versionsOf("lock.json") == nil {
		return nil
	}
	declared := e.Template.Object("Outputs")
	for _, name := range declared.Keys() {
		output := declared.Object(name)
		got, delivered := e.Outputs.Get(name)
		text, scalar := value.Text(got)
		warned := slices.ContainsFunc(e.Warnings, func(w string) bool { return strings.Contains(w, "output "+name+" ") })
		switch {
		case delivered && hasHidden(got) && !strings.Contains(value.JSON(output), mask):
			violations = append(violations, fmt.Sprintf("output %s is delivered as %s", name, value.JSON(got)))
		case delivered && scalar && !warned:
			if want := e.pattern(output.Value("Value")); !regexp.MustCompile(`(?s)^` + want + `$`).MatchString(text) {
				violations = append(violations, fmt.Sprintf("output %s is %q, which does not match %s", name, text, want))
			}
		case delivered, warned, !e.Succeeded, !output.Has("Value"), output.Has("Condition"):
		default:
			violations = append(violations, fmt.Sprintf("output %s is withheld without a warning", name))
		}
	}
	return violations
}

const anything = `.*`

// pattern returns a regular expression for the values that a template expression can have. It
// evaluates text, joins and references to resources; any other function matches anything.
func (e *evidence) pattern(expression any) string {
	if text, ok := value.Text(expression); ok {
		return literal(text)
	}
	o, _ := expression.(*value.Object)
	function, argument, _ := o.Sole()
	arguments, _ := argument.([]any)
	text, _ := argument.(string)
	switch {
	case function == "Ref", function == "Fn::GetAtt" && text != "":
		return e.reference(text)
	case function == "Fn::GetAtt" && len(arguments) == 2:
		return e.reference(fmt.Sprint(arguments[0], ".", arguments[1]))
	case function == "Fn::If" && len(arguments) == 3:
		return "(?:" + e.pattern(arguments[1]) + "|" + e.pattern(arguments[2]) + ")"
	case function == "Fn::Join" && len(arguments) == 2:
		return e.join(arguments[0], arguments[1])
	case function == "Fn::Sub" && text != "":
		return e.substitute(text)
	}
	return anything
}

func literal(text string) string {
	if strings.Contains(text, "{{resolve:") {
		return anything
	}
	return regexp.QuoteMeta(text)
}

func (e *evidence) join(separator, list any) string {
	elements, ok := list.([]any)
	if !ok || strings.Contains(value.JSON(list), "{{resolve:") || strings.Contains(value.JSON(list), "AWS::NoValue") {
		return anything
	}
	var parts []string
	for _, element := range elements {
		parts = append(parts, e.pattern(element))
	}
	return strings.Join(parts, e.pattern(separator))
}

func (e *evidence) substitute(text string) (pattern string) {
	if strings.Contains(text, "{{resolve:") {
		return anything
	}
	variables := variable.FindAllStringSubmatch(text, -1)
	for i, part := range variable.Split(text, -1) {
		pattern += literal(part)
		if i < len(variables) {
			pattern += e.reference(variables[i][1])
		}
	}
	return pattern
}

// reference returns the pattern for ID or ID.Attribute. Ref returns a resource's physical ID, a part
// of it or one of its attributes, depending on the type.
func (e *evidence) reference(target string) string {
	id, attribute, isAttribute := strings.Cut(target, ".")
	row := e.after.Object(id)
	if row == nil {
		return anything
	}
	if isAttribute {
		if text, ok := value.Text(row.Object("attributes").Value(attribute)); ok && !hasHidden(text) {
			return "(?:" + strings.Join(append(elasticAddresses(row, attribute), literal(text)), "|") + ")"
		}
		return anything
	}
	physicalID := row.String("physicalId")
	choices := []string{literal(physicalID)}
	for part := range strings.SplitSeq(physicalID, "|") {
		choices = append(choices, literal(part))
	}
	for _, l := range leavesOf("", row.Value("attributes")) {
		choices = append(choices, literal(l.text))
	}
	return "(?:" + strings.Join(slices.Compact(choices), "|") + ")"
}

// elasticAddresses returns patterns for the values that Elastic IPs gave an attribute of an instance.
func elasticAddresses(row *value.Object, attribute string) (patterns []string) {
	for name, text := range value.Find[string](row.Object("attributes").Value("cdkd-action:addresses")) {
		if name == attribute {
			patterns = append(patterns, literal(text))
		}
	}
	return patterns
}
