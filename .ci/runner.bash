# Sourced by .ci/run and .ci/nightly, in the repository's root.
#
# A part is an executable file .ci/parts/NN-NAME, which runs in that root. It belongs to the gate if
# .ci/gate lists it, and otherwise to the nightly run. Its number selects its queue:
#
#   00         runs first, alone
#   01 to 39   compute, two at a time, at a low priority
#   40 to 89   wait for real processes and have timeouts; two at a time, beside the former
#   90 to 99   need the whole machine, and run last, alone
#
# A part fails by its exit code. It takes its seeds from CI_SEED. If it needs a fixed port, it must
# use a network namespace (.ci/default-port.bash). It must not skip itself when a tool is missing,
# but install the tool with `need`, which is exported to bash scripts.

# shellcheck shell=bash

source .ci/toolchains.bash

# With -trimpath, parts that build a copy of the repository share Go's build cache. Without cgo, so
# do the release builds, and binaries run in the chroots of the container tests. Parts that need
# neither can run with CI_PLAIN_BUILD=1, and then share the cache with a plain `go build` instead.
if [[ ! ${CI_PLAIN_BUILD-} ]]; then
	export GOFLAGS="-trimpath ${GOFLAGS-}" CGO_ENABLED=0
fi

# With -count=1, no test result comes from the cache. An exported GOFLAGS hides that of `go env -w`.
GOFLAGS="-count=1 $(go env GOFLAGS)"
export GOFLAGS

# No part is limited to the sample of a plain `go test` (fuzz/sample).
export TEST_LONG=1

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CI_BUILDS=$work/builds
mkdir "$CI_BUILDS"
# Brokers record their ports nowhere, so that no part depends on another or writes to the home directory.
export XDG_STATE_HOME=/dev/null

declare -A file_of
mapfile -t gate < <(sed '/^#/d; /^$/d' .ci/gate)
nightly=()
for file in .ci/parts/*; do
	name=${file#.ci/parts/[0-9][0-9]-}
	[[ $name != "$file" && -x $file && ! ${file_of[$name]-} ]] ||
		{ echo "$file: want an executable file NN-NAME with a name of its own" >&2; exit 2; }
	file_of[$name]=$file
	[[ " ${gate[*]} " == *" $name "* ]] || nightly+=("$name")
done

# alone COMMAND runs a command under a lock, because Debian's package database allows only one
# user.
alone() {
	flock "${TMPDIR:-/tmp}/barnabas-ci-packages" "$@"
}

# install_package PACKAGE installs a Debian package.
install_package() {
	local sudo=()
	((EUID == 0)) || sudo=(sudo)
	alone "${sudo[@]}" apt-get update -qq
	alone "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$1"
}

# need COMMAND [PACKAGE] installs the Debian package that provides a command, if it is missing.
# For a toolchain's command, it only checks the version.
need() {
	local command=$1 package=${2:-$1}
	if min_version "$command" >/dev/null; then
		check_toolchain "$command"
		return
	fi
	alone true # another part may be halfway through installing it
	if command -v "$command" >/dev/null; then
		return
	fi
	install_package "$package"
	command -v "$command" >/dev/null || { echo "package $package does not provide the command $command"; return 1; }
}
export -f alone install_package min_version check_toolchain need

has_passed() { grep -qs ' ok$' "$results/$1.row"; }

# run_part NAME runs a part, and saves its log and its row of the table.
run_part() {
	local name=$1 log=$results/$1.log result=ok TIMEFORMAT='%0R %0U %0S' wall user system
	{ time "${file_of[$name]}" >"$log" 2>&1 </dev/null || result="FAILED ($?)"; } 2>"$work/$name.time"
	read -r wall user system < <(tail -n 1 "$work/$name.time")
	printf '%-20s %7d %7d  %-10s %s\n' "$name" "$wall" "$((user + system))" "$commit" "$result" >"$results/$name.row"
	{
		flock 9
		echo "== $name"
		if has_passed "$name"; then tail -n 5 "$log"; else cat "$log"; fi
		echo "-- $name: $result, $wall s"
	} 9>"$work/lock"
}

# lane NUMBERS NAME… runs, in order, the parts whose number matches the regular expression and that
# no other lane has started.
lane() {
	local name
	trap - INT QUIT # a background job would ignore them, and so would the processes under test
	for name in "${@:2}"; do
		[[ ${file_of[$name]} =~ /($1)- ]] || continue
		mkdir "$work/$name.started" 2>/dev/null || continue
		run_part "$name"
	done
}

# summarize NAME… prints the table, and fails unless all parts have passed. It repeats the first
# lines of each failure, because CI services may keep only the end of the output.
summarize() {
	local name failed=0
	for name; do
		has_passed "$name" && continue
		failed=$((failed + 1))
		printf '\n== %s\n' "$name"
		{ grep -as -m 1 -A 5 -E 'FAIL|^panic' "$results/$name.log" || tail -n 6 "$results/$name.log" || true; } | cut -c 1-300
	done
	printf '\n%-20s %7s %7s  %-10s %s\n' part 'wall s' 'CPU s' commit result
	for name; do
		cat "$results/$name.row" 2>/dev/null || printf '%-48s did not finish\n' "$name"
	done
	echo "seed $CI_SEED, $((SECONDS / 60)) min $((SECONDS % 60)) s"
	echo "parts: $(($# - failed)) passed, $failed failed"
	((failed == 0))
}

# run_parts DIR NAME… runs the parts that have not passed according to the results in DIR.
run_parts() {
	local results=$1 name commit pending=()
	commit=$(git describe --always --dirty=+ --exclude='*') # once, because the parts share their builds
	shift
	for name; do
		[[ $name && ${file_of[$name]-} ]] ||
			{ printf 'unknown part %s\ngate: %s\nnightly: %s\n' "$name" "${gate[*]}" "${nightly[*]}" >&2; exit 2; }
		has_passed "$name" || pending+=("$name")
	done
	mkdir -p "$results"
	(lane 00 "${pending[@]}")
	for _ in 1 2; do
		(lane '[4-8].' "${pending[@]}") &
		(
			self=$BASHPID
			renice -n 10 -p "$self" >/dev/null 2>&1 || true # the priority may be lower already
			lane '[0-3].' "${pending[@]}"
		) &
	done
	wait
	(lane 9. "${pending[@]}")
	summarize "$@"
}
