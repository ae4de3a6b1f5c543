# Sourced by the jobs that run three broker processes on fixed ports, in a network namespace.
# shellcheck shell=bash disable=SC2034 # the jobs read brokers

brokers=()

await() {
	local deadline=$((SECONDS + 300))
	until "$@" >awaited.log 2>&1; do
		if ((SECONDS > deadline)) || grep -qsE '^Exception in thread|\[ERROR\]|Task is being killed' flink.log connect.log; then
			tail -n 30 ./*.log
			echo "FAILED: waiting for: $*"
			exit 1
		fi
		sleep 1
	done
}

start_broker() {
	barnabas start --data "broker$1" --set "node.id=$1" --set min.insync.replicas=2 --set controller.listener.names=CONTROLLER \
		--set "listeners=PLAINTEXT://localhost:$((9091 + $1)),CONTROLLER://localhost:1909$1" \
		--set controller.quorum.voters=1@localhost:19091,2@localhost:19092,3@localhost:19093 2>>"broker$1.log" &
	brokers[$1]=$!
}

is_healthy() { barnabas cluster status && (($(barnabas cluster status --output json | grep -c '^{"broker"') == 3)); }
