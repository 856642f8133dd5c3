package lifecycle_test

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	includedBucket = "cdk-hnb659fds-assets-123456789012-us-east-1"
	includedKey    = "0123abcd.yaml"
	includedText   = `{"Type": "String", "Name": "/included", "Value": "first"}`
	// includedAsset is the CDK's s3ObjectUrl in a stack without an environment.
	includedAsset = `{"Fn::Sub": "s3://cdk-hnb659fds-assets-${AWS::AccountId}-${AWS::Region}/` + includedKey + `"}`
)

var includeOfObject = regexp.MustCompile(`\{"Fn::Transform":\{"Name":"AWS::Include","Parameters":\{"Location":"s3://([^/]+)/([^"]+)"\}\}\}`)

// startIncluding returns a stack that has a file asset, and includes the properties of a parameter
// from location. Its CloudFormation reads each snippet from the sandbox's S3.
func startIncluding(t *testing.T, location string) *enginetest.Stack {
	s := enginetest.StartStackOn(t, sandbox.Options{}, `{"Resources": {"It": {"Type": "AWS::SSM::Parameter",
		"Properties": {"Fn::Transform": {"Name": "AWS::Include", "Parameters": {"Location": `+location+`}}}}}}`)
	s.S3.AddBucket(includedBucket, "us-east-1", "")
	s.Write("manifest.json", `{"version": "48.0.0", "artifacts": {
		"Assets": {"type": "cdk:asset-manifest", "properties": {"file": "assets.json"}},
		"Slow": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region",
			"dependencies": ["Assets"], "properties": {"templateFile": "Slow.template.json"}}}}`)
	writeIncluded(s, includedKey, includedText)
	var processed, failure string
	scriptedService(s, "cloudformation", func(form url.Values) string {
		switch form.Get("Action") {
		case "CreateChangeSet":
			failure = ""
			processed = includeOfObject.ReplaceAllStringFunc(form.Get("TemplateBody"), func(include string) string {
				m := includeOfObject.FindStringSubmatch(include)
				snippet, exists := s.S3.Object(m[1], m[2])
				if !exists {
					failure = "no object " + m[1] + "/" + m[2]
				}
				return string(snippet.Body)
			})
			if strings.Contains(processed, "Fn::Transform") {
				failure = "the test cannot evaluate the location"
			}
		case "DescribeChangeSet":
			if failure != "" {
				return "<Status>FAILED</Status><StatusReason>" + failure + "</StatusReason>"
			}
			return "<Status>CREATE_COMPLETE</Status>"
		case "GetTemplate":
			return "<TemplateBody>" + html.EscapeString(processed) + "</TemplateBody>"
		}
		return ""
	})
	return s
}

func writeIncluded(s *enginetest.Stack, key, text string) {
	s.Write("assets.json", `{"version": "48.0.0", "files": {"0123abcd": {"source": {"path": "asset.yaml", "packaging": "file"},
		"destinations": {"current": {"bucketName": "cdk-hnb659fds-assets-${AWS::AccountId}-${AWS::Region}", "objectKey": "`+key+`"}}}}}`)
	s.Write("asset.yaml", text)
}

func planOfSlow(s *enginetest.Stack) (*result.Run, error) {
	selection := engine.Selection{Assembly: s.Dir, Selection: assembly.Selection{All: true}}
	return s.Process().Engine.Diff(s.T.Context(), engine.DiffOptions{Selection: selection})
}

func TestIncludedFileAssetIsExpandedBeforeItIsPublished(t *testing.T) {
	t.Parallel()
	for name, location := range map[string]string{
		"a literal": `"s3://` + includedBucket + `/` + includedKey + `"`,
		"Fn::Sub":   includedAsset,
		"Fn::Join":  `{"Fn::Join": ["", ["s3://", {"Fn::Sub": "cdk-hnb659fds-assets-${AWS::AccountId}-"}, {"Ref": "AWS::Region"}, "/` + includedKey + `"]]}`,
	} {
		t.Run(name, func(t *testing.T) {
			s := startIncluding(t, location)
			run, err := planOfSlow(s)
			if err != nil || run.Stacks[0].Plan.Change("It") == nil {
				t.Fatalf("diff: %v; want a change for It", err)
			}
			if _, published := s.S3.Object(includedBucket, includedKey); published {
				t.Error("the plan published the asset")
			}
			if left := enginetest.RemainingObjects(s.Sandbox); len(left) > 0 {
				t.Errorf("the plan left %v in the state bucket", left)
			}
			s.Want(s.Process().Deploy(), result.Success)
			s.Want(s.Process().Deploy(), result.NoChange)
			const editedKey = "4567abcd.yaml" // the CDK's key is a hash of the content
			writeIncluded(s, editedKey, strings.Replace(includedText, "first", "second", 1))
			s.Edit(includedKey, editedKey)
			s.Want(s.Process().Deploy(), result.Success)
			if got := s.Parameter("It"); got != "second" {
				t.Errorf("got the value %q, want that of the edited file", got)
			}
		})
	}
}

func TestIncludeOfAnotherObjectIsLeftToCloudFormation(t *testing.T) {
	t.Parallel()
	s := startIncluding(t, `"s3://shared/`+includedKey+`"`)
	_, err := planOfSlow(s)
	if err == nil || !strings.Contains(err.Error(), "no object shared/") || s.CountRequests("PutObject") > 0 {
		t.Errorf("got %v after %d uploads, want CloudFormation to read the bucket shared", err, s.CountRequests("PutObject"))
	}
}

func TestPublishedIncludeIsNotCopied(t *testing.T) {
	t.Parallel()
	s := startIncluding(t, `"s3://`+includedBucket+`/`+includedKey+`"`)
	s.S3.PutObject(includedBucket, includedKey, []byte(includedText))
	if _, err := planOfSlow(s); err != nil || s.CountRequests("PutObject") > 0 {
		t.Errorf("got %v after %d uploads, want a plan without any", err, s.CountRequests("PutObject"))
	}
}

func TestIncludedAssetThatCannotBeCopiedMustBePublished(t *testing.T) {
	t.Parallel()
	s := startIncluding(t, `"s3://`+includedBucket+`/`+includedKey+`"`)
	s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "cdkd-macro-expand-", Status: 403, Code: "AccessDenied"})
	if _, err := planOfSlow(s); err == nil || !strings.Contains(err.Error(), "no object "+includedBucket) {
		t.Errorf("got %v, want CloudFormation's error", err)
	}
	if !strings.Contains(s.Output.String(), "must already be published") {
		t.Errorf("the log lacks the warning:\n%s", &s.Output)
	}
}
