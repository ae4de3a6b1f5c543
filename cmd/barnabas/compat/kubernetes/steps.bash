# The steps and checks of which the scenarios consist.
# shellcheck shell=bash disable=SC2154,SC2016 # run and the manual set the variables; sed matches backquotes

use_release() { # 0.9|current
	package=cmd/barnabas/package image=barnabas:$1
	[[ $1 == current ]] || package=$work/$1/$package
}
use_release "${RELEASE:-current}"
bootstrap=barnabas.default.svc:9092
values=() # for each upgrade

# diagnose shows, among other things, which step a Pending pod awaits: the binding of its claim, the
# scheduler (it has no node), or kubelet.py.
diagnose() {
	local get=(kubectl get --request-timeout 10s) pod
	"${get[@]}" pods -o wide || true
	"${get[@]}" persistentvolumeclaims,persistentvolumes || true
	for pod in $("${get[@]}" pods --field-selector status.phase=Pending -o 'jsonpath={.items[*].metadata.name}'); do
		echo "==> the events of $pod <=="
		"${get[@]}" events --field-selector "involvedObject.name=$pod" || true
	done
	tail -n 8 "$work"/{events,*.log,api/*.log} | cut -c 1-240
}

expect() { [[ $2 == "$3" ]] || fail "$1: got '$2', want '$3'"; } # WHAT GOT WANT

eventually() {
	local deadline=$((SECONDS + 240))
	until "$@" >"$work/awaited" 2>&1; do
		((SECONDS < deadline)) || fail "$*: $(<"$work/awaited")"
		sleep 3
	done
}

# fails_with TEXT COMMAND… checks that a command fails for the expected reason.
fails_with() {
	if "${@:2}" >"$work/output" 2>&1 || ! grep -qi -- "$1" "$work/output"; then
		fail "${*:2}: want an error with '$1': $(<"$work/output")"
	fi
}

# manual HEADING runs the commands in that section of the manual, for the release under test.
manual() {
	local commands
	commands=$(sed -n "/^#* $1\$/,/^##/p" docs/KUBERNETES.md | sed -n '/^```sh/,/^```$/ { /^```/!p }')
	[[ $commands ]] || fail "the manual has no commands under '$1'"
	commands=${commands//cmd\/barnabas\/package/$package}
	eval "${commands//registry.example.com\/barnabas:[12]/$image}" >"$work/manual.log" 2>&1
}

admin() { kubectl exec barnabas-1 -- /barnabas "$@"; }
secret() { kubectl get secret "$1" -o "jsonpath={.data.$2}" | base64 -d; }
put_secret() { kubectl create secret generic "$@" --dry-run=client -o json | kubectl apply --server-side --force-conflicts -f - >/dev/null; }
upgrade() { helm upgrade barnabas "$package/chart" --set "image.name=$image" "${values[@]}" "$@" >/dev/null; }
evict() { kubectl create --raw "/api/v1/namespaces/default/pods/$1/eviction" -f - <<<"{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}}"; }

# hook_rejects TEXT OPTION… checks that the hook fails an upgrade for the expected reason.
hook_rejects() {
	rm -f "$work"/barnabas-check-*.log
	fails_with 'pre-upgrade hooks failed' upgrade "${@:2}"
	grep -q -- "$1" "$work"/barnabas-check-*.log || fail "the hook's output lacks '$1'"
}

# ready_brokers IDS reports whether exactly these brokers' pods are ready.
ready_brokers() {
	kubectl get pods -l statefulset.kubernetes.io/pod-name -o json |
		jq -r '.items[] | select(any(.status.conditions[]?; .type == "Ready" and .status == "True")).metadata.name[-1:]' | xargs | grep -x "$1"
}

await_rollout() {
	kubectl rollout status statefulset/barnabas --timeout 5m >/dev/null
	eventually admin cluster status
}

# expect_stops IDS checks which brokers have stopped since the last call, and that no two were down at once.
expect_stops() {
	local most
	most=$(awk '$2 == "down" { down[$1] = 1; if (++n > most) most = n } $2 == "up" { n -= down[$1] } END { print most + 0 }' "$work/events")
	((most <= 1)) || fail "brokers down at once: got $most, want at most 1"
	expect "stopped brokers" "$(sed -n 's/barnabas-\(.*\) down/\1/p' "$work/events" | xargs)" "$1"
	forget_stops
}
forget_stops() { : >"$work/events"; }

# login USER PASSWORD writes a config file for kcat.
login() {
	printf '%s\n' security.protocol=SASL_SSL sasl.mechanism=SCRAM-SHA-512 "sasl.username=$1" "sasl.password=$2" \
		"ssl.ca.location=$keys/crt" ssl.endpoint.identification.algorithm=https >"$work/$1.conf"
}
kcat_as() { KCAT_CONFIG=$work/$1.conf timeout 1800 kcat -q -b $bootstrap "${@:2}"; }

install_under_load() {
	manual Install
	login admin "$(secret barnabas admin-password)"
	start_load
}

padding=$(printf %0500d 0)
records() { seq -f "%.0f:$padding" "$@"; }

generate_load() {
	local count=0
	while [[ ! -e $work/produced ]]; do
		records $((count + 1)) $((count += 200))
		sleep 0.5
	done
	echo $count >"$work/produced"
}

start_load() {
	generate_load | kcat_as admin -P -E -t orders -K : -X enable.idempotence=true -X reconnect.backoff.max.ms=500 2>"$work/producer.log" &
	producer=$!
}

# verify_records WHAT ends the load, and checks that each record is stored once, and in order.
verify_records() {
	if [[ ! -e $work/produced ]]; then
		touch "$work/produced"
		wait "$producer" || fail "the producer failed"
	fi
	kcat_as admin -C -e -t orders -X fetch.wait.max.ms=10 -X queued.min.messages=10000000 -f '%p %k %s\n' |
		awk '$2 > last[$1] { last[$1] = $2; print $2 ":" $3; next } { print "out of order" }' |
		sort -n | cmp - <(records "$(<"$work/produced")") || fail "$1: records are lost, duplicated or reordered"
	echo "ok: $1; $(<"$work/produced") records"
}
