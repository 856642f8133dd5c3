#!/bin/bash
# Installs the app's dependencies in the way that inspect.sh chose.
set -euo pipefail
# shellcheck source=synth/common.sh
source "$GITHUB_ACTION_PATH/common.sh"

# Node.js 25 and later lack Corepack.
enable_corepack() { corepack enable || npm install --global corepack; }

# run_npm_scripts completes a node_modules from npm ci --ignore-scripts. A plain npm rebuild would run
# the project's postinstall script before those of its packages, omit its prepare script, and fail
# with an optional package's script.
run_npm_scripts() {
	if ! query packages-with-scripts | xargs -r npm rebuild; then
		npm ci
	elif grep -Eq '"((pre|post)?(install|prepare)|prepublish|workspaces)" *:|"file:' package.json; then
		npm install --no-save --no-audit # runs the project's own scripts
	fi
}

case $SYNTH_INSTALLER in
npm) npm ci ;;
npm-scripts) run_npm_scripts ;;
npm-unlocked) npm install ;;
pnpm)
	if ! command -v pnpm >/dev/null; then
		grep -qs '"packageManager"' package.json ||
			warn "package.json has no packageManager field, so this job gets the newest pnpm, which may reject the project." \
				"Beside pnpm-lock.yaml, run: npm pkg set packageManager=pnpm@\$(pnpm --version)"
		enable_corepack
	fi
	pnpm install --frozen-lockfile
	;;
yarn)
	enable_corepack
	yarn install --frozen-lockfile # an alias of --immutable since Yarn 2
	;;
bun)
	command -v bun >/dev/null || npm install --global bun
	bun install --frozen-lockfile
	;;
custom)
	bash -eo pipefail -c "$SYNTH_INSTALL"
	if programs=$(nearest .venv/bin); then
		echo "$programs" >>"$GITHUB_PATH"
	fi
	;;
esac
