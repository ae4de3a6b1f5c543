# Sourced from the repository root by the scripts that run the pipeline of docs/EXAMPLES.md.
# shellcheck shell=bash

# pipeline_tools DIR downloads the jars, sets JARS, and puts PostgreSQL's programs into DIR/bin.
pipeline_tools() {
	local name postgres_dirs
	export JARS=$1/jars JAVA_TOOL_OPTIONS='-Xmx900m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
	mkdir -p "$JARS" "$1/bin"
	for name in connect flink; do
		(
			KAFKA_JARS=$PWD/cmd/barnabas/compat/ecosystem/pipeline/$name
			source cmd/barnabas/compat/kafka/kafka.bash
			kafka_jars
			ln -s "$kafka_jar_dir" "$JARS/$name"
		)
	done
	need pg_ctlcluster postgresql
	postgres_dirs=(/usr/lib/postgresql/*/bin)
	for name in initdb postgres; do # they do not run as root, which a network namespace's creator is
		cat >"$1/bin/$name" <<END
#!/bin/bash
((EUID)) || as=(unshare --map-user=nobody)
exec "\${as[@]}" ${postgres_dirs[-1]}/$name "\$@"
END
		chmod +x "$1/bin/$name"
	done
}
