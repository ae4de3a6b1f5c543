# The scenarios for the chart's features.
# shellcheck shell=bash disable=SC2154,SC2034,SC2016 # the variables belong to run and steps.bash; a password has a $

source "$here/../seaweedfs.bash"

http() { curl -sS --fail-with-body --noproxy '*' --cacert "$keys/crt" "$@"; }
has_serial() { openssl s_client -connect "$1" </dev/null | openssl x509 -noout -serial | grep -x "serial=0$2"; }
broker_port() { kubectl get pod barnabas-0 -o "jsonpath={..ports[?(@.name == '$1')].containerPort}"; }

# renew SECRET SERIAL issues a certificate with a new key, which also covers the external addresses.
renew() {
	openssl req -x509 -CA "$keys/crt" -CAkey "$keys/key" -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-keyout "$work/tls.key" -out "$work/tls.crt" -subj /CN=renewed -set_serial "$2" \
		-addext "subjectAltName=$(printf DNS:%s, {,\*.}barnabas.default.svc barnabas-registry.default.svc)DNS:localhost" 2>/dev/null
	cat "$work"/tls.{key,crt} >"$work/tls-combined.pem"
	put_secret "$1" --from-file={"$work"/tls{.key,.crt,-combined.pem},ca.crt="$keys/crt"}
}

scenario_certificate() {
	local address
	install_under_load
	put_secret barnabas --from-literal=registry-password=cup
	upgrade --set registry.enabled=true,registry.replicas=1 --wait --wait-for-jobs
	renew barnabas-tls 2
	for address in barnabas-{0,1,2}.barnabas.default.svc:{9092,9093,9094,9644} barnabas-registry.default.svc:8081; do
		eventually has_serial "$address" 2
	done
	expect_stops ''
	verify_records "a renewed certificate"
}

check_secure_defaults() {
	local number
	printf '%s\n' security.protocol=SSL ssl.truststore.location=/etc/barnabas/ca.crt >"$work/barnabas-1/anonymous"
	echo security.protocol=PLAINTEXT >"$work/barnabas-1/plaintext"
	for number in 9092 9093 9094; do
		fails_with TLS admin cluster quorum -b barnabas-1.barnabas.default.svc:$number --command-config /plaintext
		fails_with authentication admin cluster quorum -b barnabas-1.barnabas.default.svc:$number --command-config /anonymous
	done
	fails_with 401 http https://barnabas.default.svc:9644/metrics
	echo "ok: by default, every port requires TLS and authentication"
}

enable_all_features() {
	renew renewed 1
	put_secret barnabas --from-literal={registry-password=cup,console-password=jug,console-token=lid,metrics-token=tray}
	put_secret billing --from-literal=password='tea"po\t,$1'
	put_secret s3 --from-literal={AWS_ACCESS_KEY_ID="$s3_id",AWS_SECRET_ACCESS_KEY="$s3_secret"}
	start_s3 9000
	socat TCP4-LISTEN:9000,bind=10.0.0.1,fork,reuseaddr TCP4:127.0.0.1:9000 2>/dev/null &
	kubectl taint nodes --all brokers:NoSchedule >/dev/null
	# The storage class is fixed, and the definition of a PodMonitor belongs to the Prometheus Operator.
	values=(--values "$here/chart-values.yaml" --set 'storage.className=,metrics.podMonitor=false,external.type=NodePort')
	upgrade --wait --wait-for-jobs
	await_rollout
	expect_stops '2 1 0'
}

