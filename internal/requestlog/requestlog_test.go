package requestlog

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

func TestLineHasMemberNamesButNoValuesKeysOrMessages(t *testing.T) {
	for code, outcome := range map[string]string{
		"":                               "ok",
		"InvalidParameterValueException": "failed (InvalidParameterValueException)",
		"ResourceNotFoundException":      "found nothing (ResourceNotFoundException)",
	} {
		var line string
		client := lambda.New(lambda.Options{
			Region: "us-east-1", APIOptions: []func(*middleware.Stack) error{To(func(l string) { line = l })},
			HTTPClient: smithyhttp.ClientDoFunc(func(*http.Request) (*http.Response, error) {
				w := httptest.NewRecorder()
				w.Header().Set("X-Amzn-Requestid", "r-1")
				if code != "" {
					w.Header().Set("X-Amzn-Errortype", code)
					w.WriteHeader(http.StatusBadRequest)
				}
				w.WriteString(`{"message": "private"}`)
				return w.Result(), nil
			}),
		})
		client.CreateFunction(For(t.Context(), "Shop", "Api", "AWS::Lambda::Function"), &lambda.CreateFunctionInput{
			FunctionName: new("private"), Role: new("private"), Code: &types.FunctionCode{ZipFile: []byte("private")}, Layers: []string{},
			Environment:       &types.Environment{Variables: map[string]string{"PRIVATE": "private"}},
			FileSystemConfigs: []types.FileSystemConfig{{Arn: new("private"), LocalMountPath: new("private")}},
		})
		want := "Shop: Api (AWS::Lambda::Function) Lambda.CreateFunction " + outcome + "; request ID r-1; sent Code.ZipFile, " +
			"Environment.Variables, FileSystemConfigs.Arn, FileSystemConfigs.LocalMountPath, FunctionName, Layers, Role"
		if got := regexp.MustCompile(` in [^;]+`).ReplaceAllString(line, ""); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
