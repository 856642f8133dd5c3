package sim

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The simulation uses one resource type for each AWS behavior that affects how resources are
// created, replaced and deleted.
const (
	// A VPC gets its ID from AWS, and cannot be deleted while it has subnets.
	vpcType = "AWS::EC2::VPC"
	// A subnet's CIDR must be unique in its VPC, and creating a subnet can take two calls.
	subnetType = "AWS::EC2::Subnet"
	// CreateQueue returns an existing queue of the same name and settings instead of failing.
	queueType = "AWS::SQS::Queue"
	// A queue policy exists only as an attribute of another resource.
	policyType = "AWS::SQS::QueuePolicy"
	// A stream holds data, and each change to it takes time to complete.
	streamType = "AWS::Kinesis::Stream"
	// A parameter's value can name other resources, but AWS does not keep them from being deleted.
	parameterType = "AWS::SSM::Parameter"
	// A deployment strategy is managed through Cloud Control.
	strategyType = "AWS::AppConfig::DeploymentStrategy"
	customType   = "Custom::Thing"
	stackType    = "AWS::CloudFormation::Stack"
)

// logicalIDs are the resources that an app may have, each after its dependencies.
// Those that start with nestedID are in the nested stack.
var logicalIDs = []string{"Vpc", "Subnet", "Queue", "Policy", "Stream", "Strategy", "Custom", "Parameter", "InnerSubnet", "InnerQueue", "InnerParameter"}

// requires maps a logical ID to another resource that the app must declare with it.
var requires = map[string]string{"Subnet": "Vpc", "InnerSubnet": "Vpc", "Policy": "Queue"}

const (
	nestedID = "Inner"
	// brokenID is a resource that makes a deploy fail at the end. It depends on all other
	// resources, and AWS rejects its create.
	brokenID = "Broken"
)

// A variant such as "b1" selects a resource's properties. A change of the letter
// (a to c) replaces the resource; a change of the digit (0 or 1) updates it in place.
type variant string

func (v variant) identity(values ...string) string { return values[v[0]-'a'] }
func (v variant) setting(values ...string) string  { return values[v[1]-'0'] }

// An app maps logical IDs to their variants.
type app map[string]variant

func (a app) without(removed func(id string) bool) app {
	a = maps.Clone(a)
	maps.DeleteFunc(a, func(id string, _ variant) bool { return removed(id) || removed(requires[id]) })
	if len(a) == 0 {
		a["Vpc"] = "a0" // a template needs a resource
	}
	return a
}

func stackOf(id string) string {
	if strings.HasPrefix(id, nestedID) {
		return nestedStackName
	}
	return stackName
}

// properties are a resource's properties. A reference to another resource is written as
// ${LogicalID}.
type properties map[string]string

func (a app) declaration(id string) (typ string, props properties) {
	v := a[id]
	name := v.identity("", id+"-b", id+"-c")
	switch strings.TrimPrefix(id, nestedID) {
	case "Vpc":
		typ, props = vpcType, properties{"CidrBlock": v.identity("10.0.0.0/16", "10.0.0.0/17", "10.0.0.0/18")}
	case "Subnet":
		// Variants a and c have the same CIDR, so one must be deleted before the other is created.
		typ, props = subnetType, properties{
			"VpcId":               "${Vpc}",
			"CidrBlock":           fmt.Sprintf("10.0.%d.%s/25", slices.Index(logicalIDs, id), v.identity("0", "128", "0")),
			"AvailabilityZone":    region + v.identity("a", "a", "c"),
			"MapPublicIpOnLaunch": v.setting("false", "true"),
		}
	case "Queue":
		typ, props = queueType, properties{"QueueName": name, "VisibilityTimeout": v.setting("40", "50")}
	case "Policy":
		typ, props = policyType, properties{"Queues": "${Queue}", "PolicyDocument": `{"Id":"` + v.setting("first", "second") + `"}`}
	case "Stream":
		typ, props = streamType, properties{"Name": name, "RetentionPeriodHours": v.setting("24", "48")}
	case "Strategy":
		typ, props = strategyType, properties{"Name": v.identity("a", "b", "c"), "Description": v.setting("first", "second"),
			"ReplicateTo": "NONE", "GrowthFactor": "10", "DeploymentDurationInMinutes": "1"}
	case "Custom":
		typ, props = customType, properties{"ServiceToken": handlerARN, "Key": v.identity("a", "b", "c"), "Size": v.setting("1", "2")}
	case "Parameter":
		typ, props = parameterType, properties{"Name": name, "Type": "String", "Value": v.setting("first", "second")}
		for _, other := range logicalIDs[:slices.Index(logicalIDs, id)] {
			if a[other] != "" && other != "Policy" {
				props["Value"] += " ${" + other + "}"
			}
		}
	case brokenID:
		typ, props = parameterType, properties{"Type": "String", "Value": "broken", "DataType": "unsupported"}
	}
	maps.DeleteFunc(props, func(_, value string) bool { return value == "" })
	return typ, props
}

