package cfnstack

import (
	"context"
	"fmt"
	"slices"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/remote"
	"github.com/org/cdkd-action/internal/provider"
)

// logicalID is the resource's logical ID in the generated template. It is a constant, so that
// renaming the resource in state does not make CloudFormation replace it.
const logicalID = "Resource"

// CloudFormation's quotas, in bytes.
const (
	maxTemplateBody   = 51200
	maxParameterValue = 4096
)

// A document is a template with the values of its parameters.
type document struct {
	template   *value.Object
	parameters []types.Parameter
}

// render returns the CloudFormation template and parameters that deploy r's resource. stack is the
// resource's CloudFormation stack, or nil if that has not been created yet.
func (p *Provider) render(r *provider.Request, stack *types.Stack) document {
	doc := document{template: value.NewObject("Description", fmt.Sprintf("%s of stack %s, managed by cdkd-action", r.LogicalID, r.Stack.Name))}
	if r.Type == remote.Application {
		doc.template.Set("Transform", remote.ServerlessTransform)
	}
	responses := p.Secrets.Responses()
	properties := doc.conceal(r.Properties, nil, func(leaf any, path secret.Path) bool {
		redacted, _ := p.Secrets.Redact(leaf, nil)
		redacted, _ = responses.Redact(redacted, nil)
		return redacted != leaf || leaf == secret.Masked ||
			slices.ContainsFunc(r.Masked, func(masked secret.Path) bool { return slices.Equal(masked, path) })
	}).(*value.Object)
	if r.Name != "" && r.NameProperty != "" && !properties.Has(r.NameProperty) {
		properties.Set(r.NameProperty, r.Name)
	}
	doc.template.Set("Resources", value.NewObject(logicalID, value.NewObject("Type", remote.DeclaredType(r.Type), "Properties", properties)))
	doc.template.Set("Outputs", p.outputs(r, stack))
	return doc
}

// conceal returns a copy of v in which NoEcho parameters replace the secrets.
func (d *document) conceal(v any, path secret.Path, isSecret func(leaf any, path secret.Path) bool) any {
	switch v := v.(type) {
	case *value.Object:
		out := &value.Object{}
		for name, member := range v.All() {
			out.Set(name, d.conceal(member, append(path, name), isSecret))
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, element := range v {
			out[i] = d.conceal(element, append(path, i), isSecret)
		}
		return out
	}
	text, _ := value.Text(v)
	if text == "" || !isSecret(v, path) {
		return v
	}
	if len(text) <= maxParameterValue {
		return d.addParameter(text)
	}
	var parts []any
	for part := range slices.Chunk([]rune(text), maxParameterValue/utf8.UTFMax) {
		parts = append(parts, d.addParameter(string(part)))
	}
	return value.NewObject("Fn::Join", []any{"", parts})
}

// addParameter declares a NoEcho parameter and returns a reference to it.
func (d *document) addParameter(text string) *value.Object {
	if d.parameters == nil {
		d.template.Set("Parameters", &value.Object{})
	}
	name := fmt.Sprintf("Secret%d", len(d.parameters)+1)
	d.template.Object("Parameters").Set(name, value.NewObject("Type", "String", "NoEcho", true))
	d.parameters = append(d.parameters, types.Parameter{ParameterKey: &name, ParameterValue: &text})
	return value.NewObject("Ref", name)
}

// deployed returns the stack's current template, with parameters that keep their current values.
func deployed(ctx context.Context, r *provider.Request, stack *types.Stack) (doc document, _ error) {
	out, err := client(r).GetTemplate(ctx, &cloudformation.GetTemplateInput{StackName: stack.StackId, TemplateStage: types.TemplateStageOriginal})
	if err == nil {
		doc.template, err = value.ParseObject([]byte(aws.ToString(out.TemplateBody)))
	}
	if err != nil {
		return doc, fmt.Errorf("read the template of CloudFormation stack %s: %w", *stack.StackName, err)
	}
	for _, p := range stack.Parameters {
		doc.parameters = append(doc.parameters, types.Parameter{ParameterKey: p.ParameterKey, UsePreviousValue: new(true)})
	}
	return doc, nil
}

// source returns either the template's body or the URL of a temporary copy.
func (p *Provider) source(ctx context.Context, stack string, doc document) (body, url *string, remove func(), err error) {
	text := asciiJSON(doc.template)
	if len(text) <= maxTemplateBody {
		return new(string(text)), nil, func() {}, nil
	}
	address, remove, err := p.Upload(ctx, stack, text)
	return nil, &address, remove, err
}

// asciiJSON escapes non-ASCII characters, which GetTemplate returns as question marks.
func asciiJSON(template *value.Object) (text []byte) {
	for _, unit := range utf16.Encode([]rune(value.JSON(template))) {
		if unit < utf8.RuneSelf {
			text = append(text, byte(unit))
		} else {
			text = fmt.Appendf(text, `\u%04x`, unit)
		}
	}
	return text
}
