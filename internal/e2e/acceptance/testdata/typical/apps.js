// Six typical apps, each with a first release and a second one that has everyday edits.
//
// usage: node apps.js DIRECTORY VARIANT…
//
// A variant is APP.first or APP.second. With +mistake, it ends with a parameter that the test rejects.
'use strict';
const fs = require('node:fs');
const path = require('node:path');
const cdk = require('aws-cdk-lib');

const { Duration } = cdk;
const {
  aws_apigateway: apigateway, aws_appsync: appsync, aws_certificatemanager: acm, aws_cloudfront: cloudfront,
  aws_cloudfront_origins: origins, aws_cloudwatch: cloudwatch, aws_cloudwatch_actions: actions, aws_cognito: cognito,
  aws_dynamodb: dynamodb, aws_ec2: ec2, aws_ecs: ecs, aws_ecs_patterns: patterns, aws_efs: efs, aws_events: events,
  aws_events_targets: targets, aws_lambda: lambda, aws_lambda_event_sources: sources, aws_rds: rds, aws_route53: route53,
  aws_route53_targets: aliases, aws_s3: s3, aws_s3_deployment: deployment, aws_s3_notifications: notifications, aws_sns: sns,
  aws_sns_subscriptions: subscriptions, aws_sqs: sqs, aws_ssm: ssm, aws_stepfunctions: sfn, aws_stepfunctions_tasks: tasks,
} = cdk;

function directory(name, text) {
  const dir = fs.mkdtempSync('source-');
  fs.writeFileSync(path.join(dir, name), text);
  return dir;
}

function handler(stack, id, answer, props) {
  const code = lambda.Code.fromAsset(directory('index.js', `exports.handler = async () => '${answer}';`));
  return new lambda.Function(stack, id, { runtime: lambda.Runtime.NODEJS_26_X, handler: 'index.handler', code, ...props });
}

const key = (name) => ({ name, type: dynamodb.AttributeType.STRING });

function api(stack, edited) {
  const table = new dynamodb.TableV2(stack, 'Orders', {
    partitionKey: key('id'),
    pointInTimeRecoverySpecification: edited ? { pointInTimeRecoveryEnabled: true } : undefined,
    globalSecondaryIndexes: edited ? [{ indexName: 'byCustomer', partitionKey: key('customer') }] : [],
  });
  const pool = new cognito.UserPool(stack, 'Users', {
    signInAliases: { email: true },
    selfSignUpEnabled: edited,
    passwordPolicy: { minLength: edited ? 14 : 8 },
  });
  pool.addClient('Web', { accessTokenValidity: Duration.minutes(edited ? 15 : 60) });
  const backend = handler(stack, 'Backend', edited ? 'second' : 'first', {
    memorySize: edited ? 512 : undefined,
    environment: { TABLE: table.tableName, ...(edited && { LOG_LEVEL: 'debug' }) },
  });
  table.grantReadWriteData(backend);

  const rest = new apigateway.RestApi(stack, 'Api', {
    defaultIntegration: new apigateway.LambdaIntegration(backend),
    deployOptions: { tracingEnabled: edited, variables: edited ? { theme: 'dark' } : undefined },
  });
  const authorizer = new apigateway.CognitoUserPoolsAuthorizer(stack, 'Authorizer', {
    cognitoUserPools: [pool],
    resultsCacheTtl: Duration.minutes(edited ? 1 : 5),
  });
  const orders = rest.root.addResource('orders');
  orders.addMethod('GET', undefined, { authorizer });
  orders.addMethod('POST', undefined, {
    authorizer,
    requestValidatorOptions: { validateRequestBody: true },
    requestModels: { 'application/json': rest.addModel('Order', { schema: { type: apigateway.JsonSchemaType.OBJECT } }) },
  });
  if (edited) orders.addResource('{id}').addMethod('DELETE', undefined, { authorizer });
}

function site(stack, edited) {
  const hostedZoneId = ssm.StringParameter.valueForStringParameter(stack, '/dns/zone');
  const zone = route53.HostedZone.fromHostedZoneAttributes(stack, 'Zone', { hostedZoneId, zoneName: 'example.com' });
  const certificate = new acm.Certificate(stack, 'Certificate', { domainName: '*.example.com', validation: acm.CertificateValidation.fromDns(zone) });
  const bucket = new s3.Bucket(stack, 'Content', { enforceSSL: true, autoDeleteObjects: true, removalPolicy: cdk.RemovalPolicy.DESTROY });
  const origin = origins.S3BucketOrigin.withOriginAccessControl(bucket);
  const distribute = (id, recordName, props) => {
    const domain = recordName && { certificate, domainNames: [`${recordName}.example.com`] };
    const cdn = new cloudfront.Distribution(stack, id, { defaultBehavior: { origin }, ...domain, ...props });
    const target = route53.RecordTarget.fromAlias(new aliases.CloudFrontTarget(cdn));
    if (recordName) new route53.ARecord(stack, `${id}Record`, { zone, recordName, target });
    return cdn;
  };
  const distribution = distribute('Cdn', 'www', { errorResponses: edited ? [{ httpStatus: 403, responseHttpStatus: 200, responsePagePath: '/index.html' }] : [] });
  distribute('Preview', undefined, { defaultRootObject: edited ? 'index.html' : undefined });
  distribute('Docs', edited ? 'docs' : undefined);
  new deployment.BucketDeployment(stack, 'Publish', {
    sources: [deployment.Source.asset(directory('index.html', edited ? 'Now open' : 'Coming soon'))],
    destinationBucket: bucket,
    distribution,
  });
}

