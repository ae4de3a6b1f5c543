# Sourced in the repository's root by the scripts that run or lint the services in this directory.
#
#   prepare FRAMEWORK   installs or builds a service; sets the array program to its command

# shellcheck shell=bash disable=SC2034 # the sourcing script reads the variables

frameworks=$PWD/cmd/barnabas/compat/frameworks
source cmd/barnabas/compat/cache.bash
source cmd/barnabas/compat/kafka/kafka.bash

digest() { sha256sum | cut -c 1-16; }

# Prints the directory of the jars that a directory's pom.xml lists.
jars_of() {
	KAFKA_JARS=$1 bash -ec 'source cmd/barnabas/compat/kafka/kafka.bash; kafka_jars; echo "$kafka_jar_dir"'
}

prepare_java() { # CLASS POM-DIRECTORY
	local jars
	need javac
	jars=$(jars_of "$2")
	cached "frameworks-$1-$(cat "$frameworks/$1.java" "$2/jars.sha256" | digest)" \
		javac -J-XX:TieredStopAtLevel=1 -proc:none -Xlint:all,-classfile,-path -Werror -cp "$jars/*" "$frameworks/$1.java" -d
	program=(java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$cached_dir:$jars/*" "$1")
}

# Quix Streams requires confluent-kafka below 2.16, which has no build for Python 3.15, so these
# services run on the Python of .python-version. The stall in docs/CHAOS.md is that of 2.12.2.
framework_python() {
	local pinned=(quixstreams==3.28.2 confluent-kafka==2.12.2 faststream==0.7.9 aiokafka==0.15.0) version interpreter
	version=$(<"$frameworks/.python-version")
	if ! interpreter=$(env -C "$frameworks" "python$version" -c 'import ensurepip, sys; print(sys.executable)' 2>/dev/null); then
		cached "python-$version" install_conda_package "python=$version"
		interpreter=$cached_dir/env/bin/python3
	fi
	venv_python=$interpreter cached "frameworks-python-$({ "$interpreter" --version; echo "${pinned[@]}"; } | digest)" \
		install_python_package "${pinned[@]}"
	python=$cached_dir/bin/python
}

prepare_nest() {
	local pinned=(@nestjs/{common,core,microservices}@12.9.0 kafkajs@2.2.4 reflect-metadata@0.2.2 rxjs@7.8.2)
	need node
	need npm
	cached "frameworks-node-$(echo "${pinned[@]}" | digest)" \
		npm install --silent --no-audit --no-fund --ignore-scripts "${pinned[@]}" --prefix
	program=(env "NODE_PATH=$cached_dir/node_modules" node "$frameworks/nest_billing.js")
}

prepare() {
	case $1 in
	spring) prepare_java SpringBilling "$frameworks" ;;
	streams) prepare_java StreamsBilling "$frameworks/../applications" ;;
	nest) prepare_nest ;;
	quix | faststream)
		framework_python
		program=("$python" "$frameworks/$1_billing.py")
		;;
	watermill)
		cached "frameworks-watermill-$(cat "$frameworks"/watermill/* | digest)" go build -C "$frameworks/watermill" -o
		program=("$cached_dir/watermill")
		;;
	*)
		echo "unknown framework $1; want spring, streams, nest, quix, faststream or watermill" >&2
		return 2
		;;
	esac
}
