package awssdk

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/org/cdkd-action/internal/provider"
)

const overwriteParameter = "revert this change, or change the parameter's Value in the app to overwrite it"

var (
	errSecureString = &advisedError{
		errors.New("the parameter was changed to a SecureString outside the app, and this update would overwrite it"),
		overwriteParameter,
	}
	errSecureValue = &advisedError{
		errors.New("the value of this SecureString was set outside the app, and this update would overwrite it"),
		overwriteParameter,
	}
	errUndecrypted = &advisedError{
		errors.New("the role may not decrypt this SecureString, so this update could overwrite a value that was set outside the app"),
		"allow kms:Decrypt on its key; otherwise " + overwriteParameter,
	}
)

// parameterValue returns the value that an update of another setting must send. It uses the action that drift
// detection needs too.
func parameterValue(ctx context.Context, r *provider.Request) (string, error) {
	out, err := ssmClient(r.Session).GetParameters(ctx, &ssm.GetParametersInput{Names: []string{r.PhysicalID}})
	switch {
	case provider.AccessDenied(err):
		return "", fmt.Errorf("%w; to find the earlier value, run `aws ssm get-parameter-history --with-decryption --name %s`", err, r.PhysicalID)
	case err != nil, len(out.Parameters) == 0:
		return "", err
	case out.Parameters[0].Type != types.ParameterTypeSecureString:
		return aws.ToString(out.Parameters[0].Value), nil
	case text(r.Properties, "Type") != "SecureString":
		return "", errSecureString
	}
	return text(r.Properties, "Value"), checkSecureValue(ctx, r)
}

// checkSecureValue refuses an update unless a SecureString has its declared value. Another value cannot be sent
// back: PutParameter would encrypt it with the default key instead of its own, which GetParameters does not
// return, and an error can quote it.
func checkSecureValue(ctx context.Context, r *provider.Request) error {
	out, err := ssmClient(r.Session).GetParameters(ctx, &ssm.GetParametersInput{Names: []string{r.PhysicalID}, WithDecryption: aws.Bool(true)})
	switch {
	case provider.AccessDenied(err):
		return errUndecrypted
	case err != nil, len(out.Parameters) == 0:
		return err
	case aws.ToString(out.Parameters[0].Value) != text(r.Properties, "Value"):
		return errSecureValue
	}
	return nil
}
