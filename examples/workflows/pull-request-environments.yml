# Deploys a copy of the app for each pull request, and destroys it when that closes.
# From `cdkd-action init --previews`: https://github.com/org/cdkd-action/blob/main/docs/start/previews.md
name: CDK previews # the role trusts this name

on:
  pull_request:
    types: [opened, synchronize, reopened, closed]
  schedule:
    - cron: "17 3 * * *" # cleans up after missed or failed closes

concurrency: ${{ github.workflow }}-${{ github.event.number }} # a push or close waits for a running deploy

permissions:
  contents: read

env:
  AWS_REGION: eu-west-1
  CDK_DEFAULT_ACCOUNT: "123456789012"
  PREVIEW: Preview-${{ github.event.number }} # the name of the Stage

jobs:
  synth: # the app runs here, without id-token; forks and Dependabot get no preview
    if: github.event_name == 'schedule' ||
      (github.event.action != 'closed' && github.actor != 'dependabot[bot]' &&
      github.event.pull_request.head.repo.full_name == github.repository)
    runs-on: ubuntu-latest
    timeout-minutes: 30
    # env: { NAME: "${{ vars.NAME }}" } # EDIT: the app's variables. A GitHub secret here reaches every branch, so give the app a reference.
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-node@v5
        with:
          node-version: 24 # EDIT: the version that you use
          package-manager-cache: false
      - uses: org/cdkd-action/synth@v1
        with:
          preview: ${{ env.PREVIEW }}
          # build: COMMAND # EDIT: builds what the app deploys, and writes files that git ignores. It runs in the repository root.
          # context: KEY=VALUE # EDIT: one on each line. Commit cdk.context.json if the app uses lookups.

  preview: # without a checkout, the approval setting and the mapping file of other Stages do not apply
    needs: synth
    if: github.event_name == 'pull_request' # on schedule, synth only fills the package cache
    permissions:
      contents: read # to refuse a rerun of an older commit
      id-token: write # to assume the role
      pull-requests: write # to comment
      deployments: write # to link to the preview
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: org/cdkd-action/assembly@v1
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
          environment: preview-${{ github.event.number }}
          environment-url: "*.Url" # EDIT: the output that links to the preview; this is Url in any stack
          role-arn: arn:aws:iam::123456789012:role/cdkd-acme-shop-preview
          state-bucket: cdkd-state-123456789012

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
          stacks: Preview-{pr}-*
          pr-number: ${{ github.event.number }} # empty on schedule, which sweeps all closed ones
          remove-protection: true
          skip-final-snapshot: true
          yes: true
          environment: preview-{pr}
          role-arn: arn:aws:iam::123456789012:role/cdkd-acme-shop-preview
          state-bucket: cdkd-state-123456789012
