// A static site behind CloudFront.
'use strict';
const cdk = require('aws-cdk-lib');
const { directory, uses } = require('../shared');

const { aws_cloudfront: cloudfront, aws_cloudfront_origins: origins, aws_s3: s3, aws_s3_deployment: deployment } = cdk;

exports.service = 'cloudfront';
exports.runCode = true;
exports.edits = { content: 'change', rootObject: 'change', renameBucket: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Site-${copy}`);
  const bucket = new s3.Bucket(stack, on.renameBucket ? 'Content' : 'Bucket', { enforceSSL: true });
  new cloudfront.Distribution(stack, 'Cdn', {
    defaultBehavior: { origin: origins.S3BucketOrigin.withOriginAccessControl(bucket, { originPath: '/www' }) },
    defaultRootObject: on.rootObject ? 'home.html' : 'index.html',
  });
  new deployment.BucketDeployment(stack, 'Publish', {
    sources: [deployment.Source.asset(directory(on.content ? { 'index.html': 'Now open', 'menu.html': 'Soup' } : { 'index.html': 'Coming soon' }))],
    destinationBucket: bucket,
    destinationKeyPrefix: 'www',
  });
  uses(stack, 'bucket', 'site', bucket.bucketName);
};
