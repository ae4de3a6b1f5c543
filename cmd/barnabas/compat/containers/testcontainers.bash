# Starts the drop-in image with the steps of the Kafka modules of Testcontainers: Java 2.0.5, Go
# 0.40.0, Python 4.15.0 and Node 12.2.0. Each starts a shell that waits for a script, copies the
# script in once it knows the mapped port, and then waits for a log line or the health check.
# shellcheck shell=bash disable=SC2154,SC2016 # run sets the variables; scripts expand in the container

scripts=/etc/confluent/docker
cluster_id=4L6g3nShT-eMCtK--X86sw
running='Transitioning from RECOVERY to RUNNING'
started='\[KafkaServer id=[0-9]+\] started'
common=(
	KAFKA_INTER_BROKER_LISTENER_NAME=BROKER KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1
	KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR=1 KAFKA_TRANSACTION_STATE_LOG_MIN_ISR=1
	KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=9223372036854775807 KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0
)
zookeeper=(
	KAFKA_BROKER_ID=1 "KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092"
	"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT"
)
kraft=(
	KAFKA_NODE_ID=1 "KAFKA_PROCESS_ROLES=broker,controller" KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
	KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094 "CLUSTER_ID=$cluster_id"
	"KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092,CONTROLLER://0.0.0.0:9094"
	"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"
)
skip_checks="echo '' >$scripts/ensure"
start_zookeeper='echo clientPort=2181 >zookeeper.properties; zookeeper-server-start zookeeper.properties &'
format_storage() { # OPTIONS
	echo "sed -i /KAFKA_ZOOKEEPER_CONNECT/d $scripts/configure"
	echo "echo 'kafka-storage format --ignore-formatted -c /etc/kafka/kafka.properties $1' >>$scripts/configure"
}

# module NAME PORT VARIABLE… creates a container, and maps its client port to a new $port.
module() {
	create "$1" kafka "${common[@]}" "${@:3}"
	resolve "$1"
	publish "$1" $((++port)) "$2"
}

# launch NAME INTERPRETER SCRIPT READY LINE… starts the container and copies the script in. READY is
# a pattern for the log, or empty for the health check.
launch() {
	local name=$1 script=$3 ready=$4
	start "$name" sh -c "while [ ! -f $script ]; do sleep 0.1; done; $2 $script"
	printf '%s\n' '#!/bin/bash' "${@:5}" >"$work/script"
	chmod 755 "$work/script"
	mv "$work/script" "$work/$name$script"
	if [[ $ready ]]; then await "$name" grep -Eq "$ready" "$work/$name.log"; else await "$name" healthy "$name"; fi
}

finish() { # NAME [KCAT-OPTION…]
	round_trip "$1" "localhost:$port" "${@:2}"
	stop "$1" KILL
}

advertise() { echo "export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:$port,BROKER://$1"; }

java_modules() {
	local class name script=/tmp/testcontainers_start.sh
	for class in kafka confluent; do # KafkaContainer and ConfluentKafkaContainer, with withListener
		name=java-$class
		module "$name" 9092 "${kraft[@]}" \
			"KAFKA_LISTENERS=TC-0://$name:19092,PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094" \
			KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,TC-0:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
		launch "$name" '' $script "$running" "$(advertise "$name:9093,TC-0://$name:19092")" "/etc/$class/docker/run"
		grep -qx "cluster.id=$cluster_id" "$work/$name/var/lib/kafka/data/meta.properties" || fail "$name: CLUSTER_ID is not in effect"
		finish "$name"
	done
	# The deprecated org.testcontainers.containers.KafkaContainer.
	module java-zookeeper 9093 "${zookeeper[@]}" KAFKA_ZOOKEEPER_CONNECT=localhost:2181
	launch java-zookeeper '' $script "$started" "$(advertise java-zookeeper:9092)" "$skip_checks" "$start_zookeeper" $scripts/run
	finish java-zookeeper
	module java-kraft 9093 KAFKA_BROKER_ID=1 "${kraft[@]}"
	launch java-kraft '' $script "$running" "$(advertise java-kraft:9092)" "$(format_storage "-t $cluster_id")" $scripts/run
	finish java-kraft
}

