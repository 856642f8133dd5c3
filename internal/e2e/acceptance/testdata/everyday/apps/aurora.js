// An Aurora cluster with a generated password.
'use strict';
const cdk = require('aws-cdk-lib');
const { network, uses } = require('../shared');

const { aws_ec2: ec2, aws_rds: rds } = cdk;

exports.service = 'rds';
exports.edits = { reader: 'add', backups: 'change', size: 'change', ingress: 'add', renameCluster: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Ledger-${copy}`);
  const instance = (id) => rds.ClusterInstance.provisioned(id, { instanceType: new ec2.InstanceType(on.size ? 'r6g.xlarge' : 'r6g.large') });
  const cluster = new rds.DatabaseCluster(stack, on.renameCluster ? 'Accounts' : 'Database', {
    engine: rds.DatabaseClusterEngine.auroraPostgres({ version: rds.AuroraPostgresEngineVersion.of('16.8', '16') }),
    vpc: network(stack, ec2.SubnetType.PRIVATE_ISOLATED),
    vpcSubnets: { subnetType: ec2.SubnetType.PRIVATE_ISOLATED },
    writer: instance('Writer'),
    readers: on.reader ? [instance('Reader')] : [],
    backup: { retention: cdk.Duration.days(on.backups ? 14 : 7) },
  });
  if (on.ingress) cluster.connections.allowDefaultPortFrom(ec2.Peer.ipv4('10.8.0.0/16'));
  uses(stack, 'cluster', 'accounts', cluster.clusterIdentifier);
};
