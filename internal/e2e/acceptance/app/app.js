// The acceptance app. Context selects a variant:
//
//   storeId=ID       renames the Store construct; "none" removes it
//   storeStack=NAME  moves the Store construct to a new stack
//   jobsName=NAME    names the shared queue, which replaces it
//   greeting=TEXT    updates the custom resources of the Api stack
'use strict';
const path = require('node:path');
const cdk = require('aws-cdk-lib');
const { Construct } = require('constructs');

const { aws_dynamodb: dynamodb, aws_lambda: lambda, aws_s3: s3, aws_sqs: sqs, aws_ssm: ssm, custom_resources: cr } = cdk;
const accounts = { Dev: '123456789012', Prod: '222222222222' };
const region = 'eu-west-1';
const removalPolicy = cdk.RemovalPolicy.DESTROY;

// Tests find physical names and resolved references in /STAGE/NAME.
function publish(scope, name, stringValue) {
  new ssm.StringParameter(scope, `Publish-${name}`, { parameterName: `/${cdk.Stage.of(scope).stageName}/${name}`, stringValue });
}

function inlineFunction(scope, id, source, environment) {
  return new lambda.Function(scope, id, {
    runtime: lambda.Runtime.NODEJS_LATEST,
    handler: 'index.handler',
    code: lambda.Code.fromInline(source),
    timeout: cdk.Duration.minutes(5),
    environment,
  });
}

class Store extends Construct {
  constructor(scope, id) {
    super(scope, id);
    this.table = new dynamodb.Table(this, 'Table', {
      partitionKey: { name: 'id', type: dynamodb.AttributeType.STRING },
      billingMode: dynamodb.BillingMode.PAY_PER_REQUEST,
      removalPolicy,
    });
    this.queue = new sqs.Queue(this, 'Queue');
    this.bucket = new s3.Bucket(this, 'Bucket', { autoDeleteObjects: true, removalPolicy });
    this.bucket.addObjectCreatedNotification(new cdk.aws_s3_notifications.SqsDestination(this.queue), { prefix: 'uploads/' });
    new cdk.aws_s3_deployment.BucketDeployment(this, 'Site', {
      sources: [cdk.aws_s3_deployment.Source.asset(path.join(__dirname, 'site'))],
      destinationBucket: this.bucket,
      destinationKeyPrefix: 'site/',
      retainOnDelete: false,
    });
  }
}

class Api extends cdk.Stack {
  constructor(scope, id, { jobs, store }) {
    super(scope, id);
    const handler = inlineFunction(this, 'Handler', 'exports.handler = async () => ({ statusCode: 200, body: process.env.JOBS });', { JOBS: jobs.queueUrl });
    jobs.grantSendMessages(handler);
    new cdk.aws_apigatewayv2.HttpApi(this, 'Http', {
      defaultIntegration: new cdk.aws_apigatewayv2_integrations.HttpLambdaIntegration('Lambda', handler),
    });
    publish(this, 'handler', handler.functionName);
    publish(this, 'jobs', jobs.queueUrl);
    if (store) {
      store.table.grantReadWriteData(handler);
      publish(this, 'table', store.table.tableName);
      publish(this, 'queue', store.queue.queueUrl);
      publish(this, 'bucket', store.bucket.bucketName);
    }

    const provider = new cr.Provider(this, 'Provider', {
      onEventHandler: inlineFunction(this, 'OnEvent',
        'exports.handler = async (event) => ({ Data: { Text: event.ResourceProperties.Text.toUpperCase() } });'),
    });
    const upper = new cdk.CustomResource(this, 'Upper', {
      serviceToken: provider.serviceToken,
      properties: { Text: this.node.tryGetContext('greeting') ?? 'hello' },
    });
    const Name = `/${scope.stageName}/greeting`;
    new cr.AwsCustomResource(this, 'Greeting', {
      onUpdate: {
        service: 'ssm',
        action: 'PutParameter',
        parameters: { Name, Type: 'String', Value: upper.getAttString('Text'), Overwrite: true },
        physicalResourceId: cr.PhysicalResourceId.of(Name),
      },
      onDelete: { service: 'ssm', action: 'DeleteParameter', parameters: { Name } },
      policy: cr.AwsCustomResourcePolicy.fromSdkCalls({ resources: cr.AwsCustomResourcePolicy.ANY_RESOURCE }),
    });
  }
}

class Service extends cdk.Stage {
  constructor(scope, id) {
    super(scope, id, { env: { account: accounts[id], region } });
    const [storeId = 'Store', storeStack, queueName] = ['storeId', 'storeStack', 'jobsName'].map((key) => this.node.tryGetContext(key));

    const data = new cdk.Stack(this, 'Data', { crossRegionReferences: true });
    const jobs = new sqs.Queue(data, 'Jobs', { queueName });
    const store = storeId === 'none' ? undefined : new Store(storeStack ? new cdk.Stack(this, storeStack) : data, storeId);
    // A strong reference across regions uses the CDK's export writer and reader.
    const alerts = new cdk.aws_sns.Topic(data, 'Alerts');
    cdk.CrossStackReferences.of(alerts).produce(cdk.ReferenceStrength.STRONG);

    new Api(this, 'Api', { jobs, store });

    const edge = new cdk.Stack(this, 'Edge', { env: { region: 'us-east-1' }, crossRegionReferences: true });
    publish(edge, 'jobs', jobs.queueUrl);
    publish(edge, 'alerts', alerts.topicArn);

    if (id === 'Prod') {
      publish(new cdk.Stack(this, 'Audit', { env: { account: accounts.Dev } }), 'jobs', jobs.queueUrl);
    }

    for (const logs of this.node.findAll().filter((c) => c instanceof cdk.aws_logs.CfnLogGroup)) {
      logs.applyRemovalPolicy(removalPolicy);
    }
  }
}

const app = new cdk.App();
new Service(app, 'Dev');
new Service(app, 'Prod');
