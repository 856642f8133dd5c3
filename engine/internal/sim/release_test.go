package sim

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// A client's response has a secret, which depends only on its Generation property.
	clientType = "Custom::Client"
	// A registration's response has an Id, which is not secret.
	registrationType = "Custom::Registration"
	deploymentType   = "Custom::CDKBucketDeployment"

	secretField = "ClientSecret"
	// ordinaryField is a name for the same field that does not look secret.
	ordinaryField = "ClientLabel"
)

// generations are the values of a client's Generation property.
var generations = []string{"0", "1", "2"}

func secretOf(generation string) string {
	return "kQ7vX2mPz9-" + generation + "/Lw4Tn8Rb5Y-" + generation
}

// A release is one version of the app of a [series]. It maps each word of a deploy, such as plain=a0
// or secret-output, to its value. A change of a variant's letter renames the resource, and a change
// of its digit updates it. A reader is left out if what it reads is missing.
type release map[string]variant

var (
	// secretReaders are the resources in stack App, or its nested stack, that read the secret.
	secretReaders = []string{"plain", "echo", "patched", "immutable", "handler", "base64", "split", "nested"}
	// Outputs and their readers are named by a source and a suffix, as in id-weak. A reader implies
	// its output.
	outputSuffixes = []string{"-output", "-export", "-weak", "-import"}
	// outputNames has the name of each source's output, which does not show whether it is secret.
	outputNames = map[string]string{"secret": "First", "id": "Second"}
)

func releaseOf(a action) release {
	r := release{}
	for _, argument := range a.arguments {
		word, v, _ := strings.Cut(argument, "=")
		r[word] = variant(v)
	}
	return r
}

func (r release) words() (words []string) {
	for _, word := range slices.Sorted(maps.Keys(r)) {
		words = append(words, strings.TrimSuffix(word+"="+string(r[word]), "="))
	}
	return words
}

func (r release) has(words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool {
		_, ok := r[word]
		return ok
	})
}

func (r release) logicalID(word string) string {
	if word == mediaWord {
		return "Media"
	}
	return strings.ToUpper(word[:1]) + word[1:] + r[word].identity("A", "B", "C")
}

func (r release) generation() string {
	if r.has("secret") {
		return string(r["secret"])
	}
	return generations[0]
}

// needsPlaintext reports whether the template has a reader for which state may hold the secret in plain text.
func (r release) needsPlaintext() bool {
	return r.has("client") && r.has("base64", "split", "nested", "secret-output", "secret-export", "secret-weak", "secret-import")
}

// A term is an expression of a template, and the text that it resolves to.
type term struct {
	expression any
	text       string
}

func literal(text string) term { return term{text, text} }

func attribute(logicalID, name, text string) term {
	return term{object{"Fn::GetAtt": []string{logicalID, name}}, text}
}

func (t term) after(prefix string) term {
	return term{object{"Fn::Join": []any{"", []any{prefix, t.expression}}}, prefix + t.text}
}

type terms map[string]term

type declaration struct {
	stack, logicalID, typ string
	props                 terms
}

// A synthesis is what a release declares.
type synthesis struct {
	resources []declaration
	outputs   terms    // of stack App
	exported  []string // the outputs that have an export of the same name
	read      []string // the outputs that stack Data reads
	nested    *term    // the nested stack's parameter
}

func (s *synthesis) addParameter(stack, logicalID string, v term) {
	s.resources = append(s.resources, declaration{stack, logicalID, parameterType, terms{"Type": literal("String"), "Value": v}})
}

func (s *synthesis) addCustom(logicalID, typ string, props terms) {
	props["ServiceToken"] = literal(handlerARN)
	// A run polls this long for the response to a request that a killed run never sent.
	props["ServiceTimeout"] = literal("60")
	s.resources = append(s.resources, declaration{stackName, logicalID, typ, props})
}

func (s *synthesis) addStrategy(logicalID string, name, description term) {
	s.resources = append(s.resources, declaration{stackName, logicalID, strategyType, terms{"Name": name, "Description": description,
		"ReplicateTo": literal("NONE"), "GrowthFactor": literal("10"), "DeploymentDurationInMinutes": literal("1")}})
}

// synthesize returns the declarations of a release, with the values that they must have in AWS.
func (r release) synthesize(h *handlers, withConsumer bool) *synthesis {
	s := &synthesis{outputs: terms{}}
	s.addParameter(stackName, "Anchor", literal("unused"))
	if withConsumer {
		s.addParameter(otherStackName, "ConsumerAnchor", literal("unused"))
	}
	if r.has("client") {
		id := r.logicalID("client")
		s.addCustom(id, clientType, terms{"Generation": literal(r.generation()), "Size": literal(r["client"].setting("1", "2"))})
		secret := attribute(id, h.field, secretOf(r.generation()))
		r.addReaders(s, secret)
		r.addOutputs(s, "secret", secret)
	}
	if r.has("registration") {
		id, size := r.logicalID("registration"), r["registration"].setting("1", "2")
		s.addCustom(id, registrationType, terms{"Size": literal(size)})
		r.addOutputs(s, "id", attribute(id, "Id", h.registrationID(id, size)))
	}
	for _, word := range slices.Sorted(maps.Keys(deployments)) {
		if r.has(word) {
			s.addCustom(r.logicalID(word), deploymentType, deploymentOf(word, r[word]).properties(word, r[word]))
		}
	}
	return s
}

