# Sourced by parts that spread slow checks over consecutive commits. With CI_ALL=1, nothing rotates.
#
#   $rotation    the number of commits
#   in_turn N    prints every Nth line of its input, from a line that depends on $rotation
#   has_race     succeeds in every third commit: the race detector compiles everything once more

# shellcheck shell=bash

rotation=$(git rev-list --count HEAD)

in_turn() {
	local every=$1
	[[ ! ${CI_ALL-} ]] || every=1
	awk -v every="$every" -v rotation="$rotation" 'NR % every == rotation % every'
}

has_race() { [[ ${CI_ALL-} ]] || ((rotation % 3 == 2)); }
