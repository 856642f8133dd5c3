#!/bin/bash
# Explains that the artifact ARTIFACT could not be downloaded. It also deletes OUTPUT, because a job that
# continues must not use a committed assembly.
set -euo pipefail

rm -rf -- "$OUTPUT"
echo "::error title=cdkd-action assembly::Cannot download the artifact '$ARTIFACT'. If the app did not synthesize, the log of that job says why. If the artifact has expired, rerun all jobs."
