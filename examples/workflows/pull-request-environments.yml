# Deploys a copy of the app for each pull request, and destroys it when that closes.
# From `cdkd-action init --previews`: https://github.com/org/cdkd-action/blob/main/docs/previews.md
# The role trusts this workflow's name.
name: CDK previews

on:
  pull_request:
    types: [opened, synchronize, reopened, closed]
  schedule:
    - cron: "17 3 * * *" # cleans up after missed or failed closes

# The next push, or the close, waits for a running deploy of the same pull request.
concurrency: ${{ github.workflow }}-${{ github.event.number }}

permissions:
  contents: read

env:
  AWS_REGION: eu-west-1
  CDK_DEFAULT_ACCOUNT: "123456789012"
  PREVIEW: Preview-${{ github.event.number }} # the name of the Stage

jobs:
  # The app and its dependencies run here, without id-token, so this job cannot assume the role.
  synth:
    # Forks and Dependabot get no preview.
    if: >-
      github.event.action != 'closed' && github.actor != 'dependabot[bot]' &&
      github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    timeout-minutes: 30
    # EDIT: the app's variables, with values for previews. A secret here reaches every branch and the uploaded assembly.
    # env:
    #   MAIL_FROM: ${{ vars.PREVIEW_MAIL_FROM }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24 # EDIT: the version that you use
          package-manager-cache: false
        id: node
      # Restoring node_modules is faster than npm ci. It is saved before any script has run.
      - uses: actions/cache/restore@v5
        with:
          path: "node_modules"
          key: cdkd-modules-${{ runner.os }}-${{ runner.arch }}-${{ steps.node.outputs.node-version }}-${{ hashFiles('package-lock.json', 'package.json', '.npmrc') }}
        id: modules
      - name: Install dependencies
        if: steps.modules.outputs.cache-hit != 'true'
        run: |
          npm ci --ignore-scripts
      - uses: actions/cache/save@v5
        if: steps.modules.outputs.cache-hit != 'true'
        with:
          path: "node_modules"
          key: ${{ steps.modules.outputs.cache-primary-key }}
      - name: Run install scripts
        run: |
          set -o pipefail
          # As in npm ci, the packages' scripts run first. It also takes over if one of them fails.
          if ! jq -r '.packages | del(.[""]) | map_values(select(.hasInstallScript)) | "./" + keys[]' package-lock.json | xargs -r npm rebuild; then
            npm ci
          elif grep -Eq '"((pre|post)?(install|prepare)|prepublish|workspaces)" *:|"file:' package.json; then
            npm install --no-save --no-audit # runs the project's own scripts
          fi
      # EDIT: steps that build what the app deploys, such as a site or a binary.
      # EDIT: the app's context. Append --context KEY=VALUE to cdk synth.
      # Commit cdk.context.json if the app uses lookups. tar keeps file modes and links.
      - name: Synthesize
        run: |
          npx --yes cdk synth "$PREVIEW/**" --exclusively --context "preview=$PREVIEW" --context @aws-cdk/aws-apigateway:disableCloudWatchRole=true --quiet --output cdk.out
          tar -cf "$RUNNER_TEMP/assembly.tar" -C cdk.out .
      - uses: actions/upload-artifact@v6
        with:
          name: assembly
          path: ${{ runner.temp }}/assembly.tar
          overwrite: true
          retention-days: 3

  # Without a checkout, the approval setting and the mapping file of other Stages do not apply.
  preview:
    needs: synth
    permissions:
      contents: read # to refuse a rerun of an older commit
      id-token: write # to assume the role
      pull-requests: write # to comment
      deployments: write # to link to the preview
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: assembly
          path: ${{ runner.temp }}
      - run: mkdir -p cdk.out && tar -xpf "$RUNNER_TEMP/assembly.tar" -C cdk.out
      - uses: org/cdkd-action@v1 # without container images, org/cdkd-action/slim@v1 starts sooner
        with:
          behavior-version: 4
          command: deploy
          app: cdk.out
          stacks: ${{ env.PREVIEW }}/**
          exclusively: true # never the stacks that the preview depends on
          allowed-stacks: ${{ env.PREVIEW }}-* # nor a stack with a fixed stackName
          force-stateful-recreation: true # the data is disposable
          skip-final-snapshot: true
          exports-in-use: warn # one push may change an export and its imports
          # EDIT: template parameters, if the app has any.
          # parameters: Name=value
          lock-wait: 30m
          image-cache: true
          environment: preview-${{ github.event.number }}
          environment-url: "*.Url" # the output Url of any stack
          role-arn: arn:aws:iam::123456789012:role/cdkd-acme-shop-preview
          state-bucket: cdkd-state-123456789012

  sweep:
    if: >-
      github.event_name == 'schedule' ||
      github.event.action == 'closed' && github.event.pull_request.head.repo.full_name == github.repository
    permissions:
      id-token: write # to assume the role
      pull-requests: write # to find closed pull requests and update their comments
      deployments: write # to mark their environments inactive
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: org/cdkd-action/slim@v1
        with:
          behavior-version: 4
          command: sweep
          stacks: Preview-{pr}-*
          pr-number: ${{ github.event.number }} # empty on schedule, which sweeps all closed ones
          remove-protection: true
          skip-final-snapshot: true
          yes: true
          environment: preview-{pr}
          role-arn: arn:aws:iam::123456789012:role/cdkd-acme-shop-preview
          state-bucket: cdkd-state-123456789012

  # A pull request's first push finds only the default branch's cache. No package code runs here.
  # Give it the synth job's Node.js version, and any token for a private registry.
  cache:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24 # EDIT: the version that you use
          package-manager-cache: false
        id: node
      - uses: actions/cache/restore@v5
        with:
          path: "node_modules"
          key: cdkd-modules-${{ runner.os }}-${{ runner.arch }}-${{ steps.node.outputs.node-version }}-${{ hashFiles('package-lock.json', 'package.json', '.npmrc') }}
          lookup-only: true
        id: modules
      - name: Install dependencies
        if: steps.modules.outputs.cache-hit != 'true'
        run: |
          npm ci --ignore-scripts
      - uses: actions/cache/save@v5
        if: steps.modules.outputs.cache-hit != 'true'
        with:
          path: "node_modules"
          key: ${{ steps.modules.outputs.cache-primary-key }}
