#!/bin/bash
# Packs the assembly in cdk.out, with the files that later jobs need to know where it is from.
set -euo pipefail

directory=${PWD#"$GITHUB_WORKSPACE"}/
commit=$(git rev-parse --verify --quiet HEAD 2>/dev/null) || commit=unknown
added=$(mktemp -d "$RUNNER_TEMP/added.XXXXXX")

# The assembly action prints and unpacks this file, and a deploy reads its commit.
echo "${directory#/}cdk.json at commit $commit" >"$added/cdkd-action-origin.txt"

# The base of a pull request is planned with its own mapping.
[[ ! -f cdkd-moves.json ]] || cp cdkd-moves.json "$added"

# One synthesis does not say which environment had a stack in that base.
[[ ! -f cdkd-environments.json || -n ${SYNTH_CONTENTS:-} ]] || cp cdkd-environments.json "$added"

# The base is synthesized with the pull request's workflow, so its plan must know whether that was edited.
workflow=$(node "$GITHUB_ACTION_PATH/workflow-hash.cjs")
[[ -z $workflow ]] || echo "$workflow" >"$added/cdkd-action-workflow.txt"

# With environments, cdk.out may have other files too.
read -ra contents <<<"${SYNTH_CONTENTS:-.}"
files=("$added"/*)
# An artifact would lose file modes and links.
tar -cf "$RUNNER_TEMP/assembly.tar" -C cdk.out "${contents[@]}" -C "$added" "${files[@]##*/}"
