# Starts both images with their own commands, and the drop-in image with environments that are
# typical of the three images that it stands in for.
# shellcheck shell=bash disable=SC2154 # run sets the variables

# up NAME HOST-PORT PORT [ARGUMENT…] starts a container, and waits until it is healthy.
up() {
	resolve "$1"
	publish "$1" "$2" "$3"
	start "$1" "${@:4}"
	await "$1" healthy "$1"
}

# denied NAME ADDRESS KCAT-OPTION… checks that a client cannot read the metadata.
denied() {
	! kcat -L -m 0.5 -b "${@:2}" >/dev/null 2>&1 || fail "$1 serves a client with: ${*:3}"
}

# refused NAME MESSAGE [VARIABLE=…] checks that the drop-in image does not start.
refused() {
	local code=0
	inside "$1" env "${@:3}" timeout 20 /etc/kafka/docker/run 2>"$work/output" || code=$?
	[[ $code == 2 && $(<"$work/output") == *"$2"* ]] || fail "$1: exit code $code, want '$2': $(<"$work/output")"
}

no_delay=GROUP_INITIAL_REBALANCE_DELAY_MS=0

# registers NAME checks that the container serves a schema registry with a schema.
registers() {
	local got
	got=$(curl -sS --noproxy '*' --json '{"schema":"\"int\""}' "$1:8081/subjects/greetings-value/versions" | jq .id)
	[[ $got == 1 ]] || fail "$1: schema id '$got': $(cat "$work/$1.log")"
	grep -q '8081 is reachable from other machines without authentication' "$work/$1.log" || fail "$1: no warning"
}

read_only=yes create small small BARNABAS_$no_delay BARNABAS_SCHEMA_REGISTRY=:8081
! healthy small 2>/dev/null || fail "the health check passes without a broker"
resolve small
start small
await small healthy small
round_trip small small:9092
registers small
stop small KILL
start small # the socket of the killed broker is still there
await small healthy small
[[ $(kcat -C -e -q -b small:9092 -t greetings) == small ]] || fail "small: the record did not survive a restart"
stop small

create overridden small BARNABAS_$no_delay BARNABAS_LISTENERS=PLAINTEXT://:29092 BARNABAS_LOG_DIRS=/tmp/other \
	BARNABAS_ADVERTISED_LISTENERS=PLAINTEXT://localhost:$((++port))
up overridden "$port" 29092
round_trip overridden "localhost:$port"
[[ -e $work/overridden/tmp/other/meta.properties && ! -e $work/overridden/data/meta.properties ]] || fail "log.dirs is not in effect"
stop overridden

create dev small
resolve dev
start dev start --dev
await dev healthy dev
round_trip dev dev:9092
stop dev

create apache-default kafka BARNABAS_$no_delay
up apache-default 9092 9092
round_trip apache-default localhost:9092
topics=(inside apache-default /opt/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092)
"${topics[@]}" --create --if-not-exists --topic=audit --partitions 2 --replication-factor 1 >/dev/null
"${topics[@]}" --list | grep -x audit >/dev/null || fail "kafka-topics does not list the topic that it created"
inside apache-default kafka-broker-api-versions --bootstrap-server localhost:9092 >/dev/null
inside apache-default nc -z localhost 9092 2>/dev/null
stop apache-default

# An init container's script, which begins before the broker listens.
create init kafka BARNABAS_$no_delay KAFKA_LOG_DIRS=/opt/kafka/data
resolve init
# shellcheck disable=SC2016 # the container's shell expands these
start init bash -c 'kafka-storage format -t MkU3OEVBNTcwNTJENDM2Qk -c /etc/kafka/kafka.properties 2>/tmp/notes
	(sleep 1; exec /entrypoint.sh /run.sh) & b=--bootstrap-server=localhost:9092
	set -eo pipefail
	grep -q "c has no effect" /tmp/notes
	if kafka-storage format --quiet || kafka-storage random-uuid -n; then exit 1; fi
	kafka-topics $b --create -topic stock --partition 1 --config retention.ms=-1
	cub kafka-ready -b localhost:9092 1 60
	if cub kafka-ready -b localhost:9092 2 0 || kafka-topics $b --list --partitions 2; then exit 1; fi
	kafka-cluster cluster-id $b | grep -x "Cluster ID: MkU3OEVBNTcwNTJENDM2Qk"
	kafka-topics $b --alter --topic stock --partitions 2
	kafka-configs $b --alter --entity-type topics --entity-name stock --delete-config retention.ms \
		--add-config "cleanup.policy=[compact,delete],segment.ms=60000"
	echo teapot:10 | kafka-console-producer $b --topic stock --property parse.key=true --property key.separator=:
	{
		kafka-topics $b --list --topic missing
		kafka-topics $b --list --topic "sto.*"
		kafka-console-consumer $b --topic stock --from-beginning --max-messages 1 --property print.key=true
		kafka-topics $b --describe --topic stock | sed "s/TopicId: [^\t]*/ID/"
	} >/tmp/output
	mv /tmp/output /tmp/done
	wait'
