# Detects drift every weekday and opens an issue for each drifted stack.
name: CDK drift[[Title]]

on:
  schedule:
    - cron: "17 5 * * 1-5"
  workflow_dispatch:

concurrency: ${{ github.workflow }}

permissions:
  contents: read

env:
  AWS_REGION: [[Region]]
  CDK_DEFAULT_ACCOUNT: "[[Account]]"

jobs:
  # The app and its dependencies run here, without id-token, so this job cannot assume a role.
  synth:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
[[Synth]]
          retention-days: 1
[[EachStage]]

  drift-[[Stage]]:
    needs: synth
    permissions:
      contents: read
      id-token: write # to assume the role
      issues: write # to open and close drift issues
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
[[Restore]]
[[Action]]
          command: drift
          app: cdk.out
          stacks: "[[Stacks]]"
          drift-issues: true
          role-arn: |
            [[PlanRoles]]
[[End]]
