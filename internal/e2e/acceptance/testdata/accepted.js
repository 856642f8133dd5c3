// A table and a queue. With DECLARED, the app catches up with an index and a retention that were added by
// hand, and also protects the table and adds a parameter.
'use strict';
const cdk = require('aws-cdk-lib');

const { aws_dynamodb: dynamodb, aws_sqs: sqs, aws_ssm: ssm } = cdk;
const declared = Boolean(process.env.DECLARED);
const stack = new cdk.Stack(new cdk.App(), 'Shop');
const table = new dynamodb.Table(stack, 'Orders', {
  tableName: 'orders',
  partitionKey: { name: 'id', type: dynamodb.AttributeType.STRING },
  deletionProtection: declared || undefined,
});
const queue = new sqs.Queue(stack, 'DeadLetters', { queueName: 'dead-letters', retentionPeriod: declared ? cdk.Duration.days(14) : undefined });
if (declared) {
  table.addGlobalSecondaryIndex({ indexName: 'byCustomer', partitionKey: { name: 'customer', type: dynamodb.AttributeType.STRING } });
  new ssm.StringParameter(stack, 'Release', { stringValue: 'two' }).node.addDependency(table, queue);
}
