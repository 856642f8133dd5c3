// A table and a function that reads it. Usage: node backfill-app.js OUTDIR CONSTRUCT-RELEASE...
'use strict';
const path = require('node:path');
const cdk = require('aws-cdk-lib');

const { aws_dynamodb: dynamodb, aws_lambda: lambda, aws_ssm: ssm } = cdk;
const [out, ...variants] = process.argv.slice(2);

for (const variant of variants) {
  const [construct, release] = variant.split('-');
  const app = new cdk.App({ outdir: path.join(out, variant) });
  const stack = new cdk.Stack(app, 'Shop', { synthesizer: new cdk.BootstraplessSynthesizer() });
  const table = new dynamodb[construct](stack, 'Orders', {
    tableName: 'orders',
    partitionKey: { name: 'id', type: dynamodb.AttributeType.STRING },
    removalPolicy: cdk.RemovalPolicy.DESTROY,
    ...(release === 'next' && { timeToLiveAttribute: 'expires', tableClass: dynamodb.TableClass.STANDARD_INFREQUENT_ACCESS }),
  });
  if (release !== 'base') {
    table.addGlobalSecondaryIndex({ indexName: 'byCustomer', partitionKey: { name: 'customer', type: dynamodb.AttributeType.STRING } });
  }
  if (release === 'broken') {
    new ssm.StringParameter(stack, 'Broken', { stringValue: 'rejected' });
  }
  const reader = new lambda.Function(stack, 'Reader', {
    runtime: lambda.Runtime.NODEJS_22_X,
    handler: 'index.handler',
    code: lambda.Code.fromInline('exports.handler = async () => {};'),
    environment: { TABLE: table.tableName, RELEASE: release },
  });
  table.grantReadData(reader);
  app.synth();
}
