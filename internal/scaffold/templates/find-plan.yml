  # An app with a timestamp never synthesizes the same plan twice, so deploy the planned assembly.
  # Any run can upload an artifact of that name, and a digest does not cover the contents of assets.
  # head_sha also rules out a tag with the name of the branch.
  find-plan:
    permissions:
      actions: read
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      run: ${{ steps.find.outputs.run }}
      artifact: ${{ steps.find.outputs.artifact }}
    steps:
      - name: Find the run that made the plan
        id: find
        if: inputs.command == 'deploy' && inputs.approved-plan
        shell: bash
        env:
          TOKEN: ${{ github.token }}
          DIGEST: ${{ inputs.approved-plan }}
          COMMIT: ${{ inputs.commit || github.sha }}
        run: |
          api() { curl -fsS --retry 3 -H "Authorization: Bearer $TOKEN" "$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/actions/$1"; }
          artifact=$(tr '[:upper:]' '[:lower:]' <<<"plan-$DIGEST-$COMMIT" | tr -cd 'a-z0-9-')
          runs=$(api "artifacts?name=$artifact&per_page=100" | jq '.artifacts[] | select(.expired | not) | .workflow_run.id // empty')
          for run in $runs; do
            wrong=$(api "runs/$run" | jq -r '
              if .head_repository.full_name != env.GITHUB_REPOSITORY then "repository"
              elif .event | IN("push", "workflow_dispatch") | not then "event"
              elif .path | split("@")[0] | IN("[[DeployFile]]", "[[ManualFile]]") | not then "workflow"
              elif .head_branch != "[[Branch]]" then "branch"
              elif .head_sha != env.GITHUB_SHA then "commit"
              else "nothing" end')
            if [ "$wrong" = nothing ]; then
              printf 'run=%s\nartifact=%s\n' "$run" "$artifact" >>"$GITHUB_OUTPUT"
              echo "Using the assembly of run $run."
              exit
            fi
            echo "::warning::Refused the assembly of run $run, which is from another $wrong."
          done
          echo "::notice::No assembly was kept for this plan and commit. A new one deploys only if it gives the same plan."
