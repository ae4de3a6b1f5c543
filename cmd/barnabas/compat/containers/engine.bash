# Runs the images without a container engine. A container is a chroot with its own process, mount,
# host name and network namespaces, on a bridge. Its user, environment, command and health check
# come from the Dockerfile. The caller must be root, in its own network and mount namespaces.
#
#   build IMAGE DOCKERFILE             runs the Dockerfile's go build line
#   create NAME IMAGE [VARIABLE=…]…    creates a container, whose files are in $work/NAME
#   resolve NAME [ALIAS…]              adds its names to the hosts file that all share
#   publish NAME HOST-PORT PORT        forwards a port of localhost to it
#   start NAME [ARGUMENT…]             starts it, with the output in $work/NAME.log
#   inside NAME COMMAND…               runs another command in it
#   healthy NAME                       runs its health check
#   stop NAME [SIGNAL]                 signals it; after SIGTERM, the exit code must be 0
#
# user=ID:GROUP, read_only=yes and volumes="[SOURCE:]PATH…" change how create sets a container up. A
# source is a directory of the container too. host_number=N chooses the last byte of its address.
# shellcheck shell=bash disable=SC2154 # work is the caller's

declare -A dockerfiles=() images=() users=() addresses=() pids=()
helpers=()

fail() {
	echo "FAILED: $*"
	exit 1
}

# await NAME COMMAND… waits until the command succeeds, and fails if the container exits first.
await() {
	local name=$1 deadline=$((SECONDS + 90))
	shift
	until "$@" >"$work/awaited" 2>&1; do
		if ! kill -0 "${pids[$name]}" 2>/dev/null || ((SECONDS > deadline)); then
			fail "$name: $*: $(cat "$work/awaited" "$work/$name.log")"
		fi
		sleep 0.1
	done
}

start_engine() {
	ip link set lo up
	ip link add containers type bridge
	ip address add 10.0.0.1/24 dev containers
	ip link set containers up
	echo '127.0.0.1 localhost' >"$work/hosts"
	chmod 644 "$work/hosts"
	mount --bind "$work/hosts" /etc/hosts
	mkdir -p /run/netns
	mount -t tmpfs netns /run/netns
}

stop_engine() {
	local name
	for name in "${!pids[@]}"; do stop "$name" KILL 2>/dev/null || true; done
	kill "${helpers[@]}" 2>/dev/null || true
	wait 2>/dev/null
}

# directive IMAGE NAME prints the arguments of a directive in the last stage of the Dockerfile.
directive() { sed -n "/^FROM scratch/,\$ s/^$2 //p" "${dockerfiles[$1]}"; }

build() {
	local line
	dockerfiles[$1]=$2
	line=$(sed -n 's/^RUN \(.*go build\)/\1/p' "$2")
	bash -euc "${line//\/image/$work/$1.image}"
	if [[ $(directive "$1" COPY) =~ --chown=([0-9:]+) ]]; then
		chown -R "${BASH_REMATCH[1]}" "$work/$1.image"
	fi
}

