# Sourced in the repository's root by the scripts that run or lint the services in this directory.
#
#   service_python         sets python to an interpreter with their packages
#   service_node_modules   installs their packages and ESLint, and exports NODE_PATH
#   compile_service DIR    compiles and lints Service.java; sets service_jars

# shellcheck shell=bash disable=SC2034 # the sourcing script reads the variables

services=cmd/barnabas/compat/chaos
source cmd/barnabas/compat/cache.bash
KAFKA_JARS=$PWD/cmd/barnabas/compat/applications
source cmd/barnabas/compat/kafka/kafka.bash

service_python() {
	local pinned=(confluent-kafka==2.16.2 psycopg==3.3.11 psycopg-binary==3.3.11)
	need python3
	python3 -c 'import ensurepip' 2>/dev/null || need pip3 python3-venv
	cached "chaos-python-$({ python3 --version; echo "${pinned[@]}"; } | sha256sum | cut -c 1-16)" install_python_package "${pinned[@]}"
	python=$cached_dir/bin/python
}

service_node_modules() {
	local pinned=(kafkajs@2.2.4 pg@8.23.1 eslint@10.17.0 @eslint/js@10.0.1)
	need node
	need npm
	cached "chaos-node-$(echo "${pinned[@]}" | sha256sum | cut -c 1-16)" \
		npm install --silent --no-audit --no-fund --ignore-scripts "${pinned[@]}" --prefix
	export NODE_PATH=$cached_dir/node_modules
}

compile_service() {
	need javac
	kafka_jars
	service_jars=$(printf '%s:' "$kafka_jar_dir"/{kafka-clients,slf4j-api}-*.jar)
	javac -Xlint:all -Werror -cp "$service_jars" -d "$1" "$services/Service.java"
}