function containers(stack, edited) {
  const vpc = new ec2.Vpc(stack, 'Vpc', { maxAzs: 2, natGateways: 1 });
  const database = new rds.DatabaseCluster(stack, 'Database', {
    engine: rds.DatabaseClusterEngine.auroraPostgres({ version: rds.AuroraPostgresEngineVersion.of('16.8', '16') }),
    vpc,
    writer: rds.ClusterInstance.serverlessV2('Writer'),
    serverlessV2MaxCapacity: edited ? 8 : 2,
    backup: { retention: Duration.days(14), preferredWindow: edited ? '03:00-04:00' : '01:00-02:00' },
  });
  const { service, targetGroup } = new patterns.ApplicationLoadBalancedFargateService(stack, 'Web', {
    vpc,
    minHealthyPercent: 100,
    circuitBreaker: { rollback: true },
    memoryLimitMiB: edited ? 1024 : 512,
    idleTimeout: edited ? Duration.minutes(2) : undefined,
    taskImageOptions: {
      image: ecs.ContainerImage.fromRegistry(edited ? 'web:2' : 'web:1'),
      secrets: { PASSWORD: ecs.Secret.fromSecretsManager(database.secret, 'password') },
    },
  });
  database.connections.allowDefaultPortFrom(service);
  targetGroup.configureHealthCheck({ path: edited ? '/ready' : '/health' });
  service.autoScaleTaskCount({ maxCapacity: edited ? 6 : 3 }).scaleOnCpuUtilization('Cpu', { targetUtilizationPercent: 60 });
  if (edited) {
    const lifecycleStages = [ecs.DeploymentLifecycleStage.PRE_SCALE_UP];
    service.addLifecycleHook(new ecs.DeploymentLifecycleLambdaTarget(handler(stack, 'Check', 'passed'), 'Hook', { lifecycleStages }));
  }
}

function messaging(stack, edited) {
  const failures = new sqs.Queue(stack, 'Failures');
  const jobs = new sqs.Queue(stack, 'Jobs', {
    visibilityTimeout: edited ? Duration.minutes(2) : undefined,
    deadLetterQueue: { queue: failures, maxReceiveCount: edited ? 5 : 3 },
  });
  const topic = new sns.Topic(stack, 'Orders');
  const filterPolicy = edited ? { kind: sns.SubscriptionFilter.stringFilter({ allowlist: ['paid'] }) } : undefined;
  topic.addSubscription(new subscriptions.SqsSubscription(jobs, { filterPolicy }));
  const worker = handler(stack, 'Worker', edited ? 'second' : 'first');
  worker.addEventSource(new sources.SqsEventSource(jobs, { batchSize: edited ? 5 : undefined }));

  const work = new tasks.LambdaInvoke(stack, 'Work', { lambdaFunction: worker });
  const steps = edited ? work.next(new tasks.SnsPublish(stack, 'Announce', { topic, message: sfn.TaskInput.fromText('done') })) : work;
  const machine = new sfn.StateMachine(stack, 'Fulfil', { definitionBody: sfn.DefinitionBody.fromChainable(steps) });
  const eventBus = new events.EventBus(stack, 'Bus');
  eventBus.archive('Archive', { eventPattern: { source: ['shop'] }, retention: Duration.days(30), description: edited ? 'Every order' : 'Orders' });
  const rule = new events.Rule(stack, 'Placed', { eventBus, eventPattern: { source: edited ? ['shop', 'store'] : ['shop'] } });
  rule.addTarget(new targets.SfnStateMachine(machine));
  if (edited) rule.addTarget(new targets.SqsQueue(jobs));

  const uploads = new s3.Bucket(stack, 'Uploads', { blockPublicAccess: s3.BlockPublicAccess.BLOCK_ALL });
  uploads.addObjectCreatedNotification(new notifications.LambdaDestination(worker), { prefix: 'orders/' });
  if (edited) uploads.addObjectCreatedNotification(new notifications.LambdaDestination(handler(stack, 'Resize', 'resized')), { prefix: 'images/' });

  const backlog = failures.metricApproximateNumberOfMessagesVisible().createAlarm(stack, 'Backlog', { threshold: edited ? 10 : 1, evaluationPeriods: 1 });
  const failed = machine.metricFailed().createAlarm(stack, 'Failed', { threshold: 1, evaluationPeriods: 1 });
  const alarmRule = edited ? cloudwatch.AlarmRule.allOf(backlog, failed) : cloudwatch.AlarmRule.anyOf(backlog, failed);
  new cloudwatch.CompositeAlarm(stack, 'Unhealthy', { alarmRule }).addAlarmAction(new actions.SnsAction(new sns.Topic(stack, 'Pager')));
}

