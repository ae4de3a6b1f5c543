# Installs the Helm chart as docs/KUBERNETES.md does, enables every feature in a rolling restart
# under load, and runs the other procedures of that page.
# shellcheck shell=bash disable=SC2154,SC2016 # run and the page set the variables; sed matches backquotes

source "$here/kubernetes.bash"
source "$here/../seaweedfs.bash"
trap 'kill -KILL "${s3_pid-}" 2>/dev/null || true; stop_engine' EXIT
export TMPDIR=$work

chart=(cmd/barnabas/package/chart --set image.name=barnabas:2)
full=(barnabas "${chart[@]}" --values "$here/chart-values.yaml")
bootstrap=barnabas.default.svc:9092 restarts=0

admin() { kubectl exec barnabas-0 -- /barnabas "$@"; }
http() { curl -sS --fail-with-body --noproxy '*' --cacert "$keys/crt" "$@"; }
expect() { [[ $2 == "$3" ]] || fail "$1: got '$2', want '$3'"; } # WHAT GOT WANT

# login USER PASSWORD writes a config file for kcat.
login() {
	printf '%s\n' security.protocol=SASL_SSL sasl.mechanism=SCRAM-SHA-512 "sasl.username=$1" "sasl.password=$2" \
		"ssl.ca.location=$keys/crt" ssl.endpoint.identification.algorithm=https >"$work/$1.conf"
}
kcat_as() { KCAT_CONFIG=$work/$1.conf timeout 600 kcat -q -b $bootstrap "${@:2}"; }

# fails_with TEXT COMMAND… checks that a command fails for the expected reason.
fails_with() {
	if "${@:2}" >"$work/output" 2>&1 || ! grep -qi -- "$1" "$work/output"; then
		fail "${*:2}: want an error with '$1': $(<"$work/output")"
	fi
}

before_restart() {
	expect "ISR sizes before the restart of $1" \
		"$(kcat_as admin -L -J -t orders | jq -c '[.topics[].partitions[].isrs | length] | unique')" '[3]'
}

after_restart() {
	kill -0 "$producer" || fail "no load during the restart of $1: $(tail "$work/producer.log")"
	((++restarts < 3)) || touch "$work/produced" # ends the load
}

has_all_records() {
	kcat_as admin -C -e -t orders -X fetch.wait.max.ms=10 -X queued.min.messages=10000000 -f '%k\n' | sort -n | cmp - <(seq "$(<"$work/produced")") || fail "$1: records are lost or duplicated"
	echo "ok: $1; $(<"$work/produced") records"
}

# The defaults.
eval "$(sed -n '/^```sh/,/^```$/ { /^```/!p }' docs/KUBERNETES.md)"
login admin "$(secret barnabas admin-password)"
printf '%s\n' security.protocol=SSL ssl.truststore.location=/etc/barnabas/ca.crt >"$work/barnabas-0/anonymous"
for number in 9092 9093 9094; do
	fails_with TLS admin cluster quorum -b barnabas-1.barnabas.default.svc:$number --command-config=
	fails_with authentication admin cluster quorum -b barnabas-1.barnabas.default.svc:$number --command-config /anonymous
done
fails_with 401 http https://barnabas.default.svc:9644/metrics
echo "ok: by default, every port requires TLS and authentication"

generate_load() {
	local count=0 padding
	padding=$(printf %0500d 0)
	while [[ -d $work && ! -e $work/produced ]]; do
		seq -f "%.0f:$padding" $((count + 1)) $((count += 500))
		sleep 0.1
	done
	echo $count >"$work/produced"
}
kcat -F "$work/admin.conf" -b $bootstrap -P -E -t orders -K : -X enable.idempotence=true -X reconnect.backoff.max.ms=500 \
	< <(generate_load) 2>"$work/producer.log" &
producer=$!
helpers+=("$producer")

# renew SERIAL issues a certificate that also covers the external addresses.
renew() {
	openssl req -x509 -CA "$keys/crt" -CAkey "$keys/key" -key "$work/server.key" -subj /CN=renewed -set_serial "$1" \
		-addext "subjectAltName=$(printf DNS:%s, {,\*.}barnabas.default.svc barnabas-registry.default.svc)DNS:localhost" |
		cat "$work/server.key" - >"$work/combined.pem"
	kubectl create secret generic renewed --from-file={tls-combined.pem="$work/combined.pem",ca.crt="$keys/crt"}
}
renew 1
kubectl create secret generic barnabas --from-literal={registry-password=cup,console-password=jug,console-token=lid,metrics-token=tray}
kubectl create secret generic billing --from-literal=password='tea"po\t,$1'
kubectl create secret generic s3 --from-literal={AWS_ACCESS_KEY_ID="$s3_id",AWS_SECRET_ACCESS_KEY="$s3_secret"}
start_s3 9000
socat TCP4-LISTEN:9000,bind=10.0.0.1,fork,reuseaddr TCP4:127.0.0.1:9000 2>/dev/null &
helpers+=($!)

stop barnabas-1 KILL
for pod in barnabas-{0,2}; do
	! probe "$pod" readinessProbe >/dev/null 2>&1 || fail "$pod is ready while another broker is down"
	probe "$pod" livenessProbe >/dev/null || fail "$pod is not live while another broker is down"
