# Sourced by parts that check the files with build tags too.

# shellcheck shell=bash

# tagged TAG prints the packages that have files constrained by the build tag.
tagged() {
	git grep -l --untracked "^//go:build .*$1" -- '*.go' | xargs -n 1 dirname | sort -u | sed 's|^|./|'
}

# each_build COMMAND… runs a checker on all packages, and again with each build tag on the packages
# that the tag affects. The research example is another module, so its files are named.
each_build() {
	local tag packages
	"$@" ./...
	"$@" cmd/barnabas/research/majority/*.go
	for tag in mutants synctests e2e; do
		mapfile -t packages < <(tagged "$tag")
		"$@" -tags "$tag" "${packages[@]}"
	done
}
