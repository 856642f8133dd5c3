# Deploys the app when a change is merged.
name: Deploy

on:
  push:
    branches: [main]

# A second merge waits for the first; a deploy is not cancelled for it.
concurrency: deploy-production

permissions:
  contents: read
  id-token: write # to assume the role below

jobs:
  deploy:
    runs-on: ubuntu-latest
    environment: production
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          cache: npm
      - run: npm ci
      - run: npx cdk synth --quiet --output cdk.out

      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: arn:aws:iam::123456789012:role/deploy
          aws-region: eu-west-1

      # No `if: always()` here: GitHub does not signal such a step when the job
      # is cancelled, so it could not put its work in order.
      - id: deploy
        uses: org/cdkd-action@v1
        with:
          command: deploy
          app: cdk.out
          all: true
          state-bucket: my-cdk-state
          exports-in-use: refuse # keep what other stacks import, as CloudFormation does

      - name: Use what was deployed
        env:
          OUTPUTS: ${{ steps.deploy.outputs.outputs }}
        run: jq . <<<"$OUTPUTS"
