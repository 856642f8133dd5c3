// Apps as `cdk init` configures them today, with all recommended feature flags. Their stacks are
// named like those of a pull request's preview. README.md says how to synthesize them.
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const cdk = require('aws-cdk-lib');

const { aws_dynamodb: dynamodb, aws_ecs: ecs, aws_lambda: lambda, aws_rds: rds, aws_s3: s3, aws_sqs: sqs } = cdk;
const flags = require(path.join(path.dirname(require.resolve('aws-cdk-lib')), 'recommended-feature-flags.json'));

// Stores each message and each scheduled event in the table, under its ID.
const workerCode = `const { DynamoDB } = require('@aws-sdk/client-dynamodb');
exports.handler = async (event) => {
  for (const id of event.Records?.map((r) => r.messageId) ?? [event.id]) {
    await new DynamoDB().putItem({ TableName: process.env.TABLE, Item: { pk: { S: id } } });
  }
};`;

// All assets share one placeholder directory, but each has a hash of its own.
const placeholder = fs.mkdtempSync(path.join(os.tmpdir(), 'placeholder-'));
fs.writeFileSync(path.join(placeholder, 'index.js'), 'exports.handler = async () => ({ statusCode: 200 });\n');

const stackOf = (app, name) => new cdk.Stack(app, `Preview-1-${name}`);

const tableOf = (scope, id) => new dynamodb.Table(scope, id, {
  partitionKey: { name: 'pk', type: dynamodb.AttributeType.STRING },
  billingMode: dynamodb.BillingMode.PAY_PER_REQUEST,
});

const bucketOf = (scope, id) => new s3.Bucket(scope, id, { autoDeleteObjects: true, removalPolicy: cdk.RemovalPolicy.DESTROY });

function functionOf(scope, id, environment, code = lambda.Code.fromAsset(placeholder, { assetHash: id }), runtime = lambda.Runtime.NODEJS_22_X) {
  return new lambda.Function(scope, id, { runtime, handler: 'index.handler', code, environment });
}

