# Sourced by scripts that run Apache Kafka's programs from the jars that pom.xml lists and
# jars.sha256 pins. Maven downloads them once, into
# ${XDG_CACHE_HOME:-$HOME/.cache}/barnabas-kafka.
#
#   kafka_jars            downloads the jars if necessary, and verifies their checksums
#   free_port             prints a port such that it and the next one are unused
#   kafka CLASS [ARG…]    execs a Java class, so call it in a subshell; KAFKA_LOG sets the log
#                         level (default WARN)
#
# KAFKA_JARS selects another directory with a pom.xml and a jars.sha256. KAFKA_JAVA replaces the
# default JVM options, which suit short runs.

# shellcheck shell=bash

kafka_here=${KAFKA_JARS:-$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)}
kafka_sums=$kafka_here/jars.sha256
# The cache is keyed by the checksum list, so a new list never uses old jars.
kafka_jar_dir=${XDG_CACHE_HOME:-$HOME/.cache}/barnabas-kafka/$(sha256sum "$kafka_sums" | cut -c 1-16)

# .ci/run exports a need that installs packages. Outside CI, only report what is missing.
if ! declare -F need >/dev/null; then
	need() {
		command -v "$1" >/dev/null || { echo "no command $1${2:+: install the package $2}" >&2; return 1; }
	}
fi

kafka_jars() {
	need java
	mkdir -p "${kafka_jar_dir%/*}"
	if [[ ! -e $kafka_jar_dir ]]; then
		{
			flock 9 # concurrent callers share Maven's repository, and may want the same jars
			[[ -e $kafka_jar_dir ]] || kafka_fetch
		} 9>"${kafka_jar_dir%/*}/lock"
	fi
	(cd "$kafka_jar_dir" && sha256sum --check --quiet --strict "$kafka_sums") >&2
}

# Downloads into a temporary directory and renames it, so that the cache is never incomplete.
kafka_fetch() {
	local part
	need mvn
	part=$(mktemp -d "$kafka_jar_dir.XXXXXX")
	if ! mvn --batch-mode --quiet --strict-checksums --file "$kafka_here/pom.xml" \
		org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
		-DincludeScope=runtime -DoutputDirectory="$part" >&2; then
		rm -rf "$part"
		return 1
	fi
	chmod 755 "$part"
	mv -T "$part" "$kafka_jar_dir"
}

kafka() {
	local class=$1 jar options path=
	shift
	while read -r _ jar; do
		path+=$kafka_jar_dir/$jar:
	done <"$kafka_sums"
	# JVM startup dominates most runs, so limit JIT compilation and use the serial collector.
	read -ra options <<<"${KAFKA_JAVA:--Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1}"
	# Kafka unmaps its indexes through sun.misc.Unsafe, of which Java would warn on stderr.
	exec java "${options[@]}" --sun-misc-unsafe-memory-access=allow -Dlog4j2.level="${KAFKA_LOG:-WARN}" \
		-cp "${path%:}" "$class" "$@"
}

# The ports are below the kernel's ephemeral range.
free_port() {
	local port
	while :; do
		port=$((20000 + RANDOM % 5000 * 2))
		if ! (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null && ! (: <"/dev/tcp/127.0.0.1/$((port + 1))") 2>/dev/null; then
			echo "$port"
			return
		fi
	done
}
