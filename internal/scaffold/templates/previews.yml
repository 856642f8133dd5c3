# Deploys a copy of the app for each pull request, and destroys it when that closes.
# From `cdkd-action init --previews`: [[PreviewsURL]]
name: CDK previews[[Title]] # the role trusts this name

on:
  pull_request:
    types: [opened, synchronize, reopened, closed]
  schedule:
    - cron: "17 3 * * *" # cleans up after missed or failed closes

concurrency: ${{ github.workflow }}-${{ github.event.number }} # a push or close waits for a running deploy

permissions:
  contents: read

env:
  AWS_REGION: [[Region]]
  CDK_DEFAULT_ACCOUNT: "[[Account]]"
  PREVIEW: [[PreviewName]]-${{ github.event.number }} # the name of the Stage
[[If ts-node]]  TS_NODE_TRANSPILE_ONLY: true # EDIT: delete if the app imports a const enum; production still checks types
[[If ts-node]]  TS_NODE_IGNORE_DIAGNOSTICS: "5011,5101,5107" # in that mode, TypeScript 6 rejects older settings in tsconfig.json

jobs:
  synth: # the app runs here, without id-token; forks and Dependabot get no preview
[[If npm]]    if: github.event_name == 'schedule' ||
[[If npm]]      (github.event.action != 'closed' && github.actor != 'dependabot[bot]' &&
[[If npm]]      github.event.pull_request.head.repo.full_name == github.repository)
[[If !npm]]    if: github.event.action != 'closed' && github.actor != 'dependabot[bot]' &&
[[If !npm]]      github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    timeout-minutes: 30
[[Variables]]
    steps:
[[SynthSteps]]

  preview: # without a checkout, the approval setting and the mapping file of other Stages do not apply
    needs: synth
[[If npm]]    if: github.event_name == 'pull_request' # on schedule, synth only fills the package cache
    permissions:
      contents: read # to refuse a rerun of an older commit
      id-token: write # to assume the role
      pull-requests: write # to comment
      deployments: write # to link to the preview
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: org/cdkd-action/assembly@v1
[[If emulated]][[Emulator]]
      - uses: org/cdkd-action@v1 # without container images, org/cdkd-action/slim@v1 starts sooner
        with:
          command: deploy
          app: cdk.out
          stacks: ${{ env.PREVIEW }}/**
          exclusively: true # never the stacks that the preview depends on
          allowed-stacks: ${{ env.PREVIEW }}-* # nor a stack with a fixed stackName
          force-stateful-recreation: true # the data is disposable
          skip-final-snapshot: true
          exports-in-use: warn # one push may change an export and its imports
          # parameters: Name=value # EDIT: template parameters, if the app has any
          stack-concurrency: 20 # the deploy still runs at most 10 operations for each AWS service
          lock-wait: 30m
          image-cache: true
          environment: [[PreviewEnvironment]]-${{ github.event.number }}
          environment-url: "*.Url" # EDIT: the output that links to the preview; this is Url in any stack
          role-arn: [[PreviewRoleArn]]
          state-bucket: cdkd-state-[[Account]]

  sweep:
    if: github.event_name == 'schedule' ||
      (github.event.action == 'closed' && github.event.pull_request.head.repo.full_name == github.repository)
    permissions:
      id-token: write # to assume the role
      pull-requests: write # to find closed pull requests and update their comments
      deployments: write # to mark their environments inactive
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: org/cdkd-action/slim@v1
        with:
          command: sweep
          stacks: [[PreviewName]]-{pr}-*
          pr-number: ${{ github.event.number }} # empty on schedule, which sweeps all closed ones
          remove-protection: true
          skip-final-snapshot: true
          yes: true
          environment: [[PreviewEnvironment]]-{pr}
          role-arn: [[PreviewRoleArn]]
          state-bucket: cdkd-state-[[Account]]
