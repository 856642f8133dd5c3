package scaffold

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

const boundaryKey = "@aws-cdk/core:permissionsBoundary"

var (
	pseudoParameters = strings.NewReplacer("${AWS::Partition}", "aws", "${AWS::AccountId}", "123456789012", "${AWS::Region}", "us-east-1")
	policyARN        = regexp.MustCompile(`^arn:aws[a-z-]*:iam::(\d{12}|aws):policy/[\w+=,.@/-]+$`)
)

// boundaryOf returns the permissions boundary that the CDK gives the app's roles, as an
// ARN for Fn::Sub. It returns "" if the context sets none.
func boundaryOf(context *value.Object) (string, error) {
	setting := context.Object(boundaryKey)
	arn := setting.String("arn")
	if name := setting.String("name"); arn == "" && name != "" {
		arn = "arn:${AWS::Partition}:iam::${AWS::AccountId}:policy/" + name
	}
	arn = strings.ReplaceAll(arn, "${Qualifier}", cmp.Or(context.String("@aws-cdk/core:bootstrapQualifier"), "hnb659fds"))
	if arn != "" && !policyARN.MatchString(pseudoParameters.Replace(arn)) {
		return "", fmt.Errorf("invalid permissions boundary %q; in cdk.json, give %s the name or ARN of an IAM policy", arn, boundaryKey)
	}
	return arn, nil
}

// boundaryText returns the YAML value of the generated roles' PermissionsBoundary property, and the
// sentence about permissions boundaries in the next steps that init prints.
func (p project) boundaryText() (property, step string) {
	fallback, step := "!Ref AWS::NoValue", "To limit the roles with a permissions boundary"
	if p.boundary != "" {
		fallback, step = `!Sub "`+p.boundary+`"`, "The roles get the permissions boundary in cdk.json, which must allow deploys.\n   For another one"
	}
	return "!If [HasBoundary, !Ref PermissionsBoundaryArn, " + fallback + "]", step + ", append PermissionsBoundaryArn=ARN"
}
