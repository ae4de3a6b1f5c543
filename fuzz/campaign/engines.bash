# What the tests of the distributed engines share. The caller defines fail and $work.
# shellcheck shell=bash disable=SC2154

seeds=180
campaign_flags=("--seeds=$seeds" --minutes=0.02 --brokers=1 --clients=1 --profile=frozen)

# poll COMMAND… waits for a command to succeed, and notices that before a shard can finish.
poll() {
	local deadline=$((SECONDS + 240))
	until "$@" >"$work/polled" 2>&1; do
		((SECONDS < deadline)) || fail "timed out: $*: $(<"$work/polled")"
		sleep 0.02
	done
}

# equals_one_machine BINARY DIR… compares the merged report with that of an unsharded campaign.
equals_one_machine() {
	local results='del(.cpu_ns, (.probes, .pairs).reached_after_cpu_ns)'
	"$1" sim campaign "$work/one-machine" "${campaign_flags[@]}" --jobs 1 --output json >"$work/one-machine.json" 2>/dev/null
	"$1" sim report "${@:2}" --output json >"$work/merged.json" || fail "report: $(jq -c '.outcome, .incomplete' "$work/merged.json")"
	jq -e ".seeds == $seeds" "$work/merged.json" >/dev/null || fail "the merged report lacks seeds"
	diff <(jq "$results" "$work/one-machine.json") <(jq "$results" "$work/merged.json") || fail "the reports differ"
}
