#!/usr/bin/env bash
# Rewrites testdata/COMMIT by running this package's tests in the released source.
#
# usage: record.sh COMMIT [ARGUMENT of go test…]
set -euo pipefail

release=${1:?usage: record.sh COMMIT [ARGUMENT of go test…]}
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

git -C "$here/../../.." archive "$release" | tar -x -C "$work"
cp "$here"/../../../go.{mod,sum} "$work" # the tests need modules that the release lacks
rm -rf "$work/internal/e2e/compat"
mkdir -p "$work/internal/e2e"
cp -R "$here" "$work/internal/e2e/compat"
cd "$work"
rm internal/e2e/compat/main_test.go
[[ $release != c9346ab ]] || rm internal/e2e/compat/policy_test.go # its sandbox cannot identify requests
[[ -f internal/sandbox/cloudformation/declare.go ]] || rm internal/e2e/compat/{templates,verdict*}_test.go
git -C "$here" merge-base --is-ancestor ebbe7358 "$release" || rm internal/e2e/compat/stor{ies,y*}_test.go # no test reads older stories
GOFLAGS=$("$here/../../../.ci/go" env GOFLAGS) # reuses the compiled AWS SDK
export CGO_ENABLED=0 GOFLAGS
go build -o bin/cdkd-action ./cmd/action
PATH=$work/bin:$PATH go test ./internal/e2e/compat "${@:2}" -record "$release"
cp -R "internal/e2e/compat/testdata/$release" "$here/testdata"
