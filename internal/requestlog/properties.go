package requestlog

import (
	"encoding/json"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
)

// definesAttributes lists the services whose attribute names are AWS's. In others, such as IoT and
// Cloud Map, users choose them.
var definesAttributes = []string{"sqs", "sns", "elasticloadbalancingv2"}

// properties returns, by member, the names of the attributes or top-level properties that an input
// carries as data. It never looks deeper, where keys can be the user's.
func properties(input any) map[string][]string {
	switch in := input.(type) {
	case *cloudcontrol.CreateResourceInput:
		var model map[string]json.RawMessage
		_ = json.Unmarshal([]byte(aws.ToString(in.DesiredState)), &model) // an invalid model has no names
		return map[string][]string{"DesiredState": slices.Collect(maps.Keys(model))}
	case *cloudcontrol.UpdateResourceInput:
		var patch []struct{ Op, Path string }
		_ = json.Unmarshal([]byte(aws.ToString(in.PatchDocument)), &patch) // an invalid patch has no names
		var names []string
		for _, operation := range patch {
			property, _, _ := strings.Cut(strings.TrimPrefix(operation.Path, "/"), "/")
			names = append(names, property+" ("+operation.Op+")")
		}
		return map[string][]string{"PatchDocument": names}
	}
	return attributes(reflect.Indirect(reflect.ValueOf(input)))
}

// attributes reads the three forms that attributes have: a map, a list of pairs, and a single name.
func attributes(input reflect.Value) map[string][]string {
	if input.Kind() != reflect.Struct || !slices.Contains(definesAttributes, path.Base(input.Type().PkgPath())) {
		return nil
	}
	text := func(v reflect.Value) []string {
		if v = reflect.Indirect(v); v.Kind() != reflect.String {
			return nil
		}
		return []string{v.String()}
	}
	names := map[string][]string{"AttributeName": text(input.FieldByName("AttributeName"))}
	switch all := input.FieldByName("Attributes"); all.Kind() {
	case reflect.Map:
		for key := range all.Seq2() {
			names["Attributes"] = append(names["Attributes"], key.String())
		}
	case reflect.Slice:
		for _, pair := range all.Seq2() {
			if pair.Kind() == reflect.Struct {
				names["Attributes.Key"] = append(names["Attributes.Key"], text(pair.FieldByName("Key"))...)
			}
		}
	}
	return names
}