await init test -e "$work/init/tmp/done"
tr '\t' '|' <"$work/init/tmp/done" | diff - <(printf '%s\n' stock 'teapot|10' \
	'Topic: stock|ID|PartitionCount: 2|ReplicationFactor: 1|Configs: cleanup.policy=compact,delete,segment.ms=60000' \
	'|Topic: stock|Partition: '{0,1}'|Leader: 1|Replicas: 1|Isr: 1') || fail "init: unexpected output of Kafka's tools"
stop init KILL
echo "ok: init"

# The data goes to the user's volume, whichever image the variables resemble.
volumes=/bitnami create mounted kafka KAFKA_BROKER_ID=1
create unmounted kafka KAFKA_CFG_NODE_ID=1
anonymous=/tmp/$(printf %064d 0)/_data
for name in parent named; do
	volumes="/var/lib/kafka $anonymous:/var/lib/kafka/data" create "$name" kafka KAFKA_BROKER_ID=1
	install -d -o 1000 "$work/$name$anonymous"
done
volumes=/var/lib/kafka create both kafka KAFKA_BROKER_ID=1
for name in mounted:bitnami/kafka/data unmounted:var/lib/kafka/data parent:var/lib/kafka/records; do
	up "${name%:*}" $((++port)) 9092
	[[ -e $work/${name/://}/meta.properties ]] || fail "$name holds no data: $(<"$work/${name%:*}.log")"
	stop "${name%:*}"
done
cp "$work"/{unmounted,mounted}/var/lib/kafka/data/meta.properties
refused mounted ambiguous
refused both ambiguous
refused named 'anonymous volume' KAFKA_LOG_DIRS=/var/lib/kafka/data
echo "ok: volumes"

# Only advertised listeners; stores by file name; client certificates.
create apache-tls kafka KAFKA_$no_delay KAFKA_NODE_ID=1 KAFKA_ADVERTISED_LISTENERS=SSL://localhost:$((++port)) \
	KAFKA_SSL_KEYSTORE_FILENAME=server.p12 KAFKA_SSL_{KEYSTORE,KEY,TRUSTSTORE}_CREDENTIALS=password \
	KAFKA_SSL_TRUSTSTORE_FILENAME=server.crt KAFKA_SSL_CLIENT_AUTH=required
echo changeit >"$work/password"
install -m 644 "$work"/{server.p12,server.crt,password} "$work/apache-tls/etc/kafka/secrets"
up apache-tls "$port" "$port"
tls=(-Xsecurity.protocol=SSL -Xssl.ca.location="$work/server.crt")
round_trip apache-tls "localhost:$port" "${tls[@]}" -Xssl.certificate.location="$work/server.crt" -Xssl.key.location="$work/server.key"
denied apache-tls "localhost:$port" "${tls[@]}"
stop apache-tls

# A JAAS file, a listener with an underscore, and variables for Java and for Confluent's plugins.
create confluent kafka KAFKA_$no_delay KAFKA_NODE_ID=1 CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk KAFKA_PROCESS_ROLES=broker,controller \
	KAFKA_LISTENERS=PLAINTEXT://confluent:29092,CONTROLLER://confluent:29093,SASL_HOST://0.0.0.0:9092 \
	KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://confluent:29092,SASL_HOST://localhost:$((++port)) \
	KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_HOST:SASL_PLAINTEXT \
	KAFKA_CONTROLLER_QUORUM_VOTERS=1@confluent:29093 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER KAFKA_INTER_BROKER_LISTENER_NAME=PLAINTEXT \
	KAFKA_LISTENER_NAME_SASL__HOST_SASL_ENABLED_MECHANISMS=PLAIN KAFKA_OPTS=-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf \
	KAFKA_LOG_DIRS=/tmp/kraft-combined-logs KAFKA_JMX_PORT=9101 KAFKA_HEAP_OPTS=-Xmx1G KAFKA_CONFLUENT_BALANCER_ENABLE=false
echo 'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="teapot"; };' \
	>"$work/confluent/etc/kafka/secrets/jaas.conf"
up confluent "$port" 9092
sasl=(-Xsecurity.protocol=SASL_PLAINTEXT -Xsasl.username=shop)
round_trip confluent "localhost:$port" "${sasl[@]}" -Xsasl.{mechanism=PLAIN,password=teapot}
denied confluent "localhost:$port" "${sasl[@]}" -Xsasl.{mechanism=PLAIN,password=kettle}
grep -q 'no effect: KAFKA_CONFLUENT_BALANCER_ENABLE$' "$work/confluent.log" || fail "no warning of an unknown variable: $(<"$work/confluent.log")"
stop confluent

user=1001:0 volumes=/bitnami create bitnami kafka KAFKA_CFG_$no_delay KAFKA_CFG_NODE_ID=0 KAFKA_CFG_PROCESS_ROLES=controller,broker \
	KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@bitnami:9093 KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER \
	KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092,CONTROLLER://:9093 KAFKA_CFG_ADVERTISED_LISTENERS=SASL_PLAINTEXT://:9092 \
	KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT \
	KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT KAFKA_CFG_SASL_MECHANISM_{CONTROLLER,INTER_BROKER}_PROTOCOL=PLAIN \
	KAFKA_CLIENT_USERS=ann,shop KAFKA_CLIENT_PASSWORDS=saucer,teapot KAFKA_{CONTROLLER,INTER_BROKER}_{USER=node,PASSWORD=secret} \
	KAFKA_KRAFT_CLUSTER_ID=abcdefghijklmnopqrstuv ALLOW_PLAINTEXT_LISTENER=yes BARNABAS_TOPICS=greetings:1
up bitnami $((++port)) 9092
round_trip bitnami bitnami:9092 "${sasl[@]}" -Xsasl.{mechanism=SCRAM-SHA-512,password=teapot}
kcat -L -b bitnami:9092 "${sasl[@]}" -Xsasl.{mechanism=PLAIN,password=teapot} >/dev/null
denied bitnami bitnami:9092 "${sasl[@]}" -Xsasl.{mechanism=SCRAM-SHA-512,password=saucer}
grep -qx cluster.id=abcdefghijklmnopqrstuv "$work/bitnami/bitnami/kafka/data/meta.properties" || fail "bitnami: wrong directory or cluster ID"
stop bitnami

# A custom entry point creates a user in ZooKeeper before it starts the broker.
create early-user kafka KAFKA_CFG_$no_delay KAFKA_CFG_ZOOKEEPER_CONNECT=localhost:2181 \
	KAFKA_CFG_ADVERTISED_LISTENERS=SASL_PLAINTEXT://localhost:$((++port))
up early-user "$port" "$port" bash -ec 'kafka-configs.sh --zookeeper localhost:2181 --alter --entity-type users --entity-name shop \
	--add-config "SCRAM-SHA-256=[password=kettle],SCRAM-SHA-512=[password=teapot]"; exec /entrypoint.sh /run.sh'
round_trip early-user "localhost:$port" "${sasl[@]}" -Xsasl.{mechanism=SCRAM-SHA-512,password=teapot}
denied early-user "localhost:$port" "${sasl[@]}" -Xsasl.{mechanism=SCRAM-SHA-256,password=teapot}
stop early-user

create registry kafka BARNABAS_SCHEMA_REGISTRY=:8081
up registry $((++port)) 9092
registers registry
stop registry

create restricted kafka KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS=CONFLUENT
refused restricted 'restrict access'
echo "ok: an unknown restriction stops the start"
