# The scenarios in which brokers are replaced. Each runs under load, and verifies every record.
# shellcheck shell=bash disable=SC2154,SC2034 # the variables belong to run and steps.bash

scenario_from_0.9() {
	use_release 0.9
	install_under_load
	use_release current
	manual 'Replace the pods yourself'
	await_rollout
	expect_stops '2 1 0'
	helm rollback barnabas 1 >/dev/null
	await_rollout
	expect_stops '2 1 0'
	verify_records "an upgrade from release 0.9, and its rollback"
}

# restart_with_slow_replica COMMAND… checks that the rolling restart which the command begins, and
# evictions, wait for a broker that serves but has not caught up.
restart_with_slow_replica() {
	admin config alter --topic orders --set 'follower.replication.throttled.replicas=*' >/dev/null
	admin config alter --broker 2 --set follower.replication.throttled.rate=1 >/dev/null
	"$@" >/dev/null
	eventually grep 'barnabas-2 down' "$work/events"
	sleep 50 # several probes, and more than a fixed delay of 30 s
	expect_stops 2
	kubectl exec barnabas-2 -- /barnabas health >/dev/null
	ready_brokers '0 1' >/dev/null || fail "want only brokers 0 and 1 ready while broker 2 catches up"
	fails_with 'disruption budget' evict barnabas-0
	admin config alter --broker 2 --unset follower.replication.throttled.rate >/dev/null
	await_rollout
	expect_stops '1 0'
}

scenario_rolling_update() {
	install_under_load
	restart_with_slow_replica upgrade --set 'config.num\.partitions=4'
	upgrade --set 'config.num\.partitions=4'
	expect "broker configs that remain" "$(kubectl get configmaps -o name | grep -c brokers)" 1
	manual 'Grow the volumes'
	await_rollout
	expect sizes "$(kubectl get statefulsets,pvc -o 'jsonpath={..spec.resources.requests.storage}')" '50Gi 50Gi 50Gi 50Gi'
	expect_stops ''
	verify_records "a rolling update, and larger volumes"
}

scenario_manifest() {
	sed "s/image: barnabas/image: $image/" "$package/kubernetes.yaml" | kubectl apply -f - >/dev/null
	await_rollout
	admin topic create orders --partitions 6 >/dev/null
	touch "$work/admin.conf"
	start_load
	restart_with_slow_replica kubectl rollout restart statefulset/barnabas
	kubectl set env statefulset/barnabas BARNABAS_NUM_PARTITIONS=many >/dev/null
	eventually grep 'num.partitions.*many' "$work/barnabas-2.log"
	kubectl rollout undo statefulset/barnabas >/dev/null
	await_rollout
	expect_stops 2
	verify_records "a rolling update of kubernetes.yaml, a bad value and its rollback"
}

scenario_bad_value() {
	local bad=(--set 'config.log\.retention\.hours=one week')
	install_under_load
	upgrade "${bad[@]}" --no-hooks
	eventually grep 'one week' "$work/barnabas-2.log"
	kubectl exec barnabas-0 -- /barnabas config show --config /etc/barnabas/barnabas-0.properties >/dev/null ||
		fail "the bad value has reached broker 0"
	kubectl get configmap "$(kubectl get pod barnabas-0 -o 'jsonpath={..configMap.name}')" >/dev/null
	helm rollback barnabas >/dev/null
	await_rollout
	expect_stops 2
	hook_rejects 'one week' "${bad[@]}"
	hook_rejects 'node 2 is a voter' --set voters=1
	hook_rejects 'connection closed' --set tls.enabled=false
	expect_stops ''

	# The hook cannot know that a limit is too low. The reversal passes, whichever broker has failed.
	echo 'barnabas-1 1Gi' >"$work/out-of-memory"
	upgrade --set resources.limits.memory=1Gi,resources.requests.memory=1Gi
	eventually grep 'barnabas-1 down' "$work/events"
	eventually ready_brokers '0 2'
	upgrade
	await_rollout
	[[ $kubernetes != 1.37 ]] || expect_stops '2 1 2'
	verify_records "bad values and their reversal"
}

scenario_broken_broker() {
	install_under_load
	echo 'barnabas-0 2Gi' >"$work/out-of-memory"
	eventually ready_brokers '1 2'
	sleep 20 # several probes
	ready_brokers '1 2' >/dev/null || fail "a broken broker makes the others unready"
	fails_with 'disruption budget' evict barnabas-1
	evict barnabas-0 >/dev/null
	if [[ $kubernetes == 1.37 ]]; then
		upgrade --set resources.limits.memory=4Gi
	else
		hook_rejects 'while broker 0 is down' --set resources.limits.memory=4Gi
		manual 'Repair a broker'
	fi
	await_rollout
	expect_stops '0 2 1'

	printf '%s 4Gi\n' barnabas-{0,1,2} >"$work/out-of-memory"
	eventually ready_brokers ''
	upgrade --set resources.limits.memory=8Gi
	[[ $kubernetes == 1.37 ]] || kubectl delete pod barnabas-{0,1} >/dev/null
	await_rollout
	verify_records "the repair of broker 0, and of all brokers"
}

scenario_scale_down() {
	local id
	install_under_load
	upgrade --set replicas=5
	await_rollout
	admin cluster reassign --yes &>"$work/reassign.log"
	hook_rejects 'broker 4 would be removed' --set replicas=3
	expect_stops ''
	upgrade --set replicas=3 --no-hooks
	eventually ready_brokers '0 1 2'
	upgrade --set replicas=5
	await_rollout
	for id in 3 4; do admin config alter --broker $id --set 'cordoned.log.dirs=*' >/dev/null; done
	admin cluster reassign --drain 3,4 --yes &>"$work/reassign.log"
	upgrade --set replicas=3
	for id in 3 4; do eventually admin cluster unregister $id; done
	await_rollout
	! grep 'barnabas-[012] down' "$work/events" || fail "scaling has restarted a broker"
	verify_records "a scale-down, with and without draining"
}
