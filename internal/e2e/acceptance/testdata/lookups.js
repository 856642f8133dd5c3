// Puts the result of each kind of lookup into the template, and has an asset of each kind.
const cdk = require('aws-cdk-lib');

const { aws_ec2: ec2, aws_elasticloadbalancingv2: elb } = cdk;
const stack = new cdk.Stack(new cdk.App(), 'Lookups', {
  env: { account: process.env.CDK_DEFAULT_ACCOUNT, region: process.env.CDK_DEFAULT_REGION },
  synthesizer: new cdk.CliCredentialsStackSynthesizer(),
  analyticsReporting: false,
});
const vpc = ec2.Vpc.fromLookup(stack, 'Vpc', { vpcName: 'main' });
const subnets = (all) => all.map((s) => [s.ipv4CidrBlock, s.subnetId, s.availabilityZone, s.routeTable.routeTableId]);
const zone = (id, privateZone) => cdk.aws_route53.HostedZone.fromLookup(stack, id, { domainName: 'example.com', privateZone }).hostedZoneId;
const loadBalancerTags = { Name: 'main' };
const balancer = elb.ApplicationLoadBalancer.fromLookup(stack, 'Balancer', { loadBalancerTags });
const group = ec2.SecurityGroup.fromLookupByName(stack, 'Group', 'web', vpc);

new cdk.CfnWaitConditionHandle(stack, 'Handle');
stack.addMetadata('Results', {
  zones: stack.availabilityZones,
  vpc: [vpc.vpcId, vpc.vpcCidrBlock, vpc.availabilityZones],
  public: subnets(vpc.publicSubnets),
  private: subnets(vpc.privateSubnets),
  isolated: subnets(vpc.isolatedSubnets),
  hostedZones: [zone('Public'), zone('Private', true)],
  group: [group.securityGroupId, group.allowAllOutbound],
  balancer: [balancer.loadBalancerDnsName, balancer.loadBalancerCanonicalHostedZoneId, balancer.ipAddressType],
  listener: elb.ApplicationListener.fromLookup(stack, 'Listener', { loadBalancerTags, listenerPort: 80 }).listenerArn,
  key: cdk.aws_kms.Key.fromLookup(stack, 'Key', { aliasName: 'alias/main' }).keyId,
  parameters: ['/present', '/absent'].map((name) => cdk.aws_ssm.StringParameter.valueFromLookup(stack, name, 'default')),
  asset: new cdk.aws_s3_assets.Asset(stack, 'Asset', { path: 'site' }).s3ObjectKey,
  files: ['logo.svg', 'api.yaml', 'app.js', 'run'].map((name) => new cdk.aws_s3_assets.Asset(stack, name, { path: `site/${name}` }).s3ObjectKey),
  built: stack.synthesizer.addFileAsset({ sourceHash: 'built', executable: ['echo', `${__dirname}/site/run`] }).objectKey,
});
