// The apps of BenchmarkPush and BenchmarkComment, for a project from cdk init. The variable APP selects one.
import * as cdk from 'aws-cdk-lib';
import { Construct } from 'constructs';

function handler(scope: Construct, n: number, environment: Record<string, string>) {
  const runtime = cdk.aws_lambda.Runtime.NODEJS_22_X;
  return new cdk.aws_lambda_nodejs.NodejsFunction(scope, `Function${n}`, { entry: `functions/${n}.ts`, runtime, environment });
}

function table(scope: Construct, id: string) {
  const { Table, AttributeType, BillingMode } = cdk.aws_dynamodb;
  return new Table(scope, id, { partitionKey: { name: 'id', type: AttributeType.STRING }, billingMode: BillingMode.PAY_PER_REQUEST });
}

function bucket(scope: Construct, id: string) {
  return new cdk.aws_s3.Bucket(scope, id, { autoDeleteObjects: true, removalPolicy: cdk.RemovalPolicy.DESTROY });
}

// Four chained stacks with tables, six functions, a REST API and a site.
function api(scope: Construct) {
  const data = new cdk.Stack(scope, 'Data');
  const orders = table(data, 'Orders');
  const users = table(data, 'Users');
  const uploads = bucket(data, 'Uploads');

  const jobs = new cdk.Stack(scope, 'Jobs');
  const queue = new cdk.aws_sqs.Queue(jobs, 'Queue');
  const worker = handler(jobs, 0, { ORDERS: orders.tableName });
  orders.grantReadWriteData(worker);
  worker.addEventSource(new cdk.aws_lambda_event_sources.SqsEventSource(queue));

  const routes = new cdk.Stack(scope, 'Api');
  const rest = new cdk.aws_apigateway.RestApi(routes, 'Rest');
  for (let n = 1; n <= 5; n++) {
    const route = handler(routes, n, { ORDERS: orders.tableName, USERS: users.tableName, UPLOADS: uploads.bucketName, QUEUE: queue.queueUrl });
    orders.grantReadWriteData(route);
    users.grantReadData(route);
    uploads.grantPut(route);
    queue.grantSendMessages(route);
    rest.root.addResource(`route${n}`).addMethod('GET', new cdk.aws_apigateway.LambdaIntegration(route));
  }

  const web = new cdk.Stack(scope, 'Web');
  const site = bucket(web, 'Site');
  const origin = cdk.aws_cloudfront_origins.S3BucketOrigin.withOriginAccessControl(site);
  new cdk.aws_cloudfront.Distribution(web, 'Cdn', { defaultBehavior: { origin } });
  const { BucketDeployment, Source } = cdk.aws_s3_deployment;
  new BucketDeployment(web, 'Files', { destinationBucket: site, sources: [Source.asset('site'), Source.jsonData('config.json', { api: rest.url })] });
}

// 40 functions in four nested stacks.
function routes(scope: Construct) {
  const main = new cdk.Stack(scope, 'Main');
  const items = table(main, 'Items');
  const httpApi = new cdk.aws_apigatewayv2.HttpApi(main, 'Http');
  const parts = [0, 1, 2, 3].map((n) => new cdk.NestedStack(main, `Part${n}`));
  for (let n = 0; n < 40; n++) {
    const route = handler(parts[n % 4], n, { ITEMS: items.tableName });
    items.grantReadWriteData(route);
    new cdk.aws_apigatewayv2.HttpRoute(parts[n % 4], `Route${n}`, {
      httpApi,
      routeKey: cdk.aws_apigatewayv2.HttpRouteKey.with(`/route${n}`),
      integration: new cdk.aws_apigatewayv2_integrations.HttpLambdaIntegration(`Integration${n}`, route),
    });
  }
}

const app = new cdk.App();
const addStacks = process.env.APP === 'routes' ? routes : api;
addStacks(app);
if (app.node.tryGetContext('preview')) addStacks(new cdk.Stage(app, app.node.getContext('preview')));
