# The minimum versions of the toolchains other than Go. Debian's packages are older, so `need`
# checks these commands and does not install them.

# shellcheck shell=bash

# min_version COMMAND prints the minimum version of a toolchain's command, and fails for other commands.
min_version() {
	case $1 in
	python3) echo 3.15 ;;
	java | javac) echo 25 ;;
	mvn) echo 3.10 ;;
	node) echo 26 ;;
	npm) echo 11 ;;
	cc | gcc) echo 16 ;;
	*) return 1 ;;
	esac
}

# check_toolchain COMMAND fails if a toolchain's command is missing or too old.
check_toolchain() {
	local want got=none output version='(^|[ v])([0-9]+(\.[0-9]+)*)'
	want=$(min_version "$1")
	output=$("$1" --version 2>/dev/null) || true
	[[ ! $output =~ $version ]] || got=${BASH_REMATCH[2]}
	if [[ $got == none ]] || ! printf '%s\n' "$want" "$got" | sort --check=quiet --version-sort; then
		echo "version of $1: got $got, want $want or later; .ci/install-toolchains installs it" >&2
		return 1
	fi
}
