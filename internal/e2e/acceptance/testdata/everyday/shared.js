'use strict';
const fs = require('node:fs');
const { aws_dynamodb: dynamodb, aws_ec2: ec2, aws_lambda: lambda, aws_ssm: ssm } = require('aws-cdk-lib');

// Returns a source directory with the given files.
exports.directory = (files) => {
  const dir = fs.mkdtempSync('source-');
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(`${dir}/${name}`, text);
  return dir;
};

// Returns the properties of a function that answers with a text.
exports.answering = (text) => ({
  runtime: lambda.Runtime.NODEJS_22_X,
  handler: 'index.handler',
  code: lambda.Code.fromAsset(exports.directory({ 'index.js': `exports.handler = async () => ({ statusCode: 200, body: '${text}' });` })),
});

exports.key = (name) => ({ name, type: dynamodb.AttributeType.STRING });

exports.network = (scope, subnetType) => new ec2.Vpc(scope, 'Vpc', { maxAzs: 2, subnetConfiguration: [{ name: 'Main', subnetType }] });

// Publishes the data store that the app uses for a purpose. The test keeps an item in it.
exports.uses = (scope, kind, purpose, stringValue) =>
  new ssm.StringParameter(scope, `Uses-${purpose}`, { parameterName: `/stores-${scope.node.getContext('copy')}/${kind}/${purpose}`, stringValue });
