name: Full tests

on:
  schedule:
    - cron: "23 2 * * 0"
  workflow_dispatch:
  workflow_call:
    inputs:
      skip:
        description: A part to leave out
        type: string

permissions:
  contents: read

jobs:
  full:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: [tests, sweeps, outages, overlaps, simulation, race, corpus, containers, fuzz, benchmarks, exploration]
        exclude:
          - part: ${{ inputs.skip || 'none' }}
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
      - if: matrix.part == 'tests'
        run: sudo apt-get update && sudo apt-get install --yes docker-registry
      - run: bash .ci/full ${{ matrix.part }}