func (r release) addReaders(s *synthesis, secret term) {
	var plain *term
	for _, word := range secretReaders {
		if !r.has(word) {
			continue
		}
		id, setting := r.logicalID(word), word+r[word].setting("-first-", "-second-")
		v := secret.after(setting)
		switch word {
		case "plain":
			s.addParameter(stackName, id, v)
			plain = new(attribute(id, "Value", v.text))
		case "echo":
			if plain != nil {
				s.addParameter(stackName, id, plain.after(setting))
			}
		case "patched":
			s.addStrategy(id, literal(word), v)
		case "immutable":
			s.addStrategy(id, secret, literal(setting))
		case "handler":
			s.addCustom(id, customType, terms{"Key": literal(word), "Size": literal(setting), "Token": secret})
		case "base64":
			s.addParameter(stackName, id, term{object{"Fn::Base64": v.expression}, base64.StdEncoding.EncodeToString([]byte(v.text))})
		case "split":
			part := object{"Fn::Select": []any{1, object{"Fn::Split": []any{"/", secret.expression}}}}
			s.addParameter(stackName, id, term{part, strings.Split(secret.text, "/")[1]}.after(setting))
		case "nested":
			s.nested = &secret
			s.addParameter(nestedStackName, id, term{object{"Ref": "Input"}, secret.text}.after(setting))
		}
	}
}

func (r release) addOutputs(s *synthesis, source string, v term) {
	name := outputNames[source]
	if r.has(source+"-output", source+"-weak") {
		s.outputs[name] = v
	}
	if r.has(source + "-weak") {
		s.read = append(s.read, name)
		s.addParameter(otherStackName, name+"Reader", term{object{"Fn::GetStackOutput": object{"StackName": stackName, "OutputName": name}}, v.text})
	}
	name += "Export"
	if r.has(source+"-export", source+"-import") {
		s.outputs[name], s.exported = v, append(s.exported, name)
	}
	if r.has(source + "-import") {
		s.read = append(s.read, name)
		s.addParameter(otherStackName, name+"Reader", term{object{"Fn::ImportValue": name}, v.text})
	}
}

// write stores a cloud assembly. The stack named by broken gets a resource that fails after all of
// that stack's other changes.
func (s *synthesis) write(dir, broken string) error {
	resources := map[string]object{stackName: {}, nestedStackName: {}, otherStackName: {}}
	for _, d := range s.resources {
		props := object{}
		for name, t := range d.props {
			props[name] = t.expression
		}
		resources[d.stack][d.logicalID] = object{"Type": d.typ, "Properties": props}
	}
	nested := toJSON(object{"Parameters": object{"Input": object{"Type": "String"}}, "Resources": resources[nestedStackName]})
	if s.nested != nil {
		resources[stackName][nestedID] = object{"Type": stackType, "Metadata": object{"aws:asset:path": nestedStackName}, "Properties": object{
			"TemplateURL": fmt.Sprintf("https://example.com/%x.json", sha256.Sum256(nested)), "Parameters": object{"Input": s.nested.expression}}}
	}
	if others := slices.Sorted(maps.Keys(resources[broken])); others != nil {
		typ, props := app{brokenID: "a0"}.declaration(brokenID)
		resources[broken][brokenID] = object{"Type": typ, "Properties": props.object(), "DependsOn": others}
	}
	outputs := object{}
	for name, t := range s.outputs {
		output := object{"Value": t.expression}
		if slices.Contains(s.exported, name) {
			output["Export"] = object{"Name": name}
		}
		outputs[name] = output
	}
	artifact := func(name string, dependencies ...string) object {
		return object{"type": "aws:cloudformation:stack", "environment": "aws://" + accountID + "/" + region,
			"properties": object{"templateFile": name}, "dependencies": append([]string{}, dependencies...)}
	}
	artifacts := object{stackName: artifact(stackName)}
	if len(resources[otherStackName]) > 0 {
		artifacts[otherStackName] = artifact(otherStackName, stackName)
	}
	return errors.Join(
		writeFile(dir, stackName, toJSON(object{"Resources": resources[stackName], "Outputs": outputs})),
		writeFile(dir, nestedStackName, nested),
		writeFile(dir, otherStackName, toJSON(object{"Resources": resources[otherStackName]})),
		writeFile(dir, "manifest.json", toJSON(object{"version": "48.0.0", "artifacts": artifacts})))
}
