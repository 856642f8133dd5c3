package lifecycle_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

const resolvedPassword = "Zq7Wx9Kv3Jm5Hb2Yc8Fg4Td6Ls1Pn0Rw8Uz2Qk"

// deployFailingHandler deploys a custom resource whose handler returns out and logs log. It returns
// the stack's result and all objects in the state bucket as one string.
func (s *scriptedAccount) deployFailingHandler(out lambda.InvokeOutput, log string) string {
	out.LogResult = new(base64.StdEncoding.EncodeToString([]byte(log)))
	s.answers = append(s.answers, func(input any) any {
		switch input.(type) {
		case *secretsmanager.GetSecretValueInput:
			return &secretsmanager.GetSecretValueOutput{SecretString: new(resolvedPassword)}
		case *lambda.GetFunctionConfigurationInput:
			return &lambda.GetFunctionConfigurationOutput{LoggingConfig: &types.LoggingConfig{LogGroup: new("/shop/seed")}}
		case *lambda.InvokeInput:
			return new(out)
		}
		return nil
	})
	s.options.TypeTimeouts = map[string]time.Duration{"Custom::Seed": 5 * time.Minute}
	stack := s.deploy(result.Failed,
		`"Settings": {"Type": "AWS::AppConfig::Application", "Properties": {"Name": "shop", "Description": "{{resolve:secretsmanager:db}}"}}`,
		`"Seed": {"Type": "Custom::Seed", "DependsOn": "Settings", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"}}`)
	published := enginetest.Must(json.Marshal(stack))
	for _, o := range s.S3.Objects(enginetest.Bucket) {
		published = append(published, o.Body...)
	}
	return string(published)
}

func TestCustomResourceLambdaLogIsShownOnlyIfDeployLogIsPrivate(t *testing.T) {
	for name, out := range map[string]lambda.InvokeOutput{
		"reports failure":  {Payload: []byte(`{"Status": "FAILED"}`)},
		"crashes":          {FunctionError: new("Unhandled")},
		"does not respond": {Payload: []byte(`{"statusCode": 200}`)},
		"times out":        {},
	} {
		for _, private := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", private=", private), func(t *testing.T) {
				withScripted(t, func(s *scriptedAccount) {
					s.privateLogs = private
					published := s.deployFailingHandler(out, "ALTER USER app")
					if s.wantText(published, "see log group /shop/seed"); strings.Contains(published, "ALTER USER") {
						s.t.Errorf("the result or the bucket contains the log: %s", published)
					}
					if log := s.log(s.elapsed()); strings.Contains(log, "ALTER USER") != private {
						s.t.Errorf("want the handler's lines only in a private log:\n%s", log)
					}
				})
			})
		}
	}
}

func TestTruncatedCustomResourceHandlerOutputRevealsNoPartOfASecret(t *testing.T) {
	withScripted(t, func(s *scriptedAccount) {
		s.privateLogs = true
		text := strings.Repeat(resolvedPassword+"\n", 200)
		all := s.deployFailingHandler(lambda.InvokeOutput{FunctionError: new("Unhandled"), Payload: []byte(text)}, text[10:]) + s.log(s.elapsed())
		if s.wantText(all, "***…"); strings.Contains(all, resolvedPassword[:8]) || strings.Contains(all, resolvedPassword[30:]) {
			s.t.Errorf("part of the secret is visible: %s", all)
		}
	})
}
