#!/bin/bash
# Validates the inputs, and decides how the later steps install and cache packages. It runs none of
# the project's code.
set -euo pipefail
# shellcheck source=synth/common.sh
source "$GITHUB_ACTION_PATH/common.sh"

output() { printf '%s<<END_OF_OUTPUT\n%s\nEND_OF_OUTPUT\n' "$1" "$2" >>"$GITHUB_OUTPUT"; }

checksum() {
	if command -v sha256sum >/dev/null; then sha256sum; else shasum -a 256; fi | cut -d ' ' -f 1
}

# Each row has a project file, and the directories below $HOME where its tool keeps downloads.
downloads='package-lock.json .npm
npm-shrinkwrap.json .npm
package.json .npm
pnpm-lock.yaml .local/share/pnpm/store
yarn.lock .cache/yarn .yarn/berry/cache
bun.lock* .bun/install/cache
uv.lock .cache/uv
poetry.lock .cache/pypoetry
Pipfile.lock .cache/pipenv
requirements.txt .cache/pip
pyproject.toml .cache/pip
pom.xml .m2/repository
?*.gradle* .gradle/caches
go.mod go/pkg/mod .cache/go-build
src/*/*.?sproj .nuget/packages
*/*.?sproj .nuget/packages
*.?sproj .nuget/packages'

# cache_downloads WHEN selects the downloads of the project's package managers as the cache.
cache_downloads() {
	local row file hash files=() paths=()
	while read -ra row; do
		if file=$(nearest "${row[0]}") && [[ -f $file ]]; then
			files+=("$file") paths+=("${row[@]:1}")
		fi
	done <<<"$downloads"
	((${#files[@]})) || return 0
	hash=$(cat "${files[@]}" | checksum) || return 0
	output cache-key "cdkd-packages-$RUNNER_OS-$RUNNER_ARCH-$hash"
	output cache-paths "$(printf '%s\n' "${paths[@]}" | sort -u | sed 's,^,~/,')"
	output save "$1"
}

# cache_modules selects node_modules as the cache, because restoring it is faster than npm ci. It fails
# if a copy would be incomplete, or if it cannot compute a key.
cache_modules() {
	local path=$PWD/node_modules hash
	[[ $installer == npm && ! -f npm-shrinkwrap.json && $(query modules-are-copyable) == true ]] || return
	hash=$({
		cat package-lock.json package.json
		[[ ! -f .npmrc ]] || cat .npmrc
		# Variables such as NODE_ENV also decide which packages npm installs.
		npm config get omit include legacy-peer-deps install-strategy bin-links os cpu libc
	} | checksum) || return
	output cache-key "cdkd-modules-$RUNNER_OS-$RUNNER_ARCH-$(node --version)-$hash"
	output cache-paths "${path#"$GITHUB_WORKSPACE"/}"
	output save before
}

# npm_workspace_root prints the root of the npm workspace that the current directory is a member of.
npm_workspace_root() {
	local dir root
	while IFS= read -r dir; do
		if [[ $dir != "$PWD" ]] && grep -qs '"workspaces"' "$dir/package.json"; then
			root=${root:-$(npm prefix 2>/dev/null)}
			if [[ $dir -ef $root ]]; then
				echo "$dir"
				return
			fi
		fi
	done <<<"$(ancestors)"
	return 1
}

# choose_installer sets installer, and changes to the directory where it runs.
choose_installer() {
	local file root
	case $SYNTH_INSTALL in
	false) installer=none ;;
	'' | true)
		file=$(nearest pnpm-lock.yaml yarn.lock 'bun.lock*' package-lock.json npm-shrinkwrap.json || nearest package.json) ||
			fail "Found no package.json. Set the install input to the command that installs the app's dependencies, or to false."
		cd "${file%/*}"
		case ${file##*/} in
		pnpm-lock.yaml) installer=pnpm ;;
		yarn.lock) installer=yarn ;;
		bun.lock*) installer=bun ;;
		package.json) installer=npm-unlocked ;;
		*) installer=npm ;;
		esac
		# npm ignores the lock file of a workspace's member, such as the one that cdk init wrote.
		if [[ $installer == npm ]] && root=$(npm_workspace_root); then
			cd "$root"
			choose_installer
		fi
		;;
	*) installer=custom ;;
	esac
}

[[ -f ${SYNTH_DIRECTORY:=.}/cdk.json ]] ||
	fail "Found no cdk.json. Run actions/checkout first, and set the working-directory input to the app's directory."
command -v node >/dev/null || fail "The CDK needs Node.js. Run actions/setup-node first."
[[ $SYNTH_PREVIEW =~ ^([A-Za-z][A-Za-z0-9_.-]*)?$ ]] || fail "The preview input must be the name of a Stage, such as Preview-12."
parse_context
if [[ -n ${ACTIONS_ID_TOKEN_REQUEST_URL:-} ]]; then
	warn "This job has the permission id-token: write, so the app and its dependencies can assume the AWS roles that trust it." \
		"Unless a private registry needs the token, synthesize in a job without that permission."
fi

cd -- "$SYNTH_DIRECTORY"
# A preview has its own Stage and context. Entries with "stacks" share one synthesis.
if [[ -f cdkd-environments.json && -z $SYNTH_PREVIEW && $(query environments-are-parts) != true ]]; then
	output environments true
fi
choose_installer

if before_merge; then
	output restore true
	if cache_modules; then
		installer=npm-scripts
	elif in_open_pull_request; then
		# Tools such as Maven download while the app runs. Only this pull request can read what it saves.
		cache_downloads after
	else
		cache_downloads never
	fi
elif [[ $GITHUB_EVENT_NAME == schedule && $installer == npm ]]; then
	# A pull request's first push finds only the default branch's cache.
	cache_modules || cache_downloads before
fi

output installer "$installer"
output install-directory "$PWD"
if [[ $GITHUB_EVENT_NAME != schedule || -z $SYNTH_PREVIEW ]]; then
	output synthesize true
fi
