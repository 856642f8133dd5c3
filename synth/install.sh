#!/bin/bash
# Installs the app's dependencies in the way that inspect.sh chose.
set -euo pipefail
# shellcheck source=synth/common.sh
source "$GITHUB_ACTION_PATH/common.sh"

# Node.js 25 and later lack Corepack.
enable_corepack() { corepack enable || npm install --global corepack; }

# Corepack also reads the package.json of each parent directory.
pins_package_manager() {
	local dir
	while IFS= read -r dir; do
		if grep -qs '"packageManager"' "$dir/package.json"; then
			return 0
		fi
	done <<<"$(ancestors)"
	return 1
}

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

# lend_manager PROGRAM DIRECTORY installs a package manager in DIRECTORY/node_modules/.bin.
lend_manager() {
	local package=bun
	mkdir -p "$2/node_modules/.bin"
	if [[ $1 != bun ]]; then
		corepack enable --install-directory "$2/node_modules/.bin" "$1" && return
		package=corepack
	fi
	npm install --prefix "$2" "$package"
}

# run_custom_command runs the install input. Package managers that it names and the runner lacks go last
# on the PATH, and not in a global directory, because the command may install its own.
run_custom_command() {
	local program directory lent=()
	for program in pnpm yarn bun; do
		if grep -qw "$program" <<<"$SYNTH_INSTALL" && ! command -v "$program" >/dev/null; then
			directory=$(mktemp -d "$RUNNER_TEMP/$program.XXXXXX")
			lend_manager "$program" "$directory" || continue
			PATH=$PATH:$directory/node_modules/.bin
			lent+=("$directory/node_modules/.bin/$program")
		fi
	done
	bash -eo pipefail -c "$SYNTH_INSTALL"
	for program in ${lent[@]+"${lent[@]}"}; do
		# The build and the app may need it too, unless the command has provided one for later steps.
		if [[ $(PATH=$(tr '\n' : <"$GITHUB_PATH")$PATH command -v "${program##*/}") == "$program" ]]; then
			echo "${program%/*}" >>"$GITHUB_PATH"
		fi
	done
}

case $SYNTH_INSTALLER in
npm) npm ci ;;
npm-scripts) run_npm_scripts ;;
npm-unlocked) npm install ;;
pnpm)
	if ! command -v pnpm >/dev/null; then
		pins_package_manager ||
			warn "package.json has no packageManager field, so this job gets the newest pnpm, which may reject the project." \
				"Run 'npm pkg set packageManager=pnpm@\$(pnpm --version)' beside pnpm-lock.yaml." \
				"Then remove version from any pnpm/action-setup step, which fails if the two versions differ."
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
	run_custom_command
	if programs=$(nearest .venv/bin); then
		echo "$programs" >>"$GITHUB_PATH"
	fi
	;;
esac
