package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/sandbox"
)

// stackName is the name of the only stack in an [app].
const stackName = "Wide"

// An app is a stack of independent resources, so that its deploy time reflects the engine and not
// dependencies.
type app struct {
	each    int  // number of resources of each of the six types
	changed int  // number of queues with a longer retention period
	named   bool // every resource declares its name
}

type object = map[string]any

func (app) stack() string { return stackName }

func (app) upstream() sandbox.Upstream { return sandbox.Kumo }

// write writes the app as a cloud assembly.
func (a app) write(dir string) error {
	resources := object{}
	for _, kind := range kinds {
		for i := range a.each {
			id := fmt.Sprintf("%s%02d", kind.id, i+1)
			properties := kind.properties(a, i)
			if rule, _ := plan.NameRuleOf(kind.typ); a.named {
				properties[rule.Property] = strings.ToLower(id)
			}
			resources[id] = object{
				"Type": kind.typ, "Properties": properties,
				"UpdateReplacePolicy": "Delete", "DeletionPolicy": "Delete",
				"Metadata": object{"aws:cdk:path": stackName + "/" + id + "/Resource"},
			}
		}
	}
	template := object{
		"Resources": resources,
		"Outputs": object{
			"QueueUrl":  object{"Value": object{"Ref": "Queue01"}},
			"TableArn":  object{"Value": object{"Fn::GetAtt": []any{"Table01", "Arn"}}},
			"BucketArn": object{"Value": object{"Fn::GetAtt": []any{"Bucket01", "Arn"}}},
		},
	}
	manifest := object{
		"version": "48.0.0",
		"artifacts": object{stackName: object{
			"type":        "aws:cloudformation:stack",
			"environment": "aws://unknown-account/unknown-region",
			"properties":  object{"templateFile": stackName + ".template.json"},
			"displayName": stackName,
		}},
	}
	files := map[string]string{}
	parts := object{"manifest.json": manifest, stackName + ".template.json": template}
	for name, v := range parts {
		text, err := json.MarshalIndent(v, "", "  ")
		if err != nil {
			return fmt.Errorf("write %s: %w", name, err)
		}
		files[name] = string(text)
	}
	return layOut(dir, files)
}

func layOut(dir string, files map[string]string) error {
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			return fmt.Errorf("lay out the app: %w", err)
		}
	}
	return nil
}

var tags = []any{object{"Key": "service", "Value": "wide"}, object{"Key": "team", "Value": "platform"}}

// kinds lists the resource types of an [app]. Half of each type's resources have typical settings,
// and the rest use AWS's defaults.
var kinds = []struct {
	id, typ    string
	properties func(a app, i int) object
}{
	{"Bucket", "AWS::S3::Bucket", func(_ app, i int) object {
		if i%2 == 1 {
			return object{}
		}
		return object{
			"BucketEncryption": object{"ServerSideEncryptionConfiguration": []any{
				object{"ServerSideEncryptionByDefault": object{"SSEAlgorithm": "AES256"}},
			}},
			"PublicAccessBlockConfiguration": object{
				"BlockPublicAcls": true, "BlockPublicPolicy": true, "IgnorePublicAcls": true, "RestrictPublicBuckets": true,
			},
			"VersioningConfiguration": object{"Status": "Enabled"},
			"LifecycleConfiguration": object{"Rules": []any{
				object{"Id": "expire", "Status": "Enabled", "NoncurrentVersionExpiration": object{"NoncurrentDays": 30}},
			}},
			"Tags": tags,
		}
	}},
	{"Table", "AWS::DynamoDB::Table", func(_ app, i int) object {
		p := object{
			"AttributeDefinitions": []any{object{"AttributeName": "id", "AttributeType": "S"}},
			"KeySchema":            []any{object{"AttributeName": "id", "KeyType": "HASH"}},
			"BillingMode":          "PAY_PER_REQUEST",
		}
		if i%2 == 0 {
			p["TimeToLiveSpecification"] = object{"AttributeName": "expires", "Enabled": true}
			p["SSESpecification"] = object{"SSEEnabled": true}
			p["Tags"] = tags
		}
		return p
	}},
	{"Queue", "AWS::SQS::Queue", func(a app, i int) object {
		p := object{}
		if i%2 == 0 {
			p = object{"VisibilityTimeout": 60, "SqsManagedSseEnabled": true, "Tags": tags}
		}
		if i < a.changed {
			p["MessageRetentionPeriod"] = 1_209_600
		}
		return p
	}},
	{"Topic", "AWS::SNS::Topic", func(_ app, i int) object {
		if i%2 == 1 {
			return object{}
		}
		return object{"DisplayName": fmt.Sprintf("Events %d", i), "KmsMasterKeyId": "alias/aws/sns", "Tags": tags}
	}},
	{"Parameter", "AWS::SSM::Parameter", func(_ app, i int) object {
		p := object{"Type": "String", "Value": fmt.Sprintf("value %d", i)}
		if i%2 == 0 {
			p["Description"], p["Tags"] = "read by the service at its start", object{"service": "wide"}
		}
		return p
	}},
	{"Logs", "AWS::Logs::LogGroup", func(_ app, i int) object {
		if i%2 == 1 {
			return object{}
		}
		return object{"RetentionInDays": 30, "Tags": tags}
	}},
}
