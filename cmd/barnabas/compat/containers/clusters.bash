# Runs three brokers with the environments of the compose file, three with those of the
# Kubernetes manifest, and three nodes of the drop-in image. No host name resolves until they are
# waiting.
# shellcheck shell=bash disable=SC2154,SC2016 # run sets the variables; jq expands its own

compose=cmd/barnabas/package/compose.yaml manifest=cmd/barnabas/package/kubernetes.yaml

services=$(yq .services $compose)
mapfile -t brokers < <(jq -r 'keys[]' <<<"$services")
for name in "${brokers[@]}"; do
	mapfile -t variables < <(jq -r --arg name "$name" '.[$name].environment | to_entries[] | "\(.key)=\(.value)"' <<<"$services")
	IFS=: read -r _ host_port container_port < <(jq -r --arg name "$name" '.[$name].ports[0]' <<<"$services")
	create "$name" small "${variables[@]}"
	publish "$name" "$host_port" "$container_port"
	start "$name"
done

container=$(yq 'select(.kind == "StatefulSet") | .spec.template.spec.containers[0]' $manifest)
pods=(barnabas-{0,1,2}) domain=barnabas.default.svc
for name in "${pods[@]}"; do
	# As the kubelet does: fill in the pod's fields, and expand $(NAME) with earlier variables.
	mapfile -t variables < <(jq -r --arg name "$name" '
		{"metadata.name": $name, "metadata.namespace": "default", "metadata.labels[\u0027apps.kubernetes.io/pod-index\u0027]": $name[-1:]} as $fields
		| reduce .env[] as $v ({}; . as $earlier
			| .[$v.name] = ($v.value // $fields[$v.valueFrom.fieldRef.fieldPath] | gsub("\\$\\((?<name>\\w+)\\)"; $earlier[.name])))
		| to_entries[] | "\(.key)=\(.value)"' <<<"$container")
	read_only=yes create "$name" small "${variables[@]}"
	start "$name"
done

# probe POD PROBE sends the request of a probe.
probe() {
	curl -fsS --noproxy '*' "http://${addresses[$1]}:$(jq -r --arg probe "$2" \
		'.[$probe].httpGet as $get | "\(.ports[] | select(.name == $get.port).containerPort)\($get.path)"' <<<"$container")"
}
waits_for() { { healthy "$1" 2>&1 || true; } | grep "$2"; }

# A controller and two brokers bind their listeners to their own names. The first broker waits for
# the second to create their topic.
shared=(
	KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka1:9093 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER CLUSTER_ID=4L6g3nShT-eMCtK--X86sw
	KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0 BARNABAS_TOPICS=greetings:1:2
)
create kafka1 kafka "${shared[@]}" KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=controller KAFKA_LISTENERS=CONTROLLER://kafka1:9093
for id in 2 3; do
	create kafka$id kafka "${shared[@]}" KAFKA_NODE_ID=$id KAFKA_PROCESS_ROLES=broker KAFKA_LISTENERS=PLAINTEXT://kafka$id:9092
done
start kafka1
start kafka2
await kafka1 grep -q 'waiting for a host name to resolve' "$work/kafka1.log"
for name in "${brokers[@]}" "${pods[@]}"; do
	await "$name" waits_for "$name" 'lookup '
done
for name in "${pods[@]}"; do
	probe "$name" livenessProbe >/dev/null || fail "$name is not live while it waits"
	! probe "$name" readinessProbe >/dev/null 2>&1 || fail "$name is ready without a quorum"
done

for name in kafka{1,2,3} "${brokers[@]}"; do resolve "$name"; done
for name in "${pods[@]}"; do resolve "$name" "$name.$domain"; done
await kafka2 waits_for kafka2 'cannot create the declared topic'
start kafka3
for name in kafka{1,2,3} "${brokers[@]}"; do await "$name" healthy "$name"; done
for name in "${pods[@]}"; do await "$name" probe "$name" readinessProbe; done
round_trip kafka2 kafka2:9092

# At least two of the three controllers of the compose file are followers.
quorum=(inside kafka2 /opt/kafka/bin/kafka-metadata-quorum.sh)
for option in --bootstrap-server=kafka2:9092 --bootstrap-controller={kafka1,broker{1,2,3}}:9093; do
	status=$("${quorum[@]}" "$option" describe --status)
	[[ $status =~ LeaderId:\ +[123].*CurrentVoters:\ +'[{"id": 1' ]] || fail "kafka-metadata-quorum $option: $status"
done
! "${quorum[@]}" --bootstrap-server kafka2:9092 describe --replication 2>/dev/null || fail "--replication is accepted"
stop kafka1
"${quorum[@]}" --bootstrap-server kafka2:9092 describe --status >"$work/status" &
waiting=$!
! inside kafka2 barnabas cluster quorum -b kafka2:9092 2>/dev/null || fail "the quorum has a leader while its only voter is down"
start kafka1
wait $waiting || fail "kafka-metadata-quorum did not wait for a leader"
grep -qx 'ClusterId: *4L6g3nShT-eMCtK--X86sw' "$work/status" || fail "kafka-metadata-quorum: $(<"$work/status")"
echo "ok: kafka-metadata-quorum"

replicas=$(kcat -L -J -b localhost:29092 | jq -c '[.topics[] | select(.topic == "orders").partitions[].replicas | length]')
[[ $replicas == '[3,3,3]' ]] || fail "replicas of the declared topic: got $replicas, want [3,3,3]"
round_trip compose localhost:19092 &
concurrent=$! # both wait for the initial rebalance delay
round_trip kubernetes "barnabas-0.$domain:9092"
wait $concurrent

# A restart loses nothing, and declaring the topic again changes nothing.
for name in broker2 barnabas-1; do
	stop $name
	start $name
	await $name healthy $name
done
[[ $(kcat -C -e -q -b broker2:9092 -t greetings) == compose ]] || fail "compose: the record is lost"
[[ $(kcat -C -e -q -b "barnabas-1.$domain:9092" -t greetings) == kubernetes ]] || fail "kubernetes: the record is lost"
echo "ok: the clusters waited for their host names, and survive a broker's restart"
