package compat

import (
	"fmt"
	"hash/crc32"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/value"
)

// A shape is a mechanical transformation of an app that must not change what its plan says.
type shape string

const (
	flat        shape = "flat"
	nestedStore shape = "nested-store"
	nestedUsers shape = "nested-users"
	deepStore   shape = "deep-store" // two levels down
	deepUsers   shape = "deep-users"
	nonASCII    shape = "non-ascii"
)

// nestedStacks returns the logical IDs of the stacks that the shape nests in Shop, outermost first.
func (s shape) nestedStacks() []string {
	switch s {
	case nestedStore, nestedUsers:
		return []string{"Inner"}
	case deepStore, deepUsers:
		return []string{"Outer", "Inner"}
	}
	return nil
}

func (s shape) nestsUsers() bool { return s == nestedUsers || s == deepUsers }

var (
	grantable = regexp.MustCompile(`^AWS::(DynamoDB::Table|S3::Bucket|Logs::LogGroup|SQS::Queue)$`)
	reference = regexp.MustCompile(`"(?:Ref":|Fn::GetAtt":\[)"(\w+)"`)
)

func parseTemplate(members string) *value.Object {
	template, err := value.ParseObject([]byte("{" + members + "}"))
	if err != nil {
		panic(err) // an edit has invalid JSON
	}
	return template
}

func membersOf(template *value.Object) string {
	text := value.JSON(template)
	return text[1 : len(text)-1]
}

// withUsers gives the stores of Shop a role that may use them, and a parameter with their names.
func withUsers(app map[string]string) map[string]string {
	var arns, names []string
	resources := parseTemplate(app["Shop"]).Object("Resources")
	for _, id := range resources.Keys() {
		r := resources.Object(id)
		if grantable.MatchString(r.String("Type")) && !r.Has("Condition") {
			arns, names = append(arns, attributeJSON(id, "Arn")), append(names, fmt.Sprintf(`{"Ref": %q}`, id))
		}
	}
	if arns == nil {
		return app
	}
	role := strings.NewReplacer("Worker", "Consumer", "worker", "consumer", `"*"`, "["+joinMembers(arns...)+"]").Replace(roleJSON(`"123456789012"`, `"tag:GetResources"`))
	pointer := resourceJSON("Pointer", "SSM::Parameter", `"Name": "pointer", "Type": "String", "Value": {"Fn::Join": [",", [`+joinMembers(names...)+`]]}`)
	const section = `"Resources": {`
	app = maps.Clone(app)
	app["Shop"] = strings.Replace(app["Shop"], section, section+joinMembers(role, pointer)+", ", 1)
	return app
}

