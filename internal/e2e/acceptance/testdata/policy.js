const cdk = require('aws-cdk-lib');

const app = new cdk.App();
const stage = new cdk.Stage(app, 'Dev');
new cdk.aws_sqs.CfnQueue(new cdk.Stack(stage, 'Bad'), 'Queue', { delaySeconds: 5000 });
new cdk.aws_sqs.CfnQueue(new cdk.Stack(stage, 'Good'), 'Queue');
