// A REST API with Lambda and mock integrations.
'use strict';
const cdk = require('aws-cdk-lib');
const { answering } = require('../shared');

const { aws_apigateway: apigateway, aws_lambda: lambda } = cdk;

exports.service = 'apigateway';
exports.edits = { code: 'change', route: 'add', authorization: 'change', variable: 'change', removeMethod: 'remove', renameApi: 'rename', renamePath: 'rename' };
exports.build = (app, on, copy) => {
  const stack = new cdk.Stack(app, `Catalog-${copy}`);
  const backend = new apigateway.LambdaIntegration(new lambda.Function(stack, 'Backend', answering(on.code ? 'second' : 'first')));
  const api = new apigateway.RestApi(stack, on.renameApi ? 'Public' : 'Api', { deployOptions: { variables: on.variable ? { theme: 'dark' } : undefined } });
  const books = api.root.addResource(on.renamePath ? 'titles' : 'books');
  books.addMethod('GET', backend, { authorizationType: on.authorization ? apigateway.AuthorizationType.IAM : undefined });
  if (!on.removeMethod) books.addMethod('DELETE', new apigateway.MockIntegration());
  if (on.route) api.root.addResource('authors').addMethod('GET', backend);
};
