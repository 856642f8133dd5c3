package account

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/naming"
	"github.com/org/cdkd-action/internal/analysis/permission"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/dynamicref"
)

// addReferences adds the permissions to read the values that a template takes from outside its
// stack, such as SSM parameters and other stacks' outputs.
func (b *policyBuilder) addReferences(t *app.Target) {
	for name, call := range value.Find[*value.Object](t.Template.Body) {
		if name == "Fn::GetStackOutput" && call.Has("RoleArn") {
			if role := b.text(t, call.Value("RoleArn")); strings.HasPrefix(role, "arn:") && !strings.ContainsAny(role, unknownText+"*") {
				// This permission may go unused, because the role-arn input can give access to the
				// other account instead.
				b.unchecked.Allow("OutputRoles", []string{"sts:AssumeRole"}, role)
			} else {
				b.note("stack %s reads an output through a role that is unknown until deployment; allow sts:AssumeRole on it", t.Name)
			}
		}
	}
	if !b.readOnly() {
		b.policy.References(t.Template)
		return
	}
	var all permission.Policy
	all.References(t.Template)
	for _, s := range all.Statements() {
		b.policy.Allow("", ReadActions(s.Actions), s.Resources...)
	}
	b.addParameterReads(t)
}

// addParameterReads allows a plan to read the plain SSM parameters that a template names.
func (b *policyBuilder) addParameterReads(t *app.Target) {
	var arns []string
	add := func(name, source string) {
		if arn, ok := b.parameterARN(t, name); ok {
			arns = append(arns, arn)
		} else {
			b.unknown = run.AppendUnique(b.unknown, fmt.Sprintf("ssm:GetParameter and ssm:GetParameters on the SSM parameter of %s in stack %s, whose name is unknown until deployment", source, t.Name))
		}
	}
	for _, p := range t.Template.Parameters {
		if readsParameterStore(p) {
			add(b.argument(t, p), p.Name)
		}
	}
	value.Inspect(t.Template.Body, func(_ string, v any) bool {
		references := slices.DeleteFunc(dynamicref.Find(b.text(t, v)), func(r dynamicref.Reference) bool {
			return r.Service != dynamicref.SSM && r.Service != dynamicref.SSMSecure
		})
		for _, r := range references {
			if r.Service == dynamicref.SSM {
				add(r.Argument, r.Text)
			} else {
				// Do not allow reading a SecureString. If it uses the default KMS key,
				// ssm:GetParameter alone is enough to decrypt it.
				b.note("the policy omits ssm:GetParameter on secure parameter %s, so a plan reports its existence as not checked", r.Argument)
			}
		}
		return len(references) < strings.Count(value.JSON(v), "{{resolve:ssm")
	})
	b.policy.Allow("Parameters", []string{"ssm:GetParameter", "ssm:GetParameters"}, arns...)
}

func readsParameterStore(p *template.Parameter) bool {
	return strings.HasPrefix(p.Type, "AWS::SSM::Parameter::Value<")
}

// parameterID matches an SSM parameter's name or ARN. Group 1 is the ARN up to ":parameter", if
// present, and group 2 is the name without a version or label. The name may end in "*", as the
// pattern for a generated name does.
var parameterID = regexp.MustCompile(`^(arn:[^:]+:ssm:[^:?]+:[^:?]+:parameter)?/?([\w./-]+|[\w-]+-[\w-]+\*)(:[^:/]*)?$`)

func (b *policyBuilder) parameterARN(t *app.Target, id string) (string, bool) {
	place := b.place(t)
	if strings.HasPrefix(id, "/aws/service/") { // public parameters, whose ARNs have no account
		place.AccountID = permission.Anything
		return place.ARN("ssm", "parameter/aws/service/*"), true
	}
	m := parameterID.FindStringSubmatch(id)
	if m == nil {
		return "", false
	}
	return cmp.Or(m[1], place.ARN("ssm", "parameter")) + "/" + m[2], true
}

// nameOfParameter returns the name or name pattern of an SSM parameter, and unknownText
// for any other resource.
func (b *policyBuilder) nameOfParameter(t *app.Target, r *template.Resource, physicalID string) string {
	if r == nil || r.Type != restype.SSMParameter {
		return unknownText
	}
	return cmp.Or(physicalID, naming.Resource{Stack: t.Name, LogicalID: r.LogicalID, Type: r.Type, Properties: r.Properties}.Pattern(), unknownText)
}
