// Site looks up a parameter that Base creates, and Prod looks up a VPC that does not exist.
const cdk = require('aws-cdk-lib');
const { aws_ec2: ec2, aws_sns: sns, aws_ssm: ssm } = cdk;

const env = { account: process.env.CDK_DEFAULT_ACCOUNT, region: process.env.CDK_DEFAULT_REGION };
const app = new cdk.App();

const base = new cdk.Stack(app, 'Base', { env });
new ssm.StringParameter(base, 'Host', { parameterName: '/site/host', stringValue: 'example' });

const site = new cdk.Stack(app, 'Site', { env });
const nested = new cdk.NestedStack(site, 'Nested');
const host = ssm.StringParameter.valueFromLookup(nested, '/site/host');
new sns.Topic(nested, 'Topic');

new sns.Topic(new cdk.Stack(app, 'Copy', { env }), 'Topic', { displayName: host });

new sns.Topic(new cdk.Stack(new cdk.Stage(app, 'Dev', { env }), 'Api'), 'Topic');
const prod = new cdk.Stage(app, 'Prod', { env: { ...env, account: '999999999999' } });
ec2.Vpc.fromLookup(new cdk.Stack(prod, 'Api'), 'Vpc', { vpcName: 'absent' });
