name: Download a cloud assembly
description: Unpack the assembly from the synth action into cdk.out. Its archive stays in the runner's temporary directory, as assembly.tar.
inputs:
  working-directory:
    description: Directory in which to create cdk.out.
    default: .
  artifact:
    description: Name of the artifact that the synth action uploaded.
    default: assembly
  plan:
    description: >-
      Digest of an approved plan. If a trusted run kept its assembly as the artifact plan-DIGEST-COMMIT,
      that one is used. Needs curl, jq and the permission actions: read.
  commit:
    description: "With plan, the commit that was synthesized. Default: this run's commit."
  planned-by:
    description: With plan, the file names of the trusted workflows, separated by commas.
  branch:
    description: With plan, the branch of the trusted runs.
runs:
  using: composite
  steps:
    - name: Find the run that made the plan
      id: planned
      if: inputs.plan != ''
      shell: bash
      env:
        TOKEN: ${{ github.token }}
        DIGEST: ${{ inputs.plan }}
        COMMIT: ${{ inputs.commit || github.sha }}
        WORKFLOWS: ${{ inputs.planned-by }}
        BRANCH: ${{ inputs.branch }}
      run: bash "$GITHUB_ACTION_PATH/find-plan.sh"
    # Without a token, download-artifact reads from the current run.
    - name: Download the assembly
      id: download
      uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
      with:
        name: ${{ steps.planned.outputs.artifact || inputs.artifact }}
        run-id: ${{ steps.planned.outputs.run || github.run_id }}
        github-token: ${{ steps.planned.outputs.run && github.token || '' }}
        path: ${{ runner.temp }}
    - name: Explain a missing assembly
      if: failure() && steps.download.outcome == 'failure'
      shell: bash
      env:
        ARTIFACT: ${{ steps.planned.outputs.artifact || inputs.artifact }}
        OUTPUT: ${{ inputs.working-directory || '.' }}/cdk.out
      run: bash "$GITHUB_ACTION_PATH/report-missing.sh"
    - name: Unpack the assembly
      shell: bash
      env:
        OUTPUT: ${{ inputs.working-directory || '.' }}/cdk.out
      run: bash "$GITHUB_ACTION_PATH/unpack.sh"
