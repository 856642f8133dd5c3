// Three stacks, between which the stores and a function move.
'use strict';
const cdk = require('aws-cdk-lib');
const { answering, key, uses } = require('../shared');

const { aws_dynamodb: dynamodb, aws_lambda: lambda, aws_s3: s3, aws_sqs: sqs } = cdk;

exports.service = 'lambda';
exports.edits = { code: 'change', tag: 'change', queue: 'add', moveBucket: 'rename', moveFunction: 'rename', renameTable: 'rename' };
exports.build = (app, on, copy) => {
  const [data, jobs, api] = ['Data', 'Jobs', 'Api'].map((id) => new cdk.Stack(app, `${id}-${copy}`));
  const table = new dynamodb.Table(data, on.renameTable ? 'Customers' : 'Users', { partitionKey: key('id') });
  const bucket = new s3.Bucket(on.moveBucket ? data : jobs, 'Reports');
  new cdk.aws_sns.Topic(jobs, 'Alerts');
  const fn = new lambda.Function(on.moveFunction ? jobs : api, 'Report', {
    ...answering(on.code ? 'second' : 'first'),
    environment: { TABLE: table.tableName, BUCKET: bucket.bucketName },
  });
  fn.addAlias('live');
  table.grantReadData(fn);
  bucket.grantPut(fn);
  if (on.queue) {
    const queue = new sqs.Queue(data, 'Requests');
    queue.grantSendMessages(fn);
    uses(api, 'queue', 'requests', queue.queueUrl);
  }
  if (on.tag) for (const stack of [data, jobs, api]) cdk.Tags.of(stack).add('team', 'growth');
  uses(api, 'table', 'users', table.tableName);
  uses(api, 'bucket', 'reports', bucket.bucketName);
};
