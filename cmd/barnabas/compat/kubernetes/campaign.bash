# Runs fuzz/campaign/kubernetes.yaml under the Job controller.
# shellcheck shell=bash disable=SC2154 # run sets the variables

source fuzz/campaign/engines.bash

# write_campaign FLAG… writes the recipe with three small shards.
write_campaign() {
	local IFS=,
	sed -E "s/(: |\/)16\b/\13/; s/--for=8h, --jobs=2/--jobs=1,$*/" fuzz/campaign/kubernetes.yaml >"$work/kubernetes.yaml"
}

# recipe_command N runs the Nth command in the recipe's header.
recipe_command() {
	local command
	command=$(sed -n 's/^#   \(kubectl .*\)/\1/p' fuzz/campaign/kubernetes.yaml | sed -n "$1p")
	(cd "$work" && eval "${command/9h/4m}") >/dev/null
}

job_field() { kubectl get "job/barnabas-$1" -o "jsonpath={.status.$2}"; } # JOB FIELD

# has_block_of STATE SHARD reports whether one of the three shards has finished its first block.
has_block_of() { [[ -e $1/blocks/00000$2.json ]]; }

shard_process() { pgrep -f "^/barnabas sim campaign .*--shard=$1/3"; }

scenario_campaign() {
	local volume=$work/claims/barnabas-campaign shard pod stoppers=()
	kubectl create -f - >/dev/null <<<'{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "shared"}, "spec": {
		"storageClassName": "fast", "capacity": {"storage": "5Gi"}, "accessModes": ["ReadWriteMany"], "hostPath": {"path": "/unused"}}}'
	write_campaign "${campaign_flags[@]}"
	for shard in 1 2; do # freezes the shard in the middle of its work
		(poll has_block_of "$volume/state" "$shard" && kill -STOP "$(shard_process "$shard")") &
		stoppers+=($!)
	done
	recipe_command 1
	wait "${stoppers[@]}"
	kill -KILL "$(shard_process 1)"
	pod=$(kubectl get pods -l batch.kubernetes.io/job-completion-index=2 -o 'jsonpath={.items[0].metadata.name}')
	shard=$(shard_process 2)
	evict "$pod" >/dev/null
	poll grep -qE '^ShdPnd:.*4...$' "/proc/$shard/status" # SIGTERM is pending
	kill -CONT "$shard"

	recipe_command 2
	expect "completed shards" "$(job_field campaign completedIndexes)" 0-2
	expect "pods" "$(compgen -G "$work/barnabas-campaign-*.log" | wc -l)" 5
	expect "failures, without the eviction" "$(job_field campaign failed)" 1
	recipe_command 3
	kubectl wait --for=condition=complete --timeout=2m job/barnabas-report >/dev/null
	[[ -s $volume/report.html && -s $volume/junit.xml ]] || fail "the report job has left no files"
	equals_one_machine "$work/small.image/barnabas" "$volume/state"
	echo "ok: with a killed and an evicted pod, the report equals that of one machine"

	kubectl delete job barnabas-campaign barnabas-report >/dev/null
	write_campaign --seeds=1 # the volume belongs to a campaign with other flags
	recipe_command 1
	recipe_command 2
	expect "reason" "$(job_field campaign 'conditions[0].reason')" PodFailurePolicy
	echo "ok: a usage error fails the job without retries, and ends the wait"
}
