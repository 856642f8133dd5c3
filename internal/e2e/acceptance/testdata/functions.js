// FUNCTIONS functions that share a table, under the construct PARENT if that is set.
'use strict';
const cdk = require('aws-cdk-lib');
const { Construct } = require('constructs');

const { aws_dynamodb: dynamodb, aws_lambda: lambda } = cdk;
const app = new cdk.App({ postCliContext: { 'aws:cdk:enable-path-metadata': true, '@aws-cdk/core:stackResourceLimit': 0 } });
const stack = new cdk.Stack(app, 'Functions');
const table = new dynamodb.Table(stack, 'Table', { partitionKey: { name: 'id', type: dynamodb.AttributeType.STRING } });
const scope = process.env.PARENT ? new Construct(stack, process.env.PARENT) : stack;
for (let i = 0; i < Number(process.env.FUNCTIONS); i++) {
  const code = lambda.Code.fromInline(`exports.handler = async () => ${i};`);
  table.grantReadWriteData(new lambda.Function(scope, `Fn${i}`, { runtime: lambda.Runtime.NODEJS_LATEST, handler: 'index.handler', code }));
}
