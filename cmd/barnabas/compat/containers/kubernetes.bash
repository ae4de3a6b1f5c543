# Stands in for Kubernetes on top of engine.bash, as far as the Helm chart needs it. There is one
# release at a time, in the namespace default.
#
#   kubectl create secret generic NAME --from-file=KEY=PATH… --from-literal=KEY=VALUE…
#   kubectl exec POD -- COMMAND…
#   helm install|upgrade NAME CHART [OPTION…]   renders the chart, runs its workloads, and waits
#   start_broker POD                            starts a pod of the StatefulSet on its old volume
#   probe POD PROBE                             runs a probe once
#
# A rolling update calls the caller's before_restart and after_restart. It continues at the first
# successful readiness probe, which is earlier than Kubernetes would.
# shellcheck shell=bash disable=SC2154,SC2016 # run sets the variables; jq expands its own

declare -A templates=() # by pod
# shellcheck disable=SC2034 # the caller reads ports
declare -A probes=() ports=() # by POD/NAME
echo '{}' >"$work/secrets.json"

kubectl() {
	local option pair source
	case $1 in
	exec) inside "$2" "${@:4}" ;;
	create)
		for option in "${@:5}"; do
			pair=${option#*=} source=--arg
			[[ $option != --from-file=* ]] || source=--rawfile
			jq --arg name "$4" --arg key "${pair%%=*}" $source value "${pair#*=}" '.[$name][$key] = $value' \
				"$work/secrets.json" >"$work/secrets.new"
			mv "$work"/secrets.{new,json}
		done
		;;
	*) fail "kubectl $1 is not supported" ;;
	esac
}

secret() { jq -er --arg name "$1" --arg key "$2" '.[$name][$key]' "$work/secrets.json"; }

# objects KIND FILTER applies a filter to the release's objects of one kind.
objects() { jq -cr ".[] | select(.kind == \"$1\") | $2" "$work/release.json"; }

# prepare POD INDEX sets up the variables and files of a container, counting init containers first.
# It sets arguments.
prepare() {
	local pod=$1 assignments user variables mount group mode files i
	assignments=$(jq -r --arg pod "$pod" --argjson index "$2" --slurpfile secrets "$work/secrets.json" \
		--slurpfile release "$work/release.json" -f "$here/kubelet.jq" <<<"${templates[$pod]}") || fail "cannot start $pod"
	eval "$assignments"
	[[ ${images[$pod]-} ]] || user=$user read_only=yes create "$pod" small
	set_environment "$pod" "${variables[@]}"
	mount=$work/$pod$mount
	rm -rf "$mount"
	mkdir -p "$mount/..data"
	for ((i = 0; i < ${#files[@]}; i += 2)); do printf %s "${files[i + 1]}" >"$mount/..data/${files[i]}"; done
	ln -rs "$mount"/..data/* "$mount" # as in Kubernetes, each file is a link
	chgrp "$group" "$mount"/*
	chmod "$(printf %o "$mode")" "$mount"/*
}

start_container() { # POD INDEX
	local arguments
	prepare "$1" "$2"
	start "$1" "${arguments[@]}"
}

start_broker() {
	local domain
	domain=$(objects StatefulSet .spec.serviceName).default.svc
	templates[$1]=$(objects StatefulSet .spec.template)
	start_container "$1" 0
	resolve "$1" "$1.$domain" "$domain"
}

probe() {
	local words
	read -ra words <<<"${probes[$1/$2]}"
	case ${words[0]} in
	exec) inside "$1" "${words[@]:1}" ;;
	tcp) nc.openbsd -z "${addresses[$1]}" "${words[1]}" ;;
	*) curl -fsS --insecure --noproxy '*' "${words[0]}://${addresses[$1]}:${words[1]}" ;; # the kubelet verifies no certificate
	esac
}

# await_ready POD polls less often than await, because each probe starts a container.
await_ready() { await "$1" probe_or_pause "$1"; }
probe_or_pause() { probe "$1" readinessProbe || { sleep 0.4 && false; }; }

# run_job POD TEMPLATE runs the containers in order, once. An empty template means no Job.
run_job() {
	local index code=0
	templates[$1]=$2
	for index in $(jq '.spec | .initContainers + .containers | keys[]' <<<"$2"); do
		start_container "$1" "$index"
		wait "${pids[$1]}" || code=$?
		unset "pids[$1]"
		((code == 0)) || { cat "$work/$1.log" && return $code; }
	done
}

apply_stateful_set() {
	local name replicas template id hosts
	read -r name replicas template < <(objects StatefulSet '"\(.metadata.name) \(.spec.replicas) \(.spec.template)"')
	for ((id = 0; id < replicas; id++)); do [[ ${pids[$name-$id]-} ]] || start_broker "$name-$id"; done
	while [[ ${pids[$name-$id]-} ]]; do
		hosts=$(grep -v " $name-$id " "$work/hosts")
		echo "$hosts" >"$work/hosts" # in place, because the containers have links to it
		stop "$name-$((id++))"
	done
	for ((id = replicas - 1; id >= 0; id--)); do
		if [[ ${templates[$name-$id]} != "$template" ]]; then
			before_restart "$name-$id"
			stop "$name-$id"
			start_broker "$name-$id"
			await_ready "$name-$id"
			after_restart "$name-$id"
		else
			await_ready "$name-$id"
		fi
		probe "$name-$id" livenessProbe >/dev/null || fail "$name-$id is ready, but not live"
	done
}

# apply_deployments runs one pod of each Deployment, under the name of its Service.
apply_deployments() {
	local name template
	while read -r name template; do
		[[ ${templates[$name]-} != "$template" ]] || continue
		[[ ! ${pids[$name]-} ]] || stop "$name"
		templates[$name]=$template
		start_container "$name" 0
		resolve "$name" "$name.default.svc"
		await_ready "$name"
	done < <(objects Deployment '"\(.metadata.name) \(.spec.template)"')
}

# render NAME CHART [OPTION…] prints the objects as a JSON array.
render() { command helm template --namespace default --kube-version 1.35.0 "$@" | yq -s .; }

helm() {
	local hook='.metadata.annotations["helm.sh/hook"]'
	render "${@:2}" >"$work/next.json" || fail "helm $*"
	if [[ $1 == upgrade ]]; then # the hook sees the previous ConfigMap
		run_job hook "$(jq -c ".[] | select($hook == \"pre-upgrade\").spec.template" "$work/next.json")" || return
	fi
	mv "$work"/{next,release}.json
	apply_stateful_set
	run_job job "$(objects Job "select($hook | not).spec.template")" || fail "the Job failed"
	apply_deployments
}
