# Posts the plan as a pull request comment.
name: CDK diff[[Title]]

on:
  pull_request:
    branches: ["[[Branch]]"]
  merge_group: # a merge queue waits for the same checks

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

permissions:
  contents: read

env:
  AWS_REGION: [[Region]]

jobs:
  synth:
    uses: ./[[SynthFile]]
    secrets: inherit
    with:
      retention-days: 3
[[EachStage]]

  diff-[[Stage]]:
    needs: synth
    if: [[NotFork]] # forks get no role
    permissions:
      contents: read
      id-token: write # to assume the role
      pull-requests: write # to post the plan
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
[[Restore]]
[[Action]]
          [[DiffCommand]]
          app: cdk.out
          stacks: "[[Stacks]]"
          # fail-on: [[FailOn]] # EDIT: without it, some risky plans pass this check
          role-arn: [[PlanRoles]]
[[End]]
