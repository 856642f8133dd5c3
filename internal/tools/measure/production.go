package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

// largestStacks are the largest production stacks that the sandbox can deploy without substituting
// resource types. Four larger stacks need types that moto lacks, or networks that other stacks
// create.
var largestStacks = []struct{ name, stack string }{
	{"security", "landing-zone/security-resources-stack"},
	{"logging", "landing-zone/logging-stack"},
	{"scheduler", "instance-scheduler/instance-scheduler-stack"},
}

// A preview is a production stack, adapted to be deployed as a pull request's preview environment.
// No resource is retained on deletion, and each function has its own code asset.
type preview struct {
	name     string
	step     externaldata.Step
	revision int // version of the first function's code
}

// previews returns each of [largestStacks], to be deployed as a pull request's preview environment.
func previews(stacks []externaldata.Stack) (all []preview, err error) {
	for _, wanted := range largestStacks {
		i := slices.IndexFunc(stacks, func(s externaldata.Stack) bool { return s.Name == wanted.stack })
		if i < 0 {
			return nil, fmt.Errorf("the production stacks lack %s", wanted.stack)
		}
		all = append(all, preview{name: wanted.name, step: stacks[i].Steps[len(stacks[i].Steps)-1]})
	}
	return all, nil
}

// previewScenarios returns a benchmark scenario for each of [largestStacks], whose templates are in
// dir. It returns none if dir is "".
func previewScenarios(dir string) (all [][]runSpec, err error) {
	if dir == "" {
		return nil, nil
	}
	stacks, err := externaldata.ReadProduction(dir)
	if err != nil {
		return nil, err
	}
	selected, err := previews(stacks)
	for _, p := range selected {
		all = append(all, p.specs())
	}
	return all, err
}

func (p preview) specs() []runSpec {
	pushed := p
	pushed.revision++
	return []runSpec{
		{name: p.name + " preview, first deploy", command: "deploy", app: p, unlisted: true},
		{name: p.name + " preview, code push", command: "deploy", app: pushed, unlisted: true},
		{name: p.name + " preview, sweep", command: "sweep", app: pushed, unlisted: true},
	}
}

func (p preview) pushes() int { return p.revision }

func (preview) stack() string { return "Preview-1-App" }

func (preview) upstream() sandbox.Upstream { return sandbox.Moto }

func (p preview) write(dir string) error {
	name := p.stack()
	if err := p.step.WriteAssembly(dir, name, "123456789012", "us-east-1"); err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(dir, name+".template.json"))
	if err != nil {
		return err
	}
	var template object
	var parsed struct{ Resources map[string]object }
	if err := errors.Join(json.Unmarshal(text, &template), json.Unmarshal(text, &parsed)); err != nil {
		return fmt.Errorf("read %s: %w", p.step.Template, err)
	}
	files, revision := map[string]string{}, p.revision
	var assets []string
	for _, id := range slices.Sorted(maps.Keys(parsed.Resources)) {
		r := parsed.Resources[id]
		r["DeletionPolicy"], r["UpdateReplacePolicy"] = "Delete", "Delete"
		if properties, ok := r["Properties"].(object); ok && r["Type"] == "AWS::Lambda::Function" {
			code := fmt.Sprintf("exports.handler = async () => '%s, revision %d';", id, revision)
			hash := fmt.Sprintf("%x", sha256.Sum256([]byte(code)))
			files["asset."+hash+"/index.js"], revision = code, 0
			properties["Code"] = object{"S3Bucket": assetBucket, "S3Key": hash + ".zip"}
			assets = append(assets, fmt.Sprintf(fileAsset, assetBucket, hash))
		}
	}
	template["Resources"] = parsed.Resources
	if text, err = json.Marshal(template); err != nil {
		return err
	}
	files[name+".template.json"] = string(text)
	files[name+".assets.json"] = `{"version": "48.0.0", "files": {` + strings.Join(assets, ",") + `}}`
	files["manifest.json"] = `{"version": "48.0.0", "artifacts": {` + fmt.Sprintf(assetArtifact, name) + "," + fmt.Sprintf(stackArtifact, name, `"`+name+`.assets"`) + `}}`
	return layOut(dir, files)
}

var (
	keyParameter = regexp.MustCompile(`"Default":\s*"(/[^"]*/key-arn)"`)
	getAtt       = regexp.MustCompile(`"Fn::GetAtt":\s*\[\s*"(\w+)",\s*"([^"]+)"`)
)

// supply creates the SSM parameters and the bucket that the stack expects to exist. It also
// installs a custom resource handler that returns a KMS key's ARN as the physical ID and as every
// attribute.
func (p preview) supply(ctx context.Context, aws *sandbox.Sandbox) error {
	text, err := os.ReadFile(p.step.Template)
	if err != nil {
		return err
	}
	const key = "arn:aws:kms:us-east-1:123456789012:key/11111111-2222-3333-4444-555555555555"
	for _, m := range keyParameter.FindAllStringSubmatch(string(text), -1) {
		if _, err := ssm.NewFromConfig(aws.Config()).PutParameter(ctx, &ssm.PutParameterInput{Name: &m[1], Value: new(key), Type: "String"}); err != nil {
			return err
		}
	}
	aws.S3.AddBucket("existing-central-log-bucket", "us-east-1", "")
	references := getAtt.FindAllStringSubmatch(string(text), -1)
	aws.Handle("*", func(ctx context.Context, event object) (any, error) {
		data := object{}
		for _, m := range references {
			if m[1] == event["LogicalResourceId"] {
				data[m[2]] = key
			}
		}
		return nil, sandbox.Respond(ctx, event, object{"Data": data, "PhysicalResourceId": key})
	})
	return nil
}
