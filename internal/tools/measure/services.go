package main

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/internal/sandbox"
)

const assetBucket = "measure-assets"

// services is an app of ten stacks. One exports a table, and the other nine import the table and
// have a Lambda function each. Only the function in the stack that is deployed last changes between
// revisions.
type services struct {
	revision int    // version of the changing function's code
	selected string // the pattern that selects the stacks to deploy
}

func (s services) stack() string { return s.selected }

func (services) upstream() sandbox.Upstream { return sandbox.Kumo }

func (s services) write(dir string) error {
	files := map[string]string{"Data.template.json": dataTemplate}
	artifacts := []string{fmt.Sprintf(stackArtifact, "Data", "")}
	for i := 1; i <= 9; i++ {
		name, revision := fmt.Sprintf("Service%d", i), 0
		if i == 9 {
			revision = s.revision
		}
		code := fmt.Sprintf("exports.handler = async () => '%s, revision %d';", name, revision)
		hash := fmt.Sprintf("%x", sha256.Sum256([]byte(code)))
		files["asset."+hash+"/index.js"] = code
		files[name+".template.json"] = fmt.Sprintf(serviceTemplate, assetBucket, hash)
		files[name+".assets.json"] = fmt.Sprintf(assetManifest, assetBucket, hash)
		artifacts = append(artifacts, fmt.Sprintf(assetArtifact, name), fmt.Sprintf(stackArtifact, name, `"Data", "`+name+`.assets"`))
	}
	files["manifest.json"] = `{"version": "48.0.0", "artifacts": {` + strings.Join(artifacts, ",") + `}}`
	return layOut(dir, files)
}

const (
	stackArtifact = `"%[1]s": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/us-east-1",
		"properties": {"templateFile": "%[1]s.template.json"}, "dependencies": [%[2]s]}`
	assetArtifact = `"%[1]s.assets": {"type": "cdk:asset-manifest", "properties": {"file": "%[1]s.assets.json"}}`
	assetManifest = `{"version": "48.0.0", "files": {` + fileAsset + `}}`
	fileAsset     = `"%[2]s": {"source": {"path": "asset.%[2]s", "packaging": "zip"},
		"destinations": {"current": {"bucketName": "%[1]s", "objectKey": "%[2]s.zip"}}}`

	dataTemplate = `{"Resources": {"Table": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
			"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}}},
		"Outputs": {"Table": {"Value": {"Ref": "Table"}, "Export": {"Name": "Data:Table"}}}}`
	serviceTemplate = `{"Resources": {
		"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
			"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}},
		"Function": {"Type": "AWS::Lambda::Function", "Properties": {"Code": {"S3Bucket": "%s", "S3Key": "%s.zip"},
			"Handler": "index.handler", "Runtime": "nodejs22.x", "Role": {"Fn::GetAtt": ["Role", "Arn"]},
			"Environment": {"Variables": {"TABLE": {"Fn::ImportValue": "Data:Table"}}}}}}}`
)
