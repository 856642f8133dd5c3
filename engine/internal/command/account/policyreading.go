package account

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/permission"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// readVerb matches the names of actions whose access level is Read or List.
var readVerb = regexp.MustCompile(`(?i):(admin|batch|gateway)?(get|list|describe|head|search|validate|queryschema)`)

var (
	// dataReads are the actions that match readVerb but return data or secret values instead of
	// configuration.
	dataReads = strings.Fields(`dynamodb:BatchGetItem dynamodb:GetItem dynamodb:GetRecords kinesis:GetRecords logs:GetLogEvents
		route53globalresolver:GetAccessToken s3:GetObject s3:GetObjectAcl s3:GetObjectVersion
		secretsmanager:BatchGetSecretValue secretsmanager:GetSecretValue
		ssm:GetParameter ssm:GetParameterHistory ssm:GetParameters ssm:GetParametersByPath`)
	// misnamedWrites are the actions of read handlers that match readVerb, although the
	// Service Authorization Reference classifies them as writes.
	misnamedWrites = strings.Fields(`bcm-pricing-calculator:ListTagsForResource quicksight:DescribeKnowledgeBasePermissions
		quicksight:DescribeSpacePermissions route53globalresolver:ListTagsForResource sts:GetWebIdentityToken`)
)

// readsConfiguration reports whether an action, which can contain wildcards, neither writes nor
// returns data or secrets. A plan or drift policy may allow such an action on every resource.
func readsConfiguration(action string) bool {
	covers := func(other string) bool {
		matches, _ := path.Match(strings.ToLower(action), strings.ToLower(other))
		return matches
	}
	return readVerb.MatchString(action) && !slices.ContainsFunc(dataReads, covers) && !slices.ContainsFunc(misnamedWrites, covers)
}

// ReadActions returns the actions that only read configuration.
func ReadActions(actions []string) []string {
	return slices.DeleteFunc(slices.Clone(actions), func(a string) bool { return !readsConfiguration(a) })
}

// readOnly reports whether the policy is for a plan or for drift detection. Such a policy must be
// read-only, because unreviewed code, such as a pull request's, can use the role.
func (b *policyBuilder) readOnly() bool {
	return b.opt.For == permission.Plan || b.opt.For == permission.Drift
}

// A grant is a resource type together with one IAM action that its Cloud Control read handler
// needs.
type grant struct{ typ, action string }

// addScopes records in b.scopes the ARNs on which a read-only policy may allow sensitive actions in
// order to read r: ssm:GetParameters on r itself if it is an SSM parameter, and kms:Decrypt on the
// KMS keys that its properties name.
func (b *policyBuilder) addScopes(t *app.Target, r *template.Resource, physicalID string) {
	add := func(action, arn string) {
		b.scopes[grant{r.Type, action}] = append(b.scopes[grant{r.Type, action}], arn)
	}
	if arn, ok := b.parameterARN(t, b.nameOfParameter(t, r, physicalID)); ok {
		add("ssm:GetParameters", arn)
	}
	value.Inspect(r.Properties, func(name string, v any) bool {
		if keyProperty.MatchString(name) {
			if key := b.text(t, v); keyID.MatchString(key) {
				add("kms:Decrypt", keyARN(b.place(t), key))
			}
		}
		// Skip a Lambda function's environment variables. A KMS key named there is used by the
		// function's code, and is not needed to read the function.
		return name != "Variables"
	})
}

var (
	keyProperty = regexp.MustCompile(`(?i)(kms|encryption|managed)\w*key`)
	keyID       = regexp.MustCompile(`^(arn:[\w-]+:kms:[\w-]+:\d+:key/[\w-]+|(mrk-)?[\da-f-]{32,36})$`)
)

// withhold splits the actions of a type's Cloud Control read handler. It returns the actions that
// only read configuration, which are safe to allow on "*", and saves the rest in b.withheld for
// addWithheld.
func (b *policyBuilder) withhold(typ string, actions []string) []string {
	for _, action := range actions {
		if !readsConfiguration(action) {
			b.withheld[typ] = run.AppendUnique(b.withheld[typ], action)
		}
	}
	return ReadActions(actions)
}

// addWithheld handles the actions that are too sensitive to allow on "*" in a read-only policy,
// such as kms:Decrypt. It allows each on the specific ARNs that addScopes recorded. If there are
// none, it omits the action and adds a note.
func (b *policyBuilder) addWithheld() {
	for _, typ := range run.SortedKeys(b.withheld) {
		var omitted []string
		for _, action := range b.withheld[typ] {
			scope := b.scopes[grant{typ, action}]
			b.policy.Allow("OwnResources", []string{action}, scope...)
			if scope == nil {
				omitted = append(omitted, action)
			}
		}
		if omitted != nil {
			b.note("the policy omits %s, which AWS lists for reading %s; if a read is denied, the report says that the resource could not be checked", strings.Join(omitted, ", "), typ)
		}
	}
}