const apps = {
  // Two stacks: a table and a queue, and a function that the queue and a schedule invoke.
  worker(app) {
    const data = stackOf(app, 'Data');
    const table = tableOf(data, 'Table');
    const queue = new sqs.Queue(data, 'Queue');
    new cdk.CfnOutput(data, 'QueueUrl', { value: queue.queueUrl });
    new cdk.CfnOutput(data, 'TableName', { value: table.tableName });

    const jobs = stackOf(app, 'Jobs');
    const worker = functionOf(jobs, 'Worker', { TABLE: table.tableName }, lambda.Code.fromInline(workerCode), lambda.Runtime.NODEJS_24_X);
    table.grantWriteData(worker);
    worker.addEventSource(new cdk.aws_lambda_event_sources.SqsEventSource(queue));
    new cdk.aws_events.Rule(jobs, 'Schedule', {
      schedule: cdk.aws_events.Schedule.rate(cdk.Duration.days(1)),
      targets: [new cdk.aws_events_targets.LambdaFunction(worker)],
    });
  },

  // Four chained stacks: data stores, a queue's worker, a REST API of five functions, and a site.
  api(app) {
    const data = stackOf(app, 'Data');
    const orders = tableOf(data, 'Orders');
    const users = tableOf(data, 'Users');
    const uploads = bucketOf(data, 'Uploads');

    const jobs = stackOf(app, 'Jobs');
    const queue = new sqs.Queue(jobs, 'Queue');
    const worker = functionOf(jobs, 'f0', { ORDERS: orders.tableName });
    orders.grantReadWriteData(worker);
    worker.addEventSource(new cdk.aws_lambda_event_sources.SqsEventSource(queue));

    const api = stackOf(app, 'Api');
    const rest = new cdk.aws_apigateway.RestApi(api, 'Rest');
    for (let i = 1; i <= 5; i++) {
      const handler = functionOf(api, `f${i}`, { ORDERS: orders.tableName, USERS: users.tableName, UPLOADS: uploads.bucketName, QUEUE: queue.queueUrl });
      orders.grantReadWriteData(handler);
      users.grantReadData(handler);
      uploads.grantPut(handler);
      queue.grantSendMessages(handler);
      rest.root.addResource(`r${i}`).addMethod('GET', new cdk.aws_apigateway.LambdaIntegration(handler));
    }

    const web = stackOf(app, 'Web');
    const site = bucketOf(web, 'Site');
    const origin = cdk.aws_cloudfront_origins.S3BucketOrigin.withOriginAccessControl(site);
    const distribution = new cdk.aws_cloudfront.Distribution(web, 'Cdn', { defaultBehavior: { origin } });
    const { BucketDeployment, Source } = cdk.aws_s3_deployment;
    new BucketDeployment(web, 'Files', { destinationBucket: site, sources: [Source.asset(placeholder), Source.jsonData('config.json', { api: rest.url })] });
    new cdk.CfnOutput(web, 'Url', { value: `https://${distribution.domainName}` });
  },

  // Three chained stacks: a network, a database, and a load-balanced Fargate service.
  containers(app) {
    const vpc = new cdk.aws_ec2.Vpc(stackOf(app, 'Net'), 'Vpc', { maxAzs: 2, natGateways: 1 });
    const engine = rds.DatabaseInstanceEngine.postgres({ version: rds.PostgresEngineVersion.VER_17 });
    const database = new rds.DatabaseInstance(stackOf(app, 'Db'), 'Db', { vpc, engine });
    const stack = stackOf(app, 'App');
    const { service, loadBalancer } = new cdk.aws_ecs_patterns.ApplicationLoadBalancedFargateService(stack, 'Svc', {
      vpc,
      minHealthyPercent: 100,
      taskImageOptions: {
        image: ecs.ContainerImage.fromRegistry('example/web:1'),
        environment: { DB: database.dbInstanceEndpointAddress },
        secrets: { PW: ecs.Secret.fromSecretsManager(database.secret, 'password') },
      },
    });
    service.connections.allowToDefaultPort(database);
    new cdk.CfnOutput(stack, 'Url', { value: `http://${loadBalancer.loadBalancerDnsName}` });
  },

  // An HTTP API with 40 functions in four nested stacks.
  routes(app) {
    const { HttpApi, HttpRoute, HttpRouteKey } = cdk.aws_apigatewayv2;
    const root = stackOf(app, 'Main');
    const table = tableOf(root, 'Items');
    const httpApi = new HttpApi(root, 'Http');
    for (let part = 0; part < 4; part++) {
      const nested = new cdk.NestedStack(root, `Part${part}`);
      for (let i = part * 10; i < part * 10 + 10; i++) {
        const handler = functionOf(nested, `f${i}`, { ITEMS: table.tableName });
        table.grantReadWriteData(handler);
        const integration = new cdk.aws_apigatewayv2_integrations.HttpLambdaIntegration(`I${i}`, handler);
        new HttpRoute(nested, `R${i}`, { httpApi, routeKey: HttpRouteKey.with(`/r${i}`), integration });
      }
    }
    new cdk.CfnOutput(root, 'Url', { value: httpApi.apiEndpoint });
  },

  // 40 functions, each of which uses both tables of another stack.
  references(app) {
    const data = stackOf(app, 'Data');
    const orders = tableOf(data, 'Orders');
    const users = tableOf(data, 'Users');
    const stack = stackOf(app, 'Functions');
    for (let i = 0; i < 40; i++) {
      const handler = functionOf(stack, `f${i}`, { ORDERS: orders.tableName, USERS: users.tableName });
      orders.grantReadWriteData(handler);
      users.grantReadWriteData(handler);
    }
  },
};

function editJSON(file, edit) {
  const document = JSON.parse(fs.readFileSync(file, 'utf8'));
  edit(document);
  fs.writeFileSync(file, `${JSON.stringify(document)}\n`);
}

// Replaces the contents of all assets with the placeholder, and removes reports that no deploy reads.
function shrink(outdir) {
  for (const name of fs.readdirSync(outdir)) {
    const file = path.join(outdir, name);
    if (name.endsWith('.assets.json')) {
      editJSON(file, ({ files }) => {
        for (const asset of Object.values(files).filter((f) => f.source.path.startsWith('asset.'))) {
          asset.source = { path: 'placeholder', packaging: 'zip' };
          fs.cpSync(placeholder, path.join(outdir, 'placeholder'), { recursive: true });
        }
      });
    } else if (name === 'manifest.json') {
      editJSON(file, ({ artifacts }) => {
        delete artifacts['aws-cdk-lib/feature-flag-report'];
        Object.values(artifacts).forEach((artifact) => delete artifact.additionalMetadataFile);
      });
    } else if (!name.endsWith('.template.json') && name !== 'cdk.out') {
      fs.rmSync(file, { recursive: true });
    }
  }
}

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(apps)) {
  const outdir = path.join(__dirname, 'cdk.out', name);
  fs.rmSync(outdir, { recursive: true, force: true });
  const context = { ...flags, 'aws:cdk:enable-path-metadata': true, '@aws-cdk/core:suppressTemplateIndentation': name !== 'worker' };
  const app = new cdk.App({ outdir, context, stackTraces: false, treeMetadata: false });
  apps[name](app);
  cdk.RemovalPolicies.of(app).destroy();
  app.synth();
  shrink(outdir);
}
fs.rmSync(placeholder, { recursive: true });