// resolved returns the properties with physical IDs in place of references.
func (p properties) resolved(physicalIDs map[string]string) properties {
	out := properties{}
	for name, text := range p {
		out[name] = os.Expand(text, func(id string) string { return physicalIDs[id] })
	}
	return out
}

type object = map[string]any

// object returns the properties in template syntax.
func (p properties) object() object {
	out := object{}
	for name, text := range p {
		switch {
		case name == "PolicyDocument":
			out[name] = json.RawMessage(text)
		case strings.HasPrefix(text, "${"):
			out[name] = object{"Ref": strings.Trim(text, "${}")}
		case strings.Contains(text, "${"):
			out[name] = object{"Fn::Sub": text}
		default:
			out[name] = text
		}
		if name == "Queues" {
			out[name] = []any{out[name]}
		}
	}
	return out
}

// write stores the app as a cloud assembly.
func (a app) write(dir string) error {
	outer, inner, parameters, arguments := object{}, object{}, object{}, object{}
	for id := range a {
		typ, props := a.declaration(id)
		declared := object{"Type": typ, "Properties": props.object()}
		if !strings.HasPrefix(id, nestedID) {
			outer[id] = declared
			continue
		}
		inner[id] = declared
		for other := range a {
			if !strings.HasPrefix(other, nestedID) && strings.Contains(fmt.Sprint(props), "${"+other+"}") {
				parameters[other], arguments[other] = object{"Type": "String"}, object{"Ref": other}
			}
		}
	}
	nested := toJSON(object{"Parameters": parameters, "Resources": inner})
	if len(inner) > 0 {
		outer[nestedID] = object{"Type": stackType, "Metadata": object{"aws:asset:path": "inner.json"},
			"Properties": object{"TemplateURL": fmt.Sprintf("https://example.com/%x.json", sha256.Sum256(nested)), "Parameters": arguments}}
	}
	if broken, ok := outer[brokenID].(object); ok {
		broken["DependsOn"] = slices.DeleteFunc(slices.Sorted(maps.Keys(outer)), func(id string) bool { return id == brokenID })
	}
	manifest := object{"version": "48.0.0", "artifacts": object{stackName: object{"type": "aws:cloudformation:stack",
		"environment": "aws://" + accountID + "/" + region, "properties": object{"templateFile": "outer.json"}}}}
	return errors.Join(
		writeFile(dir, "inner.json", nested),
		writeFile(dir, "outer.json", toJSON(object{"Resources": outer})),
		writeFile(dir, "manifest.json", toJSON(manifest)))
}

func writeFile(dir, name string, body []byte) error {
	return os.WriteFile(filepath.Join(dir, name), body, 0o600)
}

func toJSON(o object) []byte {
	body, err := json.Marshal(o)
	if err != nil {
		panic(err)
	}
	return body
}
