# Sourced by parts that compare this tree with releases. A release is read from its commit, so the
# clone needs its history.

# shellcheck shell=bash disable=SC2034 # the sourcing script reads the variables

declare -A release_commits=(
	[0.2]=c5227d0 [0.3]=4107762 [0.4]=e2986cd [0.5]=925d6841 [0.6]=0ac68211 [0.7]=7db35764 [0.8]=ccec6979
	[0.9]=b9a02bee [0.10]=2653f2d4
)
latest_release=0.10

# extract_release NUMBER DIR creates a directory with the sources of a release.
extract_release() {
	local commit=${release_commits[$1]}
	git cat-file -e "$commit^{commit}" 2>/dev/null || git fetch --quiet --unshallow ||
		{ echo "this clone lacks commit $commit: fetch the whole history"; return 1; }
	mkdir "$2" && git archive "$commit" | tar -x -C "$2"
}

# build_release NUMBER sets release_binary to the cached binary of a release. It needs cache.bash, and a
# scratch directory in work.
build_release() {
	cached "release-${release_commits[$1]}" compile_release "$1"
	# shellcheck disable=SC2154 # cached sets it
	release_binary=$cached_dir/barnabas
}

compile_release() { # NUMBER DIR
	extract_release "$1" "${work:?}/$1" && go build -C "$work/$1" -o "$2/barnabas" ./cmd/barnabas
}