function network(stack, edited) {
  const vpcSubnets = { subnetType: ec2.SubnetType.PRIVATE_ISOLATED };
  const vpc = new ec2.Vpc(stack, 'Vpc', { maxAzs: 2, subnetConfiguration: [{ name: 'Main', ...vpcSubnets }] });
  const database = new rds.DatabaseInstance(stack, 'Database', {
    engine: rds.DatabaseInstanceEngine.postgres({ version: rds.PostgresEngineVersion.of('16.8', '16') }),
    instanceType: new ec2.InstanceType(edited ? 't4g.medium' : 't4g.small'),
    vpc,
    vpcSubnets,
  });
  const proxy = database.addProxy('Proxy', { vpc, vpcSubnets, secrets: [database.secret], maxConnectionsPercent: edited ? 80 : undefined });
  const files = new efs.FileSystem(stack, 'Files', { vpc, vpcSubnets, lifecyclePolicy: edited ? efs.LifecyclePolicy.AFTER_30_DAYS : undefined });
  const accessPoint = files.addAccessPoint('Data', { path: '/data', createAcl: { ownerUid: '1000', ownerGid: '1000', permissions: '750' } });
  const importer = handler(stack, 'Importer', edited ? 'second' : 'first', {
    vpc,
    filesystem: lambda.FileSystem.fromEfsAccessPoint(accessPoint, '/mnt/data'),
    timeout: Duration.seconds(edited ? 60 : 30),
    environment: { HOST: proxy.endpoint },
  });
  proxy.connections.allowFrom(importer, ec2.Port.POSTGRES);
  database.secret.grantRead(importer);
  handler(stack, 'Reporter', 'report', edited ? {} : { vpc });
}

function graphql(stack, edited) {
  const userPool = new cognito.UserPool(stack, 'Users', { mfa: edited ? cognito.Mfa.OPTIONAL : undefined, mfaSecondFactor: { otp: true, sms: false } });
  userPool.addClient('App');
  const table = new dynamodb.Table(stack, 'Notes', {
    partitionKey: key('id'),
    billingMode: dynamodb.BillingMode.PAY_PER_REQUEST,
    stream: edited ? dynamodb.StreamViewType.NEW_IMAGE : undefined,
  });
  const schema = `type Note { id: ID! } type Query { note(id: ID!): Note ${edited ? 'notes: [Note]' : ''} } schema { query: Query }`;
  const graph = new appsync.GraphqlApi(stack, 'Api', {
    name: 'notes',
    definition: appsync.Definition.fromFile(path.join(directory('schema.graphql', schema), 'schema.graphql')),
    authorizationConfig: { defaultAuthorization: { authorizationType: appsync.AuthorizationType.USER_POOL, userPoolConfig: { userPool } } },
    xrayEnabled: edited ? true : undefined,
  });
  const source = graph.addDynamoDbDataSource('Table', table);
  const code = (request) => ({
    runtime: appsync.FunctionRuntime.JS_1_0_0,
    code: appsync.Code.fromInline(`export const request = (ctx) => (${request}); export const response = (ctx) => ctx.result;`),
  });
  const get = source.createFunction('Get', { name: 'get', ...code(`{ operation: 'GetItem', consistentRead: ${edited} }`) });
  graph.createResolver('Note', { typeName: 'Query', fieldName: 'note', pipelineConfig: [get], ...code('{}') });
  if (edited) source.createResolver('List', { typeName: 'Query', fieldName: 'notes', ...code(`{ operation: 'Scan' }`) });
}

const apps = { api, site, containers, messaging, network, graphql };
const context = { ...require('aws-cdk-lib/recommended-feature-flags.json'), 'aws:cdk:enable-path-metadata': true };
const [dir, ...variants] = process.argv.slice(2);
for (const variant of variants) {
  const [name, release, mistake] = variant.split(/[.+]/);
  const app = new cdk.App({ outdir: path.join(dir, variant), context });
  const stack = new cdk.Stack(app, 'App');
  apps[name](stack, release === 'second');
  if (release === 'second') cdk.Tags.of(app).add('team', 'shop');
  cdk.RemovalPolicies.of(app).destroy();
  if (mistake) {
    const others = stack.node.children;
    new ssm.StringParameter(stack, 'Mistake', { stringValue: 'REJECTED-BY-AWS' }).node.addDependency(...others);
  }
  app.synth();
}
