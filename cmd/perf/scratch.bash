# shellcheck shell=bash
# Gives a benchmark a temporary directory on the disk that it measures. The user's directory may be
# a mount point or hold other files, so a benchmark never works in it directly.
# perf/internal/scratch does the same for Go programs.

# create_scratch DIR sets $scratch to the absolute path of a new directory in DIR. DIR is created if
# it is missing.
create_scratch() {
	scratch_created_parent=
	[[ -e $1 || -L $1 ]] || scratch_created_parent=yes
	mkdir -p -- "$1"
	local parent=$1
	[[ $parent == /* ]] || parent=$PWD/$parent
	scratch=$(mktemp -d "$parent/barnabas-perf-XXXXXX")
}

# remove_scratch removes $scratch, and DIR if create_scratch created it and it is empty.
remove_scratch() {
	rm -rf "$scratch"
	[[ -z $scratch_created_parent ]] || rmdir "${scratch%/*}" 2>/dev/null || true
}
