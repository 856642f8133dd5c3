// An app with the CDK's default removal policies. changes.txt lists the edits of a branch.
const cdk = require('aws-cdk-lib');
const { aws_apigateway: apigateway, aws_dynamodb: dynamodb, aws_lambda: lambda, aws_s3: s3, aws_sns: sns, aws_sqs: sqs } = cdk;
const changes = require('node:fs').readFileSync('changes.txt', 'utf8').split(' ');

const app = new cdk.App();
const production = { account: '123456789012', region: 'eu-west-1' };
const shared = new cdk.Stack(app, 'Shared', { env: production });
shared.exportValue(new sns.Topic(shared, 'Alerts').topicArn, { name: 'alerts' });

function addStacks(scope) {
  const data = new cdk.Stack(scope, 'Data');
  const orders = new dynamodb.Table(data, changes.includes('rename') ? 'Purchases' : 'Orders', {
    partitionKey: { name: changes.includes('key') ? 'customer' : 'id', type: dynamodb.AttributeType.STRING },
  });
  const uploads = new s3.Bucket(data, 'Uploads', { versioned: true, enforceSSL: changes.includes('ssl') });
  new s3.Bucket(data, 'Scratch', { autoDeleteObjects: true, removalPolicy: cdk.RemovalPolicy.DESTROY });

  const worker = new cdk.Stack(scope, 'Worker', { terminationProtection: true });
  new sqs.Queue(worker, 'Jobs');
  const retry = changes.includes('no-queue') ? undefined : new sqs.Queue(worker, 'Retry');

  const api = new cdk.Stack(scope, 'Api');
  const handler = new lambda.Function(api, 'Handler', {
    runtime: lambda.Runtime.NODEJS_24_X,
    handler: 'index.handler',
    code: lambda.Code.fromAsset('handler'),
    environment: { ORDERS: orders.tableName, UPLOADS: uploads.bucketName, ALERTS: cdk.Fn.importValue('alerts'), RETRY: retry?.queueUrl ?? 'none' },
  });
  orders.grantReadWriteData(handler);
  new cdk.CfnOutput(api, 'Url', { value: new apigateway.LambdaRestApi(api, 'Rest', { handler }).url });
}

addStacks(new cdk.Stage(app, 'Prod', { env: production }));
