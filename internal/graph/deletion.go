package graph

import (
	"maps"
	"regexp"
	"slices"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// A Row holds the parts of a resource's state that determine deletion order.
type Row struct {
	Type         string
	PhysicalID   string
	Dependencies []string // the logical IDs that the resource depends on
	Properties   *value.Object
}

// Deletion returns the edges that order the deletion of the given resources. A resource is deleted
// after the resources that depend on it. AWS also requires an order between some types, such as a
// NAT gateway before an Elastic IP; those edges are added unless they would form a cycle.
//
// order lists the logical IDs in rows. A cycle in the stored dependencies is broken at the resource
// that is listed last.
func Deletion(order []string, rows map[string]Row) Edges {
	waits := Edges{}
	for _, id := range order {
		for _, p := range rows[id].Dependencies {
			if _, ok := rows[p]; ok && p != id && !waits.Reaches(id, p) {
				waits.Add(p, id)
			}
		}
	}
	byType := map[string][]string{}
	for _, id := range order {
		byType[rows[id].Type] = append(byType[rows[id].Type], id)
	}
	for _, later := range slices.Sorted(maps.Keys(byType)) {
		for _, rule := range catalog.Of(later).DeletedAfter {
			for _, sooner := range rule.Types {
				for _, p := range byType[later] {
					for _, id := range byType[sooner] {
						if covers(rule, rows[id]) && !waits.Reaches(id, p) {
							waits.Add(p, id)
						}
					}
				}
			}
		}
	}
	addCompositeAlarms(byType, rows, waits)
	return waits
}

// Precedes reports whether the catalog orders the delete of one resource before that of another.
func Precedes(sooner, later Row) bool {
	return slices.ContainsFunc(catalog.Of(later.Type).DeletedAfter, func(rule catalog.DeleteOrder) bool { return covers(rule, sooner) })
}

func covers(rule catalog.DeleteOrder, row Row) bool {
	exempt := rule.ExceptFargate && usesOnlyFargate(row.Properties)
	return slices.Contains(rule.Types, row.Type) && !exempt
}

// usesOnlyFargate is false for a service that leaves the choice to its cluster.
func usesOnlyFargate(service *value.Object) bool {
	strategy := service.List("CapacityProviderStrategy")
	if len(strategy) == 0 {
		return service.String("LaunchType") == "FARGATE"
	}
	return !slices.ContainsFunc(strategy, func(item any) bool {
		o, _ := item.(*value.Object)
		name := o.String("CapacityProvider")
		return name != "FARGATE" && name != "FARGATE_SPOT"
	})
}

var alarmInRule = regexp.MustCompile(`(?:ALARM|OK|INSUFFICIENT_DATA)\s*\(\s*(?:"([^"]+)"|'([^']+)'|([^\s()"']+))\s*\)`)

// addCompositeAlarms orders an alarm's delete after those of the composite alarms that reference
// it, as CloudWatch requires.
func addCompositeAlarms(byType map[string][]string, rows map[string]Row, waits Edges) {
	const composite = "AWS::CloudWatch::CompositeAlarm"
	alarms := slices.Concat(byType["AWS::CloudWatch::Alarm"], byType[composite])
	for _, c := range byType[composite] {
		for _, m := range alarmInRule.FindAllStringSubmatch(rows[c].Properties.String("AlarmRule"), -1) {
			named := m[1] + m[2] + m[3]
			for _, a := range alarms {
				name := rows[a].Properties.String("AlarmName")
				if a != c && (named == rows[a].PhysicalID || named == name || isAlarmARN(named, rows[a].PhysicalID)) && !waits.Reaches(c, a) {
					waits.Add(a, c)
				}
			}
		}
	}
}

// isAlarmARN reports whether arn is the ARN of a CloudWatch alarm with the given name.
func isAlarmARN(arn, name string) bool {
	i := len(arn) - len(name)
	return name != "" && i > 7 && arn[i:] == name && arn[i-7:i] == ":alarm:"
}