# A preset token enables the fault API, which the test reaches through a second mapped port.
java_module_with_faults() {
	local token api
	token=$(</proc/sys/kernel/random/uuid) api=$((++port))
	module java-faults 9093 "${kraft[@]}" "BARNABAS_FAULTS_TOKEN=$token"
	publish java-faults "$api" 9099
	launch java-faults '' /tmp/testcontainers_start.sh "$running" "$(advertise java-faults:9092)" /etc/kafka/docker/run
	call() { curl -fsS --noproxy '*' -H "Authorization: Bearer $token" "localhost:$api$1" "${@:2}"; }
	! token=other call /faults 2>/dev/null || fail "java-faults: another token is accepted"
	call /topics -d '{"topic": "greetings"}' >/dev/null
	call /faults -d '{"fault": "Produce lose=request times=1"}' >/dev/null
	call /faults -d '{"fault": "restart"}' >/dev/null
	round_trip java-faults "localhost:$port" -E # kcat must survive the lost connection
	[[ $(call /faults/1) == *'"happened":1'* ]] || fail "java-faults: the fault had no effect: $(call /faults)"
	stop java-faults KILL
}

go_module() {
	module go 9093 KAFKA_BROKER_ID=1 "${kraft[@]}" CLUSTER_ID= KAFKA_REST_BOOTSTRAP_SERVERS=PLAINTEXT://0.0.0.0:9093
	launch go bash /usr/sbin/testcontainers_start.sh "$running" "source $scripts/bash-config" "$(advertise go:9092)" \
		"$(format_storage '-t "$(kafka-storage random-uuid)"')" "$skip_checks" $scripts/configure $scripts/launch
	finish go
}

python_module() {
	local steps=(". $scripts/bash-config" "$scripts/configure" "$scripts/launch")
	module python-zookeeper 9093 "${zookeeper[@]}"
	launch python-zookeeper sh /tc-start.sh "$started" "$start_zookeeper" 'export KAFKA_ZOOKEEPER_CONNECT=localhost:2181' \
		"$(advertise '$(hostname -i):9092')" "${steps[@]}"
	finish python-zookeeper
	module python-kraft 9093 KAFKA_BROKER_ID=1 "${kraft[@]}"
	launch python-kraft sh /tc-start.sh 'Kafka Server started' "$(format_storage "-t $cluster_id")" \
		"$(advertise '$(hostname -i | cut -d" " -f1):9092')" "${steps[@]}"
	finish python-kraft
}

# Both modes get the listener of withSaslSslListener, and clients use only that.
node_module() {
	local mode name variables step script=/tmp/testcontainers_start.sh
	for mode in zookeeper kraft; do
		name=node-$mode variables=("${zookeeper[@]}" KAFKA_ZOOKEEPER_CONNECT=localhost:2181) step="$skip_checks; $start_zookeeper"
		[[ $mode == zookeeper ]] || variables=(KAFKA_BROKER_ID=1 "${kraft[@]}") \
			step=$(format_storage "-t $cluster_id --add-scram \"SCRAM-SHA-512=[name=shop,password=teapot]\"")
		module "$name" 9096 "${variables[@]/#KAFKA_LISTENERS=/KAFKA_LISTENERS=SECURE://0.0.0.0:9096,}" \
			KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SECURE:SASL_SSL,CONTROLLER:PLAINTEXT \
			KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE=false KAFKA_SSL_PROTOCOL=TLSv1.2 KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-512 \
			KAFKA_SSL_KEYSTORE_{LOCATION=/etc/kafka/secrets/server.keystore.pfx,PASSWORD=changeit,TYPE=PKCS12} \
			'KAFKA_LISTENER_NAME_SECURE_SCRAM-SHA-512_SASL_JAAS_CONFIG=org.apache.kafka.common.security.scram.ScramLoginModule required;'
		install -m 644 "$work/server.p12" "$work/$name/etc/kafka/secrets/server.keystore.pfx"
		launch "$name" '' $script '' "$(advertise "$name:9092,SECURE://localhost:$port")" "$step" $scripts/run
		if [[ $mode == zookeeper ]]; then
			inside "$name" bash -c '</dev/tcp/localhost/2181' # earlier versions of the module wait for the ports
			inside "$name" kafka-configs --alter --zookeeper localhost:2181 --entity-type users --entity-name shop \
				--add-config 'SCRAM-SHA-512=[password=teapot]' >"$work/output" 2>&1 || fail "$name: $(<"$work/output")"
		fi
		finish "$name" -Xsecurity.protocol=SASL_SSL -Xssl.ca.location="$work/server.crt" -Xsasl.{mechanism=SCRAM-SHA-512,username=shop,password=teapot}
	done
}

java_modules
java_module_with_faults
go_module
python_module
node_module
