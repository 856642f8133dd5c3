// A worker for a queue that a topic and a scheduled rule fill.
'use strict';
const cdk = require('aws-cdk-lib');
const { answering, uses } = require('../shared');

const { aws_events: events, aws_lambda: lambda, aws_sns: sns, aws_sqs: sqs } = cdk;

exports.service = 'sqs';
exports.edits = { timeout: 'change', schedule: 'change', batch: 'change', deadLetters: 'add', unsubscribe: 'remove', renameRule: 'rename', renameQueue: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Mail-${copy}`);
  const failed = on.deadLetters && new sqs.Queue(stack, 'Failed', { retentionPeriod: cdk.Duration.days(14) });
  const queue = new sqs.Queue(stack, on.renameQueue ? 'Outbox' : 'Jobs', {
    visibilityTimeout: on.timeout ? cdk.Duration.minutes(2) : undefined,
    deadLetterQueue: failed && { queue: failed, maxReceiveCount: 100 },
  });
  const topic = new sns.Topic(stack, 'Signups');
  if (!on.unsubscribe) topic.addSubscription(new cdk.aws_sns_subscriptions.SqsSubscription(queue));
  new events.Rule(stack, on.renameRule ? 'Digest' : 'Timer', {
    schedule: events.Schedule.rate(cdk.Duration.hours(on.schedule ? 6 : 24)),
    targets: [new cdk.aws_events_targets.SqsQueue(queue)],
  });
  const worker = new lambda.Function(stack, 'Worker', answering('sent'));
  worker.addEventSource(new cdk.aws_lambda_event_sources.SqsEventSource(queue, { batchSize: on.batch ? 2 : 5 }));
  if (failed) uses(stack, 'queue', 'failed', failed.queueUrl);
};
