# Sourced by each job's run script, from the repository root. It builds the broker, fetches the jars
# of the job's pom.xml, and defines what the jobs share. Everything listens on loopback.
# shellcheck shell=bash disable=SC2154,SC2034 # broker.bash sets variables, and reads listen

source cmd/barnabas/compat/broker.bash
KAFKA_JARS=$(cd "$(dirname "$0")" && pwd)
source cmd/barnabas/compat/kafka/kafka.bash
need kcat
need javac
kafka_jars
build_broker
listen=127.0.0.1:$(free_port)
export BARNABAS_BOOTSTRAP_SERVER=$listen
app_pid=

clean_up() {
	kill_app
	kill_broker KILL
	rm -rf "$work"
}
trap clean_up EXIT

compile() { javac -J-XX:TieredStopAtLevel=1 -proc:none -cp "$kafka_jar_dir/*" -d "$work/classes" "$KAFKA_JARS"/*.java; }

# start_app ARGUMENT… runs a JVM in the background, with its output in $work/app.log.
start_app() {
	java -Xmx900m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djava.net.preferIPv4Stack=true \
		-cp "$work/classes:$kafka_jar_dir/*" "$@" >>"$work/app.log" 2>&1 &
	app_pid=$!
}

kill_app() {
	[[ $app_pid ]] || return 0
	kill -KILL "$app_pid" 2>/dev/null || true
	wait "$app_pid" 2>/dev/null || true
	app_pid=
}

app_has_exited() { ! kill -0 "$app_pid" 2>/dev/null; }

# crash_broker [FLAG…] kills the broker, and starts it again on the same directory.
crash_broker() {
	kill_broker KILL
	start_broker "$work/data" "$@"
}

# await COMMAND… waits until the command succeeds, and fails if the application exits first.
await() {
	local deadline=$((SECONDS + 300))
	until "$@"; do
		if app_has_exited || ((SECONDS > deadline)); then
			! "$@" || return 0
			tail -n 30 "$work"/*.log
			fail "waiting for: $*"
		fi
		sleep 0.5
	done
}

# committed TOPIC prints the committed records of a topic, and nothing if it does not exist yet.
committed() { timeout 60 kcat -C -q -e -b "$listen" -t "$1" -X isolation.level=read_committed -X fetch.wait.max.ms=10 2>/dev/null || true; }
count() { committed "$1" | wc -l; }
has_at_least() { (($(count "$1") >= $2)); }

# expect_numbers WHAT GOT WANT compares two lists of numbers, in any order but with duplicates.
expect_numbers() {
	diff <(sort -n <<<"$2") <(sort -n <<<"$3") >"$work/diff" || fail "$1: < is unexpected, > is missing: $(head -n 20 "$work/diff")"
	echo "ok: $1: $(wc -l <<<"$3")"
}
