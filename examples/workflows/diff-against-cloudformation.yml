# Posts a plan for stacks that `cdk deploy` manages. It only reads their deployed templates,
# and needs neither a state bucket nor a migration.
name: Diff against CloudFormation

on: pull_request

concurrency:
  group: diff-against-cloudformation-${{ github.ref }}
  cancel-in-progress: true

permissions:
  contents: read

env:
  AWS_REGION: eu-west-1 # cdk synth passes it to the app as CDK_DEFAULT_REGION
  CDK_DEFAULT_ACCOUNT: "123456789012" # without credentials, cdk synth cannot look it up

jobs:
  # The app and its dependencies run without id-token, so this job cannot assume the role.
  synth:
    if: github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - uses: org/cdkd-action/synth@v1

  diff:
    needs: synth
    permissions:
      id-token: write # to assume the role below
      pull-requests: write # to keep the comment up to date
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: org/cdkd-action/assembly@v1
      # To print the role's policy, run:
      # cdkd-action permissions --against cloudformation
      - uses: aws-actions/configure-aws-credentials@v6
        with:
          role-to-assume: arn:aws:iam::123456789012:role/diff
          aws-region: ${{ env.AWS_REGION }}
      - uses: org/cdkd-action/slim@v1
        with:
          command: diff
          against: cloudformation
          app: cdk.out