create() {
	local name=$1 image=$2 root=$work/$1 number=${host_number:-$((${#images[@]} + 2))}
	shift 2
	images[$name]=$image addresses[$name]=10.0.0.$number users[$name]=${user:-$(directive "$image" USER)}
	cp -al "$work/$image.image" "$root"
	if [[ -d $root/etc ]]; then # scripts change files there in place
		rm -r "${root:?}/etc"
		cp -a "$work/$image.image/etc" "$root"
	fi
	mkdir -p "$root"/{etc,proc,dev}
	mkdir -m 1777 "$root/dev/shm"
	touch "$root"/dev/{null,urandom}
	ln "$work/hosts" "$root/etc/hosts"
	[[ ! ${read_only-} ]] || touch "$root.read-only"
	echo "$(directive "$image" VOLUME) ${volumes-}" >"$root.volumes"
	set_environment "$name" "$@"
	ip netns add "$name"
	ip link add "veth$number" master containers up type veth peer name eth0 netns "$name"
	ip -n "$name" -batch - <<<"address add ${addresses[$name]}/24 dev eth0
		link set eth0 up
		link set lo up"
}

set_environment() { # NAME [VARIABLE=…]…
	{
		directive "${images[$1]}" ENV | xargs printf '%s\0'
		(($# == 1)) || printf '%s\0' "${@:2}"
	} >"$work/$1.environment"
}

resolve() { echo "${addresses[$1]} $*" >>"$work/hosts"; }

publish() {
	socat "TCP4-LISTEN:$2,bind=127.0.0.1,fork,reuseaddr,nodelay" "TCP4:${addresses[$1]}:$3,nodelay" 2>/dev/null &
	helpers+=($!)
}

# enter NAME COMMAND… replaces the shell with a command in the container.
enter() {
	local name=$1 root=$work/$1 environment directory
	shift
	mapfile -d '' environment <"$root.environment"
	directory=$(directive "${images[$name]}" WORKDIR)
	# shellcheck disable=SC2016 # the inner shell expands these
	exec nsenter --net="/run/netns/$name" unshare --uts --mount --pid --fork bash -ec '
		root=$1
		hostname "${root##*/}"
		if [[ -e $root.read-only ]]; then
			mount --rbind "$root" "$root"
			for path in data dev/shm; do mount --bind "$root/$path" "$root/$path"; done
			mount -o remount,bind,ro "$root"
		fi
		[[ -e $root.read-only ]] || for path in $(<"$root.volumes"); do mount --bind "$root${path%:*}" "$root${path#*:}"; done
		mount -t proc proc "$root/proc"
		for device in null urandom; do mount --bind "/dev/$device" "$root/dev/$device"; done
		exec env -i "${@:2}"' - "$root" "${environment[@]}" \
		"$(type -P unshare)" --root "$root" --wd "${directory:-/}" --setuid "${users[$name]%:*}" --setgid "${users[$name]#*:}" "$@"
}

inside() { (enter "$@"); }

start() {
	local name=$1 entrypoint command=("${@:2}")
	mapfile -t entrypoint < <(directive "${images[$name]}" ENTRYPOINT | jq -r '.[]')
	((${#command[@]})) || mapfile -t command < <(directive "${images[$name]}" CMD | jq -r '.[]')
	: >"$work/$name.log"
	enter "$name" "${entrypoint[@]}" "${command[@]}" >"$work/$name.log" 2>&1 &
	pids[$name]=$!
}

healthy() {
	local command
	read -ra command < <(directive "${images[$1]}" HEALTHCHECK | sed 's/.* CMD //' | tr -d '[]",')
	inside "$1" "${command[@]}"
}

stop() {
	local code=0
	kill -"${2:-TERM}" "$(pgrep -P "${pids[$1]}")" # the container's first process
	wait "${pids[$1]}" 2>/dev/null || code=$?
	unset "pids[$1]"
	[[ ${2:-TERM} != TERM ]] || ((code == 0)) || fail "$1: exit code $code after SIGTERM: $(<"$work/$1.log")"
}

# logs_of NAME prints the log of a container, or the end of all logs if NAME is a cluster.
logs_of() { cat "$work/$1.log" 2>/dev/null || tail -n 20 "$work"/*.log; }

# round_trip NAME ADDRESS [KCAT-OPTION…] produces the name, and consumes it in a group.
round_trip() {
	local name=$1 kcat=(timeout 60 kcat -b "${@:2}") got
	echo "$name" | "${kcat[@]}" -P -t greetings || fail "$name: could not produce: $(logs_of "$name")"
	got=$("${kcat[@]}" -q -c 1 -X auto.offset.reset=earliest -d cgrp,fetch -G readers greetings 2>"$work/$name.kcat") || true
	[[ $got == "$name" ]] || fail "$name: consumed '$got': $(tail -n 40 "$work/$name.kcat") $(logs_of "$name")"
	echo "ok: $name"
}
