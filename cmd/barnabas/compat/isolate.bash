# Sourced by scripts that continue in a network namespace once their downloads are done.
#
#   isolate SCRIPT   runs a script in new network and process namespaces, with only loopback. All its
#                    processes end with it.

# shellcheck shell=bash

isolate() {
	need unshare util-linux
	need ip iproute2
	# shellcheck disable=SC2016 # the inner shell expands it
	unshare --map-root-user --net --pid --kill-child --mount-proc bash -c 'ip link set lo up && "$@"; exit' isolate "$@"
}
