// An HTTP API whose functions share a table.
'use strict';
const cdk = require('aws-cdk-lib');
const { answering, key, uses } = require('../shared');

const { aws_apigatewayv2: apigateway, aws_apigatewayv2_integrations: integrations, aws_dynamodb: dynamodb, aws_lambda: lambda } = cdk;

exports.service = 'apigateway';
exports.edits = { code: 'change', route: 'add', cors: 'change', index: 'change', sortKey: 'replace', renameApi: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Notes-${copy}`);
  const table = new dynamodb.Table(stack, 'Table', {
    partitionKey: key('id'),
    sortKey: on.sortKey ? key('date') : undefined,
    billingMode: dynamodb.BillingMode.PAY_PER_REQUEST,
  });
  if (on.index) table.addGlobalSecondaryIndex({ indexName: 'byAuthor', partitionKey: key('author') });
  const api = new apigateway.HttpApi(stack, on.renameApi ? 'Gateway' : 'Api', { corsPreflight: on.cors ? { allowOrigins: ['https://example.com'] } : undefined });
  for (const name of on.route ? ['list', 'search'] : ['list']) {
    const fn = new lambda.Function(stack, name, { ...answering(on.code ? `${name} faster` : name), environment: { TABLE: table.tableName } });
    table.grantReadData(fn);
    api.addRoutes({ path: `/${name}`, integration: new integrations.HttpLambdaIntegration(name, fn) });
  }
  uses(stack, 'table', 'notes', table.tableName);
};
