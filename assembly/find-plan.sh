#!/bin/bash
# Finds the assembly from which a plan was made, because an app with a timestamp never synthesizes the
# same plan twice. Any run can upload an artifact of that name, and a digest does not cover the
# contents of assets, so the run's origin is checked.
set -euo pipefail

annotate() { echo "::$1 title=cdkd-action assembly::$2"; }

fail() {
	annotate error "$1"
	exit 1
}

# The search only saves a synthesis, so an outage must not stop the deploy.
give_up() {
	annotate warning "$1 A new assembly deploys only if it gives the same plan."
	exit
}

api() { curl -fsS --retry 3 -H "Authorization: Bearer $TOKEN" "$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/actions/$1"; }

# difference RUN prints how a run differs from a trusted one. head_sha also rules out a tag with the
# name of the branch.
difference() {
	api "runs/$1" | jq -r '
		def trusted: env.WORKFLOWS | scan("[^,\\s]+") | ".github/workflows/" + ltrimstr(".github/workflows/");
		if .head_repository.full_name != env.GITHUB_REPOSITORY then "repository"
		elif .event | IN("push", "workflow_dispatch") | not then "event"
		elif .path | split("@")[0] | IN(trusted) | not then "workflow"
		elif .head_branch != env.BRANCH then "branch"
		elif .head_sha != env.GITHUB_SHA then "commit"
		else "nothing" end'
}

[[ -n $WORKFLOWS && -n $BRANCH ]] || fail "The plan input needs planned-by and branch, which say whose assemblies to trust."
hash curl jq || give_up "Cannot search for the plan's assembly without curl and jq on the runner."

artifact=$(tr '[:upper:]' '[:lower:]' <<<"plan-$DIGEST-$COMMIT" | tr -cd 'a-z0-9-')
runs=$(api "artifacts?name=$artifact&per_page=100" | jq '.artifacts[] | select(.expired | not) | .workflow_run.id // empty') ||
	give_up "Cannot list the repository's artifacts. Check that the job has the permission actions: read."
for run in $runs; do
	wrong=$(difference "$run") || give_up "Cannot read run $run, which has an assembly for this plan."
	if [[ $wrong == nothing ]]; then
		printf 'run=%s\nartifact=%s\n' "$run" "$artifact" >>"$GITHUB_OUTPUT"
		echo "Using the assembly of run $run."
		exit
	fi
	annotate warning "Refused the assembly of run $run, which is from another $wrong."
done
annotate notice "No assembly was kept for this plan and commit. A new one deploys only if it gives the same plan."
