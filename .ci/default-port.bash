# Sourced by parts that start brokers on localhost:9092. It sets the array apart to a prefix that runs
# a command in a new network namespace. Where that is not permitted, apart is empty, and the parts
# take turns with the machine's port.

# shellcheck shell=bash

apart=(unshare --map-root-user --net)
if ! "${apart[@]}" ip link set lo up 2>/dev/null; then
	apart=()
	if [[ ${CI_BUILDS-} ]]; then
		exec 8>"$CI_BUILDS/default-port.lock"
		flock 8
	fi
	if (exec 3<>/dev/tcp/localhost/9092) 2>/dev/null; then
		echo "something listens on localhost:9092, where this part starts brokers: stop it first"
		exit 1
	fi
fi
