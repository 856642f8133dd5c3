// An app of four stacks, with edits that CloudFormation rejects.
//
//   node rejected-app.js DIR VARIANT...     writes each variant's assembly to DIR/VARIANT
//
// A variant is "base" or EDIT.N, where N selects an argument of pick: 0 is the rejected edit, 1 is a
// similar edit that is harmless, and the others are the deploys that follow the plan's remedy.
const path = require('path');
const cdk = require('aws-cdk-lib');
const { aws_cognito: cognito, aws_dynamodb: dynamodb, aws_ec2: ec2, aws_ecr: ecr, aws_elasticloadbalancingv2: elb, aws_iam: iam,
  aws_lambda: lambda, aws_logs: logs, aws_rds: rds, aws_route53: route53, aws_sns: sns, aws_sqs: sqs, aws_stepfunctions: sfn } = cdk;

function build(variant, outdir) {
  const [edit, n] = variant.split('.');
  let picked = edit === 'base';
  const pick = (name, base, ...forms) => {
    if (name !== edit) return base;
    picked = n < forms.length;
    return forms[n];
  };
  // Each form of options has only what differs from the base.
  const options = (name, base, ...forms) => ({ ...base, ...pick(name, {}, ...forms) });

  const env = { account: '123456789012', region: 'us-east-1' };
  const flags = require(path.join(path.dirname(require.resolve('aws-cdk-lib')), 'recommended-feature-flags.json'));
  const app = new cdk.App({ outdir, context: { ...flags, '@aws-cdk/core:defaultCrossStackReferences': 'strong', 'aws:cdk:enable-path-metadata': true,
    [`availability-zones:account=${env.account}:region=${env.region}`]: ['us-east-1a', 'us-east-1b', 'us-east-1c'] } });
  const stack = id => new cdk.Stack(app, id, { env });
  const text = name => ({ name, type: dynamodb.AttributeType.STRING });
  const zip = { runtime: lambda.Runtime.NODEJS_22_X, handler: 'index.handler', code: lambda.Code.fromInline('exports.handler = async () => {}') };

  const batch = stack('Batch');
  const subnet = (name, cidrMask) => ({ name, cidrMask, subnetType: ec2.SubnetType.PRIVATE_ISOLATED });
  const subnets = [subnet('Jobs', 24), subnet('Cache', 24)];
  new ec2.Vpc(batch, 'Vpc', options('more-zones', { maxAzs: 2, subnetConfiguration: subnets, restrictDefaultSecurityGroup: false },
    { maxAzs: 3 }, { subnetConfiguration: [...subnets, subnet('Search', 24)] },
    { maxAzs: 3, subnetConfiguration: [{ ...subnet('Former', 20), reserved: true }, ...subnets] }));

  const data = stack('Data');
  const catalog = new dynamodb.Table(data, 'Catalog', options('exported-value', { partitionKey: text('id') },
    { partitionKey: text('sku') }, { timeToLiveAttribute: 'expires' }, {}, { partitionKey: text('sku') }));
  const reads = pick('removed-export', 'yes', 'no', 'twice', 'export only', 'no');
  const readsOld = pick('exported-value', reads, 'yes', 'yes', 'export only', 'no');
  if (readsOld === 'export only') data.exportValue(catalog.tableName);

  const ordersID = pick('table-id', 'Orders', 'Sales', 'Orders', 'Sales');
  new dynamodb.Table(data, ordersID, { ...options('table-key', { tableName: 'orders', partitionKey: text('id') },
    { partitionKey: text('pk') }, { deletionProtection: true }, { partitionKey: text('pk'), tableName: 'orders-2' }),
    ...pick('table-id', {}, {}, { stream: dynamodb.StreamViewType.NEW_IMAGE }, { tableName: 'sales' }) });

  const index = (name, more) => ({ indexName: `by-${name}`, partitionKey: text(name), ...more });
  const twoIndexes = name => pick(name, [], ['day', 'shop'], ['day'], ['day'], ['day', 'shop']).map(name => index(name));
  const keysOnly = { projectionType: dynamodb.ProjectionType.KEYS_ONLY };
  const [owner, ownerKeys] = [index('owner'), index('owner', { ...keysOnly, indexName: 'owner-keys' })];
  const carts = new dynamodb.Table(data, 'Carts', { partitionKey: text('id') });
  const ownerIndexes = pick('projection', [owner], [index('owner', keysOnly)], [index('owner', { readCapacity: 10 })], [owner, ownerKeys], [ownerKeys]);
  for (const i of [...ownerIndexes, ...twoIndexes('two-indexes')]) carts.addGlobalSecondaryIndex(i);
  new dynamodb.TableV2(data, 'Visits', { partitionKey: text('id'), globalSecondaryIndexes: twoIndexes('two-indexes-v2') });

  const vpc = new ec2.Vpc(data, 'Vpc', { maxAzs: 2, subnetConfiguration: [subnet('Private', 24)], restrictDefaultSecurityGroup: false });
  new rds.DatabaseInstance(data, 'Database', options('database', {
    instanceIdentifier: 'shop', vpc, vpcSubnets: { subnetGroupName: 'Private' }, engine: rds.DatabaseInstanceEngine.POSTGRES,
  }, { storageEncrypted: true }, { allocatedStorage: 200 }, { storageEncrypted: true, instanceIdentifier: 'shop-2' }));

  const customAttributes = (plan, more) => ({ customAttributes: { plan: new cognito.StringAttribute(plan), ...more } });
  const tier = { tier: new cognito.StringAttribute({ mutable: true }) };
  const pool = { signInAliases: { email: true }, signInCaseSensitive: true, ...customAttributes({ mutable: false }) };
  const [byPhone, anyCase] = [{ signInAliases: { email: true, phone: true } }, { signInCaseSensitive: false }];
  new cognito.UserPool(data, 'Users', { ...pool,
    ...pick('sign-in', {}, byPhone, { selfSignUpEnabled: true }, {}),
    ...pick('case', {}, anyCase, { passwordPolicy: { minLength: 12 } }, {}),
    ...pick('mutable', {}, customAttributes({ mutable: true }), customAttributes({ mutable: false }, { age: new cognito.NumberAttribute() }), customAttributes({ mutable: false }, tier)) });
  const successor = pick('sign-in', null, null, null, byPhone) ?? pick('case', null, null, null, anyCase);
  if (successor) new cognito.UserPool(data, 'Customers', { ...pool, ...successor });

  const api = stack('Api');
  const environment = { ...(['yes', 'twice'].includes(readsOld) && { CATALOG: catalog.tableName }), ...(reads === 'twice' && { PRODUCTS: catalog.tableName }),
    ...pick('environment', {}, { RULES: 'x'.repeat(4200) }, { RULES: 'x'.repeat(3500) }, { RULES_PARAMETER: '/shop/rules' }) };
  new lambda.Function(api, 'Handler', { ...zip, environment });

  const role = new iam.Role(api, 'Worker', options('role-path', { roleName: 'worker', assumedBy: new iam.ServicePrincipal('lambda.amazonaws.com') },
    { path: '/shop/' }, { description: 'Runs the jobs' }, { path: '/shop/', roleName: 'shop-worker' }));
  const image = { runtime: lambda.Runtime.FROM_IMAGE, handler: lambda.Handler.FROM_IMAGE, code: lambda.Code.fromEcrImage(ecr.Repository.fromRepositoryName(api, 'Images', 'resize')) };
  const logGroup = new logs.LogGroup(api, pick('log-group-id', 'Logs', 'JobLogs', 'JobLogs', 'Logs'), { logGroupName: pick('log-group-id', '/shop', '/shop', '/shop/jobs', '/shop') });
  new lambda.Function(api, 'Resize', options('package-type', { ...zip, role, logGroup, functionName: 'resize' }, image, { memorySize: 512 }, { ...image, functionName: 'resize-image' }));
  const [mailID, functionName] = pick('function-id', ['Mail', 'mail'], ['Mailer', 'mail'], ['Mailer', 'mailer'], [], ['Mailer', 'mail']);
  if (mailID) new lambda.Function(api, mailID, { ...zip, role, logGroup, functionName });

  new iam.ManagedPolicy(api, 'Audit', options('policy-description', {
    managedPolicyName: 'audit', description: 'Audit', statements: [new iam.PolicyStatement({ actions: ['s3:ListAllMyBuckets'], resources: ['*'] })],
  }, { description: 'For auditors' }, { roles: [role] }, { description: 'For auditors', managedPolicyName: 'auditors' }));
  const express = { stateMachineType: sfn.StateMachineType.EXPRESS };
  new sfn.StateMachine(api, 'Checkout', options('machine-type', { stateMachineName: 'checkout', definitionBody: sfn.DefinitionBody.fromChainable(new sfn.Pass(api, 'Done')) },
    express, { tracingEnabled: true }, { ...express, stateMachineName: 'express-checkout' }));
  const [Type, eventsID] = pick('type', [sqs.CfnQueue, 'Events'], [sns.CfnTopic, 'Events'], [sqs.CfnQueue, 'Messages'], [sns.CfnTopic, 'Messages']);
  new Type(api, eventsID);

  const web = stack('Web');
  const network = ec2.Vpc.fromVpcAttributes(web, 'Vpc', { vpcId: 'vpc-1', availabilityZones: ['us-east-1a', 'us-east-1b'], privateSubnetIds: ['subnet-1', 'subnet-2'] });
  const securityGroup = new ec2.SecurityGroup(web, 'Firewall', options('group-description', { vpc: network, securityGroupName: 'web', description: 'Web' },
    { description: 'Web servers' }, { allowAllOutbound: false }, { description: 'Web servers', securityGroupName: 'web-servers' }));
  const targets = new elb.ApplicationTargetGroup(web, 'Targets', options('target-port', { vpc: network, targetGroupName: 'web', port: 80, targetType: elb.TargetType.IP },
    { port: 8080 }, { healthCheck: { path: '/health' } }, { port: 8080, targetGroupName: 'web-8080' }));
  const listener = new elb.ApplicationLoadBalancer(web, 'Balancer', { vpc: network, securityGroup }).addListener('Http', { port: 80, defaultTargetGroups: [targets] });
  const [ruleID, priority] = pick('rule-id', ['Admin', 10], ['Staff', 10], ['Admin', 20], ['Staff', 20]);
  listener.addAction(ruleID, { priority, conditions: [elb.ListenerCondition.pathPatterns(['/admin'])], action: elb.ListenerAction.fixedResponse(403) });
  const zone = new route53.PublicHostedZone(web, 'Zone', { zoneName: 'example.com' });
  const [recordID, deleteExisting] = pick('record-id', ['Www'], ['Site'], ['Site', true], [], ['Site']);
  if (recordID) new route53.ARecord(web, recordID, { zone, recordName: 'www', target: route53.RecordTarget.fromIpAddresses('192.0.2.1'), deleteExisting });

  if (!picked) throw new Error(`unknown variant ${variant}`);
  app.synth();
}

const [dir, ...variants] = process.argv.slice(2);
for (const variant of variants) build(variant, path.join(dir, variant));
