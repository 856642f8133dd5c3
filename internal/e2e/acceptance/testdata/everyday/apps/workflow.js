// A state machine that invokes a function's current version.
'use strict';
const cdk = require('aws-cdk-lib');
const { answering, uses } = require('../shared');

const { aws_lambda: lambda, aws_sqs: sqs, aws_ssm: ssm, aws_stepfunctions: sfn, aws_stepfunctions_tasks: tasks } = cdk;

exports.service = 'states';
exports.edits = { code: 'change', step: 'change', alarm: 'add', parameterName: 'change', renameMachine: 'rename', renameQueue: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Billing-${copy}`);
  const fn = new lambda.Function(stack, 'Charge', answering(on.code ? 'second' : 'first'));
  const queue = new sqs.Queue(stack, on.renameQueue ? 'Invoices' : 'Receipts');
  let chain = sfn.Chain.start(new tasks.LambdaInvoke(stack, 'Invoke', { lambdaFunction: fn.currentVersion }));
  if (on.step) chain = chain.next(new tasks.SqsSendMessage(stack, 'Send', { queue, messageBody: sfn.TaskInput.fromText('paid') }));
  const machine = new sfn.StateMachine(stack, on.renameMachine ? 'Monthly' : 'Machine', { definitionBody: sfn.DefinitionBody.fromChainable(chain) });
  if (on.alarm) machine.metricFailed().createAlarm(stack, 'Failures', { threshold: 1, evaluationPeriods: 1 });
  new ssm.StringParameter(stack, 'Address', { parameterName: `/${copy}/${on.parameterName ? 'workflow' : 'machine'}`, stringValue: machine.stateMachineArn });
  uses(stack, 'queue', 'receipts', queue.queueUrl);
};
