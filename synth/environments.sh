#!/bin/bash
# Synthesizes each environment of cdkd-environments.json.
set -euo pipefail
# shellcheck source=synth/common.sh
source "$GITHUB_ACTION_PATH/common.sh"

parse_context
exec node "$GITHUB_ACTION_PATH/environments.cjs" ${context_flags[@]+"${context_flags[@]}"}
