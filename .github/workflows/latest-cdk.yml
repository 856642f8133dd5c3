name: Latest CDK

on:
  schedule:
    - cron: "41 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  acceptance:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version-file: go.mod
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
      - uses: actions/setup-python@e797f83bcb11b83ae66e0230d6156d7c80228e7c # v6.0.0
        with:
          python-version: "3.12"
      - name: Install the emulator and the AWS command line
        run: pip install --disable-pip-version-check 'moto[server]==5.2.1' awscli
      - name: Select the latest CDK
        working-directory: internal/e2e/acceptance/app
        run: npm install --package-lock-only --save-exact aws-cdk@latest aws-cdk-lib@latest constructs@latest
      - run: go test -tags full -timeout 0 ./internal/e2e/acceptance
      - name: Synthesize the two-stack app again
        run: |
          npm ci --prefix internal/e2e/acceptance/app
          NODE_PATH="$PWD/internal/e2e/acceptance/app/node_modules" node internal/tools/measure/apps/current.js worker
      - run: go test -tags full -timeout 0 ./internal/tools/measure ./internal/e2e/corpus -run 'WithinBudget/^worker|^TestExampleApps/^worker'
      - run: go test -tags full -timeout 0 ./internal/cli -run '^TestSweepRemovesPreviewAfterKilledFirstDeploy$'