check_brokers() {
	local pod number target
	expect racks "$(admin cluster status --output json | jq -r '.rack // empty' | sort | xargs)" 'zone-0 zone-1 zone-2'
	while read -r pod number target; do
		addresses["$pod"]=$pod.barnabas.default.svc
		publish "$pod" "$number" "$(broker_port "$target")"
	done < <(kubectl get services -o json | jq -r '.items[].spec | select(.type == "NodePort") | [.selector[], (.ports[] | .nodePort, .targetPort)] | @tsv')
	login billing "$(secret billing password)"
	round_trip external localhost:31000 -q -F "$work/billing.conf"
	expect "external addresses" "$(kcat_as billing -b localhost:31001 -L -J | jq -r '.brokers[].name' | sort | xargs)" \
		"$(echo localhost:3100{0,1,2})"
	fails_with authorization kcat_as billing -v -P -t orders <<<denied

	admin topic create archive --config remote.storage.enable=true --config local.retention.ms=1000
	seq 3 | kcat_as admin -P -t archive
	is_evicted() { admin topic describe archive --output json | grep '"local_start":3'; }
	eventually is_evicted
	expect "tiered records" "$(kcat_as admin -C -e -t archive | xargs)" '1 2 3'
}

check_http_services() {
	local register console view scheme host target name key
	register=(http --json '{"schema":"\"int\""}' https://barnabas-registry.default.svc:8081/subjects/greetings-value/versions)
	fails_with 401 "${register[@]}"
	expect "schema ID" "$("${register[@]}" --user "billing:$(secret billing password)" | jq .id)" 1

	console=http://barnabas-console.default.svc:9580/api
	fails_with 401 http $console/topics
	eventually http --oauth2-bearer lid $console/subjects # Go caches the hosts file
	for view in cluster topics groups transactions acls 'records?name=greetings' 'group?name=readers'; do
		expect "problems of the console's $view" "$(http --oauth2-bearer lid "$console/$view" | jq -c '.error // .warnings')" null
	done
	http --oauth2-bearer lid --json '{"name":"notes"}' $console/topics >/dev/null

	read -r scheme host target name key < <(helm template barnabas "$package/chart" --kube-version 1.37.0 --set image.name=unused \
		--values "$here/chart-values.yaml" --show-only templates/pod-monitor.yaml |
		yq -r '.spec.podMetricsEndpoints[] | [.scheme, .tlsConfig.serverName, .port, (.authorization.credentials | .name, .key)] | @tsv')
	http --oauth2-bearer "$(secret "$name" "$key")" "$scheme://$host:$(broker_port "$target")/metrics" |
		grep -x 'barnabas_ready 1' >/dev/null || fail "the PodMonitor's endpoint has no metrics"
}

# The racks of this scenario need Kubernetes 1.35.
scenario_features() {
	install_under_load
	check_secure_defaults
	enable_all_features
	verify_records "an upgrade that enables every feature, on tainted nodes"
	check_brokers
	check_http_services
	echo "ok: racks, ACLs, tiered storage, the registry, the console and metrics"

	renew renewed 2
	put_secret billing --from-literal=password=kettle
	admin user create ann --out /dev/shm/ann.properties &>/dev/null
	upgrade --set registry.enabled=false,console.enabled=false --wait --wait-for-jobs
	expect users "$(admin user list --output json | jq -r .user | sort | xargs)" 'ann billing'
	fails_with 'no ACL allows' admin acl explain console read orders
	fails_with authentication kcat_as billing -v -L -m 2
	login billing kettle
	kcat_as billing -L >/dev/null
	eventually has_serial $bootstrap 2
	expect_stops ''

	put_secret barnabas --from-literal={admin-password=saucer,metrics-token=tray}
	kubectl delete pod barnabas-{0,1,2} >/dev/null
	await_rollout
	login admin saucer
	verify_records "new passwords, and a renewal with tls.combinedKey"
}

scenario_single_broker() {
	put_secret barnabas --from-literal=console-token=lid
	values=(--set 'replicas=1,voters=1,racks.enabled=true,racks.byBroker={a}' --wait
		--set 'tls.enabled=false,auth.enabled=false,registry.enabled=true,console.enabled=true')
	upgrade --install
	upgrade --set podAnnotations.restart=1
	expect_stops 0
	eventually curl -fsS --noproxy '*' --oauth2-bearer lid http://barnabas-console.default.svc:9580/api/subjects
	expect rack "$(kubectl exec barnabas-0 -- /barnabas cluster status --output json | jq -r '.rack // empty')" a
	round_trip single-broker $bootstrap
}
