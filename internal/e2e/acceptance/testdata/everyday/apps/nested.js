// A function in a nested stack, with a secret and a bucket.
'use strict';
const cdk = require('aws-cdk-lib');
const { answering, uses } = require('../shared');

const { aws_lambda: lambda, aws_s3: s3, aws_secretsmanager: secrets } = cdk;

exports.service = 'iam';
exports.edits = { code: 'change', lifecycle: 'change', revoke: 'remove', moveBucket: 'rename', renameSecret: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Photos-${copy}`);
  const nested = new cdk.NestedStack(stack, 'Thumbnails');
  const secret = new secrets.Secret(stack, on.renameSecret ? 'SigningKey' : 'Token');
  const bucket = new s3.Bucket(on.moveBucket ? nested : stack, 'Originals');
  if (on.lifecycle) bucket.addLifecycleRule({ id: 'uploads', abortIncompleteMultipartUploadAfter: cdk.Duration.days(3) });
  const fn = new lambda.Function(nested, 'Resize', { ...answering(on.code ? 'second' : 'first'), environment: { BUCKET: bucket.bucketName } });
  fn.addAlias('live');
  bucket.grantRead(fn);
  if (!on.revoke) secret.grantRead(fn);
  uses(stack, 'bucket', 'originals', bucket.bucketName);
  uses(stack, 'secret', 'signing', secret.secretArn);
};
