# Sourced by scripts that need a broker process on loopback.
#
#   build_broker               builds the binary
#   start_broker DATA [FLAG…]  starts a broker and waits until it is ready; sets broker_pid and
#                              address. It listens on $listen ([PROTOCOL://]HOST:PORT), or on a free port.
#   kill_broker SIGNAL         signals the broker and waits; sets broker_code to its exit code
#
# It creates the temporary directory $work. On exit it kills the broker and removes the directory.

# shellcheck shell=bash disable=SC2034 # the sourcing script reads the variables

# shellcheck source=cmd/barnabas/compat/cache.bash
source "$(dirname "${BASH_SOURCE[0]}")/cache.bash"
work=$(mktemp -d)
broker_pid=
trap 'kill_broker KILL; rm -rf "$work"' EXIT

build_broker() {
	build_barnabas "$work/barnabas"
}

start_broker() {
	local data=$1 deadline=$((SECONDS + 120)) listener=(--listen "${listen:-localhost:0}")
	shift
	[[ ${listen-} != *://* ]] || listener=(--set "listeners=$listen")
	"$work/barnabas" start "${listener[@]}" --data "$data" --ready-file "$work/ready" "$@" 2>>"$work/broker.log" &
	broker_pid=$!
	# kill_broker removes the ready file. Check the process too, since it may have died after
	# writing it.
	until [[ -e $work/ready ]] && kill -0 "$broker_pid" && address=$(<"$work/ready"); do
		if ! kill -0 "$broker_pid" 2>/dev/null || ((SECONDS > deadline)); then
			echo "the broker is not ready:"
			cat "$work/broker.log"
			return 1
		fi
		sleep 0.01
	done
}

kill_broker() {
	[[ $broker_pid ]] || return 0
	kill -"$1" "$broker_pid" 2>/dev/null || true
	broker_code=0
	wait "$broker_pid" 2>/dev/null || broker_code=$?
	broker_pid=
	rm -f "$work/ready"
}

fail() {
	echo "FAILED: $*"
	exit 1
}
