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
  CDK_DEFAULT_ACCOUNT: "[[Account]]"

jobs:
  # The app and its dependencies run here, without id-token, so this job cannot assume a role.
  synth:
    # Pull requests from forks cannot assume the role.
    if: github.event_name == 'merge_group' || github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
[[CachedSynth]]
          retention-days: 3
[[EachStage]]

  diff-[[Stage]]:
    needs: synth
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
          role-arn: |
            [[PlanRoles]]
[[End]]
