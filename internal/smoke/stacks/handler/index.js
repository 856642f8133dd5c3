// A custom resource that returns its Step property as an attribute.
exports.handler = async ({ ResponseURL, StackId, RequestId, LogicalResourceId, ResourceProperties }) => {
  const response = { Status: 'SUCCESS', PhysicalResourceId: 'echo', StackId, RequestId, LogicalResourceId, Data: { Step: ResourceProperties.Step } };
  // A string would add a content type, which the URL's signature does not cover.
  const { ok, status } = await fetch(ResponseURL, { method: 'PUT', body: Buffer.from(JSON.stringify(response)) });
  if (!ok) throw new Error(`S3 refused the response with status ${status}`);
};