done
fails_with under-replicated helm upgrade "${full[@]}"
start_broker barnabas-1
await_ready barnabas-1
echo "ok: while a broker is down, no pod is ready and an upgrade fails"

helm upgrade "${full[@]}"
expect restarts $restarts 3
wait $producer || fail "the producer failed: $(tail "$work/producer.log")"
has_all_records "rolling restart under load"

# The features.
expect racks "$(admin cluster status --output json | jq -r '.rack // empty' | xargs)" 'zone-0 zone-1 zone-2'
while read -r pod number target; do
	publish "$pod" "$number" "${ports[$pod/$target]}"
done < <(objects Service '.spec | select(.type) | "\(.selector[]) \(.ports[0].port) \(.ports[0].targetPort)"')
login billing "$(secret billing password)"
round_trip external localhost:31000 -q -F "$work/billing.conf"
expect "external addresses" "$(kcat_as billing -b localhost:31001 -L -J | jq -r '.brokers[].name' | sort | xargs)" \
	"$(echo localhost:3100{0,1,2})"
fails_with authorization kcat_as billing -v -P -t orders <<<denied

admin topic create archive --config remote.storage.enable=true --config local.retention.ms=1000
seq 3 | kcat_as admin -P -t archive
is_evicted() { sleep 1 && admin topic describe archive --output json | grep '"local_start":3'; }
await barnabas-0 is_evicted
expect "tiered records" "$(kcat_as admin -C -e -t archive | xargs)" '1 2 3'

register=(http --json '{"schema":"\"int\""}' https://barnabas-registry.default.svc:8081/subjects/greetings-value/versions)
fails_with 401 "${register[@]}"
expect "schema ID" "$("${register[@]}" --user "billing:$(secret billing password)" | jq .id)" 1

console=http://barnabas-console.default.svc:9580/api
fails_with 401 http $console/topics
await barnabas-console http --oauth2-bearer lid $console/subjects # Go caches the hosts file
for view in cluster topics groups transactions acls 'records?name=greetings' 'group?name=readers'; do
	expect "problems of the console's $view" "$(http --oauth2-bearer lid "$console/$view" | jq -c '.error // .warnings')" null
done
http --oauth2-bearer lid --json '{"name":"notes"}' $console/topics >/dev/null

read -r scheme host target name key < <(objects PodMonitor \
	'.spec.podMetricsEndpoints[] | [.scheme, .tlsConfig.serverName, .port, (.authorization.credentials | .name, .key)] | @tsv')
http --oauth2-bearer "$(secret "$name" "$key")" "$scheme://$host:${ports[barnabas-0/$target]}/metrics" |
	grep -x 'barnabas_ready 1' >/dev/null || fail "the PodMonitor's endpoint has no metrics"
echo "ok: racks, ACLs, tiered storage, the registry, the console and metrics"
for pod in barnabas-{console,registry}; do stop "$pod"; done
full+=(--set "registry.enabled=false,console.enabled=false")

# A renewed certificate, a new password and a fourth broker need no restart.
renew 2
prepare barnabas-0 0
kubectl create secret generic billing --from-literal=password=kettle
helm upgrade "${full[@]}" --set replicas=4
fails_with authentication kcat_as billing -v -L -m 2
login billing kettle
kcat_as billing -L >/dev/null
is_renewed() { sleep 1 && openssl s_client -connect barnabas-0:9092 </dev/null | openssl x509 -noout -serial | grep -x serial=02; }
await barnabas-0 is_renewed
admin cluster reassign --yes >/dev/null
admin cluster status --output json | jq -se 'any(.broker == 3 and .replicas > 0)' >/dev/null || fail "broker 3 has no replicas"
admin config alter --broker 3 --set 'cordoned.log.dirs=*'
admin cluster reassign --drain 3 --yes >/dev/null
helm upgrade "${full[@]}"
admin cluster unregister 3
expect restarts $restarts 3
has_all_records "renewal, password change and scaling"

# An upgrade with an invalid config stalls at its first pod.
render "${full[@]}" --set 'config.num\.partitions=many' >"$work/release.json"
stop barnabas-2
fails_with num.partitions run_job barnabas-2 "$(objects StatefulSet .spec.template)"
helm upgrade "${full[@]}" --no-hooks
expect restarts $restarts 3

kubectl create secret generic barnabas --from-literal=admin-password=saucer
for pod in barnabas-{0,1,2}; do stop "$pod"; done
apply_stateful_set
login admin saucer
has_all_records "a corrected upgrade, and a new admin password"
for pod in barnabas-{0,1,2}; do stop "$pod" KILL; done

kubectl create secret generic plain --from-literal=console-token=lid
helm install plain "${chart[@]}" --set 'replicas=1,voters=1,racks.enabled=true,racks.byBroker={a}' \
	--set tls.enabled=false,auth.enabled=false,registry.enabled=true,console.enabled=true
await plain-console http --oauth2-bearer lid http://plain-console.default.svc:9580/api/subjects
expect rack "$(kubectl exec plain-0 -- /barnabas cluster status --output json | jq -r '.rack // empty')" a
round_trip plain plain.default.svc:9092
