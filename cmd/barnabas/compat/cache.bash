# Sourced by scripts that share builds and downloads. Builds start in the repository's root.
#
#   build_barnabas FILE [TAG]   builds the binary, with a build tag if given
#   build_e2e DIR               builds the binary and the end-to-end tests in DIR; sets the array
#                               e2e to the command that runs them, which takes -test.run and so on
#   cached NAME COMMAND…        runs COMMAND DIR to fill a directory, unless an earlier call has;
#                               sets cached_dir. The shell's set -e does not apply to COMMAND.
#   conda_package NAME VERSION  installs at least that version from conda-forge, and adds it to PATH
#   python_env                  installs confluent-kafka; sets python to an interpreter that has it
#   python_linters              installs ruff, mypy and what mypy must import; sets linters to their
#                               directory
#
# .ci/run sets CI_BUILDS to a directory, so that each program is linked once per run. The cached
# directories are in ${XDG_CACHE_HOME:-$HOME/.cache}/barnabas, which may be removed between runs.

# shellcheck shell=bash disable=SC2034 # the sourcing script reads the variables

# link_once NAME FILE VERB ARGUMENT… runs go VERB -o FILE ARGUMENT…, or copies its earlier result.
link_once() {
	local shared=${CI_BUILDS-}/$1 file=$2 verb=$3
	shift 3
	if [[ ! ${CI_BUILDS-} ]]; then
		go "$verb" -o "$file" "$@"
		return
	fi
	{
		flock 9
		[[ -e $shared ]] || go "$verb" -o "$shared" "$@"
	} 9>"$shared.lock" && cp --remove-destination "$shared" "$file"
}

build_barnabas() {
	link_once "barnabas${2:+-$2}" "$1" build ${2:+-tags "$2"} ./cmd/barnabas
}

build_e2e() {
	build_barnabas "$1/barnabas"
	link_once e2e.test "$1/e2e.test" test -c -tags e2e -vet=off -ldflags=-w ./cmd/e2e
	e2e=(env -C cmd/e2e "E2E_BINARY=$1/barnabas" "$1/e2e.test" -test.v)
}

cached() {
	cached_dir=${XDG_CACHE_HOME:-$HOME/.cache}/barnabas/$1
	mkdir -p "${cached_dir%/*}"
	{
		flock 9 # concurrent callers share the directory
		if [[ ! -e $cached_dir/complete ]]; then
			rm -rf "$cached_dir"
			mkdir "$cached_dir"
			"${@:2}" "$cached_dir" 9>&- && touch "$cached_dir/complete"
		fi
	} 9>"$cached_dir.lock"
}

conda_package() {
	command -v micromamba >/dev/null || { echo "micromamba is missing; it is needed to install $1 from conda-forge"; return 1; }
	cached "$1-$2" install_conda_package "$1>=$2"
	PATH=$cached_dir/env/bin:$PATH
}

install_conda_package() { micromamba create --quiet --yes --prefix "$2/env" --channel conda-forge "$1"; }

python_env() {
	local package=confluent-kafka==2.16.2
	python3 -c 'import ensurepip' 2>/dev/null || need pip3 python3-venv
	cached "${package/==/-}-$(python3 --version | tr ' ' -)" install_python_package "$package"
	python=$cached_dir/bin/python
}

python_linters() {
	local pinned=(ruff==0.17.9 mypy==2.5.0 pytest==9.2.0 hatchling==1.33.0)
	python3 -c 'import ensurepip' 2>/dev/null || need pip3 python3-venv
	cached "linters-$({ python3 --version; echo "${pinned[@]}"; } | sha256sum | cut -c 1-16)" install_python_package "${pinned[@]}"
	linters=$cached_dir/bin
}

install_python_package() { # PACKAGE… DIR; venv_python selects another interpreter
	"${venv_python:-python3}" -m venv "${!#}" && "${!#}/bin/pip" install -q --disable-pip-version-check "${@:1:$#-1}"
}
