// The stack Site uses a queue or a certificate of the stack Shared, which is in another region.
//
//   node regions-app.js DIR SUBJECT-RELEASE-STRENGTH...     such as queue-first-default
//
// The second release replaces the subject: it names the queue, or adds a domain to the certificate.
'use strict';
const path = require('node:path');
const cdk = require('aws-cdk-lib');

const { aws_certificatemanager: acm, aws_cloudfront: cloudfront, aws_cloudfront_origins: origins, aws_sqs: sqs, aws_ssm: ssm } = cdk;
const [out, ...variants] = process.argv.slice(2);

for (const variant of variants) {
  const [subject, release, strength] = variant.split('-');
  const context = strength === 'default' ? {} : { '@aws-cdk/core:defaultCrossStackReferences': strength };
  const app = new cdk.App({ outdir: path.join(out, variant), context: { 'aws:cdk:enable-path-metadata': true, ...context } });
  const stack = (id, region) => new cdk.Stack(app, id, { env: { account: '123456789012', region }, crossRegionReferences: true });
  const shared = stack('Shared', 'us-east-1'), site = stack('Site', 'eu-west-1');
  if (subject === 'queue') {
    const jobs = new sqs.Queue(shared, 'Jobs', { queueName: release === 'first' ? undefined : 'jobs' });
    new ssm.StringParameter(site, 'Link', { parameterName: 'link', stringValue: jobs.queueUrl });
  } else {
    const others = release === 'first' ? [] : ['www.example.com'];
    new cloudfront.Distribution(site, 'Pages', {
      certificate: new acm.Certificate(shared, 'Domains', { domainName: 'example.com', subjectAlternativeNames: others.length ? others : undefined }),
      domainNames: ['example.com', ...others],
      defaultBehavior: { origin: new origins.HttpOrigin('origin.example.com') },
    });
  }
  app.synth();
}
