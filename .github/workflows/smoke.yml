name: Live smoke test

# Creates and deletes billable resources in a real AWS account. Set the variables
# AWS_ACCOUNT_ID and AWS_ROLE_ARN in the "smoke" environment, and let that role
# trust the OIDC subject repo:OWNER/REPO:environment:smoke.
on:
  workflow_dispatch:
    inputs:
      region:
        description: AWS region
        default: us-east-1
        required: true

permissions:
  contents: read

jobs:
  smoke:
    runs-on: ubuntu-24.04
    environment: smoke
    timeout-minutes: 60
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version-file: go.mod
      - run: go build -o cdkd-action-demo ./cmd/cdkd-action
      - uses: aws-actions/configure-aws-credentials@a03048d87541d1d9fcf2ecf528a4a65ba9bd7838 # v5.0.0
        with:
          role-to-assume: ${{ vars.AWS_ROLE_ARN }}
          aws-region: ${{ inputs.region }}
      - run: ./cdkd-action-demo smoke-test --account "$ACCOUNT" --yes
        env:
          ACCOUNT: ${{ vars.AWS_ACCOUNT_ID }}
