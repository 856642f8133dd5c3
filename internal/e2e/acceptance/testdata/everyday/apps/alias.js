// A function behind an alias, with a layer and a table.
'use strict';
const cdk = require('aws-cdk-lib');
const { answering, directory, key, uses } = require('../shared');

const { aws_dynamodb: dynamodb, aws_lambda: lambda } = cdk;

exports.service = 'lambda';
exports.edits = { code: 'change', layer: 'change', memory: 'change', grant: 'change', renameFunction: 'rename', renameTable: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Checkout-${copy}`);
  const table = new dynamodb.Table(stack, on.renameTable ? 'Purchases' : 'Orders', { partitionKey: key('id') });
  const layer = new lambda.LayerVersion(stack, 'Prices', { code: lambda.Code.fromAsset(directory({ 'prices.json': on.layer ? '[12]' : '[10]' })) });
  const fn = new lambda.Function(stack, on.renameFunction ? 'Payment' : 'Handler', {
    ...answering(on.code ? 'second' : 'first'),
    layers: [layer],
    memorySize: on.memory ? 512 : undefined,
    environment: { TABLE: table.tableName },
  });
  fn.addAlias('live');
  table.grantReadData(fn);
  if (on.grant) table.grantWriteData(fn);
  uses(stack, 'table', 'orders', table.tableName);
};