// users returns the resources of Shop that refer to another resource, before or after the edit. A
// bucket's auto-delete handler is part of its construct, so it stays with the bucket.
func (e appEdit) users() (ids []string) {
	for _, app := range []map[string]string{e.before, e.after} {
		resources := parseTemplate(app["Shop"]).Object("Resources")
		for id, r := range resources.All() {
			refers := slices.ContainsFunc(reference.FindAllStringSubmatch(value.JSON(r), -1), func(m []string) bool { return resources.Has(m[1]) })
			if refers && resources.Object(id).String("Type") != "Custom::S3AutoDeleteObjects" {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// isNested reports whether the case's shape puts a resource of Shop in the innermost stack.
func (c verdictCase) isNested(logicalID string) bool {
	return logicalID == "Bystander" || slices.Contains(c.users(), logicalID) == c.shape.nestsUsers()
}

// shaped returns the templates of an app in the case's shape, by file name.
func (c verdictCase) shaped(app map[string]string) map[string]string {
	templates := map[string]*value.Object{}
	for stack, members := range app {
		templates[stack] = parseTemplate(pick(c.shape == nonASCII, members, translateValues.Replace(members)))
		addPaths(templates[stack], stack, c.shape == nonASCII)
	}
	if c.shape.splits() {
		templates[usersStack] = c.split(templates["Shop"])
	}
	moves := c.isNested
	for _, id := range slices.Backward(c.shape.nestedStacks()) {
		templates[id] = nest(templates["Shop"], id, moves)
		moves = func(logicalID string) bool { return logicalID == id }
	}
	files := map[string]string{}
	for name, template := range templates {
		files[name] = membersOf(template)
	}
	return files
}

// translateValues gives all values the same length, so that CloudFormation returns them alike.
var translateValues = strings.NewReplacer(`"id"`, `"注文"`, `"sku"`, `"番号"`, `"Alerts"`, `"確認"`, `"Pager"`, `"承認"`,
	`"alice"`, `"花子"`, `"bob"`, `"太郎"`, `"text"`, `"本文"`, `"ssh"`, `"接続"`)

// translateName returns a name of two Chinese characters.
func translateName(name string) string {
	const first, count = 0x4E00, 0x5000
	hash := crc32.ChecksumIEEE([]byte(name))
	return string([]rune{rune(first + hash%count), rune(first + hash/count%count)})
}

// addPaths gives each resource the path of a construct that is named like it, or as [asConstruct] says.
func addPaths(template *value.Object, stack string, translate bool) {
	resources := template.Object("Resources")
	for _, id := range resources.Keys() {
		r := resources.Object(id)
		if r == nil { // a loop
			continue
		}
		name := pick(r.Object("Metadata").Has("construct"), id, r.Object("Metadata").String("construct"))
		r.Set("Metadata", value.NewObject("aws:cdk:path", stack+"/"+pick(translate, name, translateName(name))+"/Resource"))
	}
}

// asConstruct names a resource's construct, as if overrideLogicalId had kept its logical ID.
func asConstruct(name, resource string) string {
	return withAttribute(resource, fmt.Sprintf(`"Metadata": {"construct": %q}`, name))
}

var notAlphanumeric = regexp.MustCompile(`[^A-Za-z0-9]`)

// nest moves resources from parent to a new nested stack, and returns its template. Like the CDK, it
// passes references through parameters and outputs that are named after construct paths.
func nest(parent *value.Object, id string, moves func(logicalID string) bool) *value.Object {
	outer, inner := parent.Object("Resources"), value.NewObject()
	for _, logicalID := range outer.Keys() {
		if moves(logicalID) {
			inner.Set(logicalID, outer.Value(logicalID))
			outer.Delete(logicalID)
		}
	}
	child, text := value.NewObject("Resources", inner), value.JSON(inner)
	for _, section := range [][2]string{{"Conditions", "Chosen"}, {"Mappings", "Fn::FindInMap"}, {"Transform", "Fn::ForEach"}} {
		if strings.Contains(text, section[1]) {
			child.Set(section[0], value.Clone(parent.Value(section[0])))
		}
	}
	nameOf := func(in *value.Object, target, attribute string) string {
		path := strings.TrimSuffix(in.Object(target).Object("Metadata").String("aws:cdk:path"), "/Resource")
		return notAlphanumeric.ReplaceAllString(pick(path == "", path, target)+attribute, "")
	}
	passed, parameters, outputs := value.NewObject(), value.NewObject(), value.NewObject()
	redirect(child, func(call *value.Object, target, attribute string) any {
		if inner.Has(target) || strings.HasPrefix(target, "AWS::") {
			return call
		}
		name := "referenceto" + nameOf(outer, target, attribute)
		passed.Set(name, call)
		parameters.Set(name, value.NewObject("Type", "String"))
		return value.NewObject("Ref", name)
	})
	redirect(parent, func(call *value.Object, target, attribute string) any {
		if !inner.Has(target) {
			return call
		}
		name := nameOf(inner, target, attribute)
		outputs.Set(name, value.NewObject("Value", call))
		return value.NewObject("Fn::GetAtt", []any{id, "Outputs." + name})
	})
	child.Set("Parameters", parameters)
	child.Set("Outputs", outputs)
	properties := value.NewObject("TemplateURL", fmt.Sprintf("https://example.com/%x.json", crc32.ChecksumIEEE([]byte(value.JSON(child)))))
	if passed.Len() > 0 {
		properties.Set("Parameters", passed)
	}
	outer.Set(id, value.NewObject("Type", "AWS::CloudFormation::Stack", "Properties", properties,
		"Metadata", value.NewObject("aws:asset:path", id+".json", "aws:cdk:path", fmt.Sprintf("Shop/%s.NestedStack/%[1]s.NestedStackResource", id))))
	return child
}

// redirect replaces each Ref and Fn::GetAtt in v, in place.
func redirect(v any, to func(call *value.Object, target, attribute string) any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = redirect(v[i], to)
		}
	case *value.Object:
		if v.Has("Ref") {
			return to(v, v.String("Ref"), "Ref")
		}
		if arguments := v.List("Fn::GetAtt"); arguments != nil {
			return to(v, arguments[0].(string), arguments[1].(string))
		}
		for _, name := range v.Keys() {
			v.Set(name, redirect(v.Value(name), to))
		}
	}
	return v
}

// mappingFile returns the cdkd-moves.json that records the edit's rename.
func (c verdictCase) mappingFile() string {
	stack := "Shop"
	if c.isNested(c.renames[0]) {
		stack = strings.Join(append([]string{stack}, c.shape.nestedStacks()...), "~")
	}
	return fmt.Sprintf(`{"environments": [{"resources": {"%s.%s": "%[1]s.%[3]s"}}]}`, stack, c.renames[0], c.renames[1])
}

func TestShapesPassReferencesThroughEachLevel(t *testing.T) {
	t.Parallel()
	app := withUsers(shop(orders))
	for s, want := range map[shape]map[string]string{
		deepStore: {"Shop": `["Outer","Outputs.`, "Outer": `["Inner","Outputs.ShopOrdersArn"]`, "Inner": `"ShopOrdersArn":{"Value":{"Fn::GetAtt":["Orders","Arn"]}}`},
		deepUsers: {"Shop": `"referencetoShopOrdersArn":{"Fn::GetAtt":["Orders","Arn"]}`, "Outer": `{"Ref":"referencetoShopOrdersArn"}`, "Inner": `"Resource":[{"Ref":"referencetoShopOrdersArn"}]`},
		nonASCII:  {"Shop": `"AttributeName":"注文"`},
	} {
		files := verdictCase{appEdit: appEdit{before: app, after: app}, shape: s}.shaped(app)
		for name, text := range want {
			if !strings.Contains(files[name], text) {
				t.Errorf("%s: %s lacks %s: %s", s, name, text, files[name])
			}
		}
	}
}
