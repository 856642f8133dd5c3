// An instance that is replaced when its user data changes.
'use strict';
const cdk = require('aws-cdk-lib');
const { network, uses } = require('../shared');

const { aws_ec2: ec2, aws_iam: iam } = cdk;

exports.service = 'ec2';
exports.edits = { userData: 'replace', size: 'change', port: 'change', grant: 'change', renameInstance: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Build-${copy}`);
  const instance = new ec2.Instance(stack, on.renameInstance ? 'Agent' : 'Runner', {
    vpc: network(stack, ec2.SubnetType.PUBLIC),
    instanceType: new ec2.InstanceType(on.size ? 't3.large' : 't3.small'),
    machineImage: ec2.MachineImage.genericLinux({ 'us-east-1': 'ami-12c6146b' }),
    userDataCausesReplacement: true,
  });
  instance.addUserData(on.userData ? 'dnf install -y git make' : 'dnf install -y git');
  instance.connections.allowFrom(ec2.Peer.ipv4('10.8.0.0/16'), ec2.Port.tcp(on.port ? 8443 : 443));
  if (on.grant) instance.role.addManagedPolicy(iam.ManagedPolicy.fromAwsManagedPolicyName('AmazonSSMManagedInstanceCore'));
  uses(stack, 'instance', 'runner', instance.instanceId);
};
