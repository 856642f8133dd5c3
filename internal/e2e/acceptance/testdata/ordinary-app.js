// An app in a Stage whose values CloudFormation translates or generates in a form that the CDK relies on.
// Usage: node ordinary-app.js OUTDIR RELEASE[+PART]...
// A variant with a part has only that part of the app.
'use strict';
const path = require('node:path');
const cdk = require('aws-cdk-lib');

const {
  aws_apigateway: apigateway, aws_dynamodb: dynamodb, aws_ec2: ec2, aws_lambda: lambda, aws_lambda_event_sources: sources,
  aws_logs: logs, aws_rds: rds, aws_secretsmanager: secrets, aws_sqs: sqs, aws_ssm: ssm,
} = cdk;
const [out, ...variants] = process.argv.slice(2);
const removalPolicy = cdk.RemovalPolicy.DESTROY;

const newFunction = (scope, id, environment) => new lambda.Function(scope, id, {
  runtime: lambda.Runtime.NODEJS_22_X,
  handler: 'index.handler',
  code: lambda.Code.fromInline('exports.handler = async () => ({ statusCode: 200 });'),
  environment,
});

const parts = {
  accessLogs(stack, release) {
    const group = new logs.LogGroup(stack, release === 'first' ? 'AccessLogs' : 'NewAccessLogs', { removalPolicy });
    const api = new apigateway.RestApi(stack, 'Api', {
      cloudWatchRole: true,
      cloudWatchRoleRemovalPolicy: removalPolicy,
      deployOptions: { accessLogDestination: new apigateway.LogGroupLogDestination(group) },
    });
    api.root.addMethod('GET', new apigateway.MockIntegration());
  },

  // The second release removes the destination. The broken one adds it again, so its rollback removes it.
  mapping(stack, release) {
    const table = new dynamodb.Table(stack, 'Orders', {
      partitionKey: { name: 'id', type: dynamodb.AttributeType.STRING }, stream: dynamodb.StreamViewType.NEW_IMAGE, removalPolicy,
    });
    const failures = new sqs.Queue(stack, 'Failures');
    newFunction(stack, 'Indexer').addEventSource(new sources.DynamoEventSource(table, {
      startingPosition: lambda.StartingPosition.LATEST,
      ...(release !== 'second' && { onFailure: new sources.SqsDlq(failures) }),
    }));
  },

  nestedQueue(stack, release) {
    const nested = new cdk.NestedStack(stack, 'Work');
    new sqs.Queue(nested, 'Jobs', { queueName: `${nested.stackName}-jobs`, visibilityTimeout: cdk.Duration.seconds(release.length) });
  },

  secret(stack, release) {
    const secret = new secrets.Secret(stack, 'Token');
    secret.grantRead(newFunction(stack, 'Reader', { SECRET_TOKEN: secret.secretName, RELEASE: release }));
  },
};

// Secrets whose names reach a function from another stack, from a nested stack and from a database.
function distantSecrets(stack) {
  const data = new cdk.Stack(cdk.Stage.of(stack), 'Data');
  const vpcSubnets = { subnetType: ec2.SubnetType.PRIVATE_ISOLATED };
  const vpc = new ec2.Vpc(data, 'Vpc', { restrictDefaultSecurityGroup: false, subnetConfiguration: [{ name: 'Private', ...vpcSubnets }] });
  const database = new rds.DatabaseInstance(data, 'Postgres', { engine: rds.DatabaseInstanceEngine.POSTGRES, vpc, vpcSubnets, removalPolicy });
  const nested = new cdk.NestedStack(stack, 'Keys');
  const inNested = new secrets.Secret(nested, 'Signing');
  const inParent = new secrets.Secret(stack, 'Token');
  newFunction(nested, 'Signer', { SECRET_OWN: inNested.secretName, SECRET_PARENT: inParent.secretName });
  newFunction(stack, 'Reader', {
    SECRET_NESTED: inNested.secretName,
    SECRET_OTHER_STACK: new secrets.Secret(data, 'Shared').secretName,
    SECRET_DATABASE: database.secret.secretName,
  });
}

for (const variant of variants) {
  const [release, part] = variant.split('+');
  const app = new cdk.App({
    outdir: path.join(out, variant),
    context: { 'aws:cdk:enable-asset-metadata': true, '@aws-cdk/aws-apigateway:logGroupDestinationArnWithoutWildcard': false },
  });
  const stack = new cdk.Stack(new cdk.Stage(app, 'Prod'), 'Shop');
  for (const build of part ? [{ ...parts, distantSecrets }[part]] : Object.values(parts)) {
    build(stack, release);
  }
  if (release === 'broken') {
    const others = [...stack.node.children];
    new ssm.StringParameter(stack, 'Broken', { stringValue: 'rejected' }).node.addDependency(...others);
  }
  app.synth();
}
