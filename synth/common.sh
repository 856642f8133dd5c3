# shellcheck shell=bash
# Functions that the steps of the synth action share. They also run on macOS, which has Bash 3.2.

warn() { echo "::warning title=cdkd-action synth::$*"; }

fail() {
	echo "::error title=cdkd-action synth::$*"
	exit 1
}

# After the merge, a pull request's events run on the base branch.
in_open_pull_request() { [[ $GITHUB_EVENT_NAME == pull_request && $GITHUB_REF == refs/pull/* ]]; }

# Any other run may deploy to production, so it restores no cache and takes no shortcut.
before_merge() { in_open_pull_request || [[ $GITHUB_EVENT_NAME == merge_group ]]; }

# ancestors prints the current directory and its parents, up to the workspace.
ancestors() {
	local dir=$PWD
	while [[ -n $dir ]]; do
		echo "$dir"
		[[ ! $dir -ef $GITHUB_WORKSPACE ]] || break
		dir=${dir%/*}
	done
}

# nearest GLOB... prints the closest match in those directories, and fails if there is none.
nearest() {
	local dir glob file
	while IFS= read -r dir; do
		for glob; do
			for file in "$dir"/$glob; do
				if [[ -e $file ]]; then
					echo "$file"
					return
				fi
			done
		done
	done <<<"$(ancestors)"
	return 1
}

# parse_context sets the array context_flags from the context input.
parse_context() {
	local line number=0
	context_flags=()
	while read -r line; do
		number=$((number + 1))
		case $line in
		'' | '#'*) ;;
		[!=-]*=*) context_flags+=(--context "$line") ;;
		*) fail "Line $number of the context input is not KEY=VALUE." ;; # it may be a secret
		esac
	done <<<"${SYNTH_CONTEXT//$'\r'/}"
}

# query NAME answers a question about the package in the current directory.
query() { node "$GITHUB_ACTION_PATH/query.cjs" "$1"; }
