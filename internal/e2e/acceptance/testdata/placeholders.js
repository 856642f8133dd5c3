// Makes every kind of lookup in one stack, without results, and passes each value to a Stage of its own.
const cdk = require('aws-cdk-lib');
const { aws_ec2: ec2, aws_ecr: ecr, aws_elasticloadbalancingv2: elb, aws_iam: iam, aws_kms: kms, aws_rds: rds, aws_route53: route53, aws_ssm: ssm } = cdk;

const env = { account: '111122223333', region: 'eu-west-1' };
const app = new cdk.App({ outdir: 'placeholders.out' });
const config = new cdk.Stack(app, 'Config', { env });

const vpc = ec2.Vpc.fromLookup(config, 'Vpc', { vpcName: 'main' });
const group = ec2.SecurityGroup.fromLookupByName(config, 'Group', 'web', vpc);
const zone = route53.HostedZone.fromLookup(config, 'Zone', { domainName: 'example.com' });
const balancer = elb.ApplicationLoadBalancer.fromLookup(config, 'Balancer', { loadBalancerTags: { app: 'web' } });
const database = rds.DatabaseInstanceBase.fromLookup(config, 'Database', { instanceIdentifier: 'main' });

const values = {
  Refused: [
    config.availabilityZones[1],
    ssm.StringParameter.valueFromLookup(config, '/db/host'),
    vpc.vpcId,
    vpc.vpcCidrBlock,
    ...[...vpc.publicSubnets, ...vpc.privateSubnets].flatMap((s) => [s.subnetId, s.routeTable.routeTableId]),
    group.securityGroupId,
    ec2.MachineImage.lookup({ name: 'web' }).getImage(config).imageId,
    ec2.PrefixList.fromLookup(config, 'Prefixes', { prefixListName: 'office' }).prefixListId,
    zone.hostedZoneId,
    kms.Key.fromLookup(config, 'Key', { aliasName: 'alias/main' }).keyId,
    balancer.loadBalancerArn,
    balancer.loadBalancerDnsName,
    balancer.loadBalancerCanonicalHostedZoneId,
    elb.ApplicationListener.fromLookup(config, 'Listener', { loadBalancerTags: { app: 'web' } }).listenerArn,
    database.dbInstanceEndpointAddress,
    database.instanceResourceId,
    rds.DatabaseCluster.fromLookup(config, 'Cluster', { clusterIdentifier: 'main' }).clusterReadEndpoint.hostname,
    iam.Role.fromLookup(config, 'Role', { roleName: 'web' }).roleArn,
    ecr.Repository.fromLookup(config, 'Repository', { repositoryName: 'web' }).repositoryName,
  ],
  Accepted: [
    ssm.StringParameter.valueFromLookup(config, '/size', 't3.micro'),
    zone.zoneName,
    database.dbInstanceEndpointPort,
    String(group.allowAllOutbound),
  ],
};

for (const [verdict, list] of Object.entries(values)) {
  list.forEach((stringValue, i) => {
    const stage = new cdk.Stage(app, verdict + i, { env });
    new ssm.StringParameter(new cdk.Stack(stage, 'Top'), 'Value', { stringValue });
    new ssm.StringParameter(new cdk.NestedStack(new cdk.Stack(stage, 'Parent'), 'Child'), 'Value', { stringValue });
  });
}
app.synth();
