// A Fargate service behind a load balancer.
'use strict';
const cdk = require('aws-cdk-lib');
const { network, uses } = require('../shared');

const { aws_ec2: ec2, aws_ecs: ecs, aws_ecs_patterns: patterns, aws_s3: s3 } = cdk;

exports.service = 'ecs';
exports.deployFlags = ['--wait=none']; // the emulator starts no tasks
exports.edits = { image: 'change', scale: 'change', healthCheck: 'change', bucket: 'add', renameService: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Web-${copy}`);
  const web = new patterns.ApplicationLoadBalancedFargateService(stack, on.renameService ? 'Frontend' : 'Service', {
    vpc: network(stack, ec2.SubnetType.PUBLIC),
    assignPublicIp: true,
    desiredCount: on.scale ? 3 : 1,
    minHealthyPercent: 100,
    circuitBreaker: { rollback: true },
    taskImageOptions: { image: ecs.ContainerImage.fromRegistry(on.image ? 'nginx:1.28' : 'nginx:1.27') },
  });
  web.targetGroup.configureHealthCheck({ path: on.healthCheck ? '/ready' : '/health' });
  if (on.bucket) {
    const bucket = new s3.Bucket(stack, 'Uploads');
    bucket.grantReadWrite(web.taskDefinition.taskRole);
    web.taskDefinition.defaultContainer.addEnvironment('BUCKET', bucket.bucketName);
    uses(stack, 'bucket', 'uploads', bucket.bucketName);
  }
};
