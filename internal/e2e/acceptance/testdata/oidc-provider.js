// An OIDC provider that a role trusts: the CDK's custom resource, or the native resource if NATIVE is set.
'use strict';
const cdk = require('aws-cdk-lib');

const { aws_iam: iam } = cdk;
const stack = new cdk.Stack(new cdk.App(), 'Access');
// Without a thumbprint, the handler would connect to the issuer.
const props = { url: 'https://id.example.com', clientIds: ['sts.amazonaws.com'], thumbprints: ['a'.repeat(40)] };
const provider = process.env.NATIVE ? new iam.OidcProviderNative(stack, 'Native', props) : new iam.OpenIdConnectProvider(stack, 'Handled', props);
new iam.Role(stack, 'Deployer', { assumedBy: new iam.WebIdentityPrincipal(provider.openIdConnectProviderArn) });
