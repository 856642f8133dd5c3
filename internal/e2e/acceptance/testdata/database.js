// A database with the CDK's default credentials, a function in its VPC, and a stack that reads the
// database's address by the parameter's name, without addDependency.
const { App, CfnOutput, RemovalPolicy, Stack } = require('aws-cdk-lib');
const ec2 = require('aws-cdk-lib/aws-ec2');
const lambda = require('aws-cdk-lib/aws-lambda');
const rds = require('aws-cdk-lib/aws-rds');
const { Secret } = require('aws-cdk-lib/aws-secretsmanager');
const { StringParameter } = require('aws-cdk-lib/aws-ssm');

const app = new App();
const handler = {
  runtime: lambda.Runtime.NODEJS_22_X,
  handler: 'index.handler',
  code: lambda.Code.fromInline('exports.handler = async () => ({})'),
};

const api = new Stack(app, 'Api');
const host = StringParameter.valueForStringParameter(api, '/shop/host');
const token = Secret.fromSecretNameV2(api, 'Token', 'shop/token').secretValue.unsafeUnwrap();
new lambda.Function(api, 'Handler', { ...handler, environment: { HOST: host, TOKEN: token } });
new CfnOutput(api, 'Host', { value: host });

const data = new Stack(app, 'Data');
const vpcSubnets = { subnetType: ec2.SubnetType.PRIVATE_ISOLATED };
const vpc = new ec2.Vpc(data, 'Vpc', { restrictDefaultSecurityGroup: false, subnetConfiguration: [{ name: 'Private', ...vpcSubnets }] });
const database = new rds.DatabaseInstance(data, 'Postgres', {
  engine: rds.DatabaseInstanceEngine.POSTGRES, vpc, vpcSubnets, removalPolicy: RemovalPolicy.DESTROY,
});
const address = database.dbInstanceEndpointAddress;
new lambda.Function(data, 'Worker', { ...handler, vpc, vpcSubnets, environment: { HOST: address } });
new Secret(data, 'Token', { secretName: 'shop/token' });
new StringParameter(data, 'HostParameter', { parameterName: '/shop/host', stringValue: address });
new CfnOutput(data, 'Host', { value: address });
new CfnOutput(data, 'Url', { value: 'postgresql://db.example.com/shop' });
