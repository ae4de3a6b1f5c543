//go:build linux

package main

// untimed has the reason for each command that has no row.
var untimed = map[string]string{
	"demo":                      "runs at a fixed rate until it is interrupted",
	"bench":                     "runs for a given time, and reports its own rates (just bench)",
	"chaos":                     "runs for a given time; verify has the rows of its checker",
	"stress":                    "runs for a given time; check has the row of its checker",
	"cluster feature upgrade":   "sends one request of a fixed size",
	"cluster feature downgrade": "sends one request of a fixed size",
	"cluster voter add":         "sends one request of a fixed size, and waits for the quorum",
	"cluster voter remove":      "sends one request of a fixed size, and waits for the quorum",
	"cluster unregister":        "sends one request of a fixed size",
	"quarantine export":         "needs records that a failure has set aside, and reads them as dump-log does",
	"quarantine discard":        "needs records that a failure has set aside, and only removes their files",
	"sim reach":                 "builds the checkout with Go, and repeats sim run",
	"sim shrink":                "needs a failing plan, and repeats sim replay for a given time",
	"sim mutation":              "needs a build with mutants, and repeats sim run",
}

const (
	console   = "barnabas console --listen 127.0.0.1:0"
	kcatRead  = "kcat -b $BROKER -C -e -q -X fetch.wait.max.ms=10 -t " // by default it waits 500 ms at the end
	kcatWrite = "kcat -b $BROKER -P -X enable.idempotence=true -t "
	kafkaTool = "kafka org.apache.kafka.tools."
	toBroker  = " --bootstrap-server $BROKER"
	registry  = " --schema-registry $REGISTRY"

	withTLS     = " --command-config barnabas.client.properties"
	kcatWithTLS = " -X security.protocol=sasl_ssl -X ssl.ca.location=data0/tls-authority.pem -X sasl.mechanism=SCRAM-SHA-512" +
		` -X sasl.username=admin -X sasl.password="$(cat data0/admin-password)"`

	// With smaller values, the bytes would depend on how the producer happens to batch them.
	twentyEach = `seq -f "%.0f:$(printf %0300d 0)" $((20 * N))`
	allTopics  = " $(seq -f t%.0f $N)"
	applyUsers = `barnabas user apply --yes $(seq -f '--user u%.0f=password' $N)`
	start      = "barnabas start --listen 127.0.0.1:0 --metrics-listen 127.0.0.1:0 2>&1 " // logs the URL when it is ready
	compact    = "barnabas topic alter keys --yes --set cleanup.policy=compact"
	rollKeys   = `; barnabas topic alter keys --yes --set segment.ms=1; echo last: | barnabas produce keys -K :
		barnabas topic alter keys --unset segment.ms; barnabas topic size keys --output json | sed 's/.*"bytes":\([0-9]*\).*/\1/' >size`
	oneRun = " --seed 1 --profile no-faults --brokers 3 --clients 3 --minutes $(awk \"BEGIN { print $N / 60 }\")"
)

// writePlan writes a plan in which a client sends 100 batches per second.
const writePlan = `cat >plan <<END
barnabas plan 1
seed 1
virtual $((N + 5))s
disk ordered call 4us read 60us sync 1ms bytes-per-us 800 jitter 20 slow-in 1 slow-factor 1 capacity 0
topic orders
client 1 fetch-version 13
 producer 0 topic orders acks -1 version 9
  repeat $((100 * N)) every 10ms send 1 3s 1x20
 consumer 1 topic orders wait 500ms least 1 most 1048576 rereads 0
END`

var oneBroker = []string{""}

var suites = []suite{
	{name: "fixed", brokers: []string{"--faults"}, rows: []row{
		{setup: "barnabas topic create one; echo a | barnabas produce one; barnabas consume one -n 1 --group first"},
		{name: "version", line: "barnabas version", peer: "kcat -V"},
		{name: "help", line: "barnabas help configs"},
		{name: "explain", line: "barnabas explain"},
		{name: "completion bash", line: "barnabas completion bash"},
		{name: "completion zsh", line: "barnabas completion zsh"},
		{name: "completion fish", line: "barnabas completion fish"},
		{name: "config show", line: "barnabas config show"},
		{name: "sim mutants", line: "barnabas sim mutants"},
		{name: "start --dev", line: start + "--dev --console=off", visit: pages()},
		{name: "health", line: "BARNABAS_HEALTH_SOCKET=health0 barnabas health"},
		{name: "cluster quorum", line: "barnabas cluster quorum", peer: kafkaTool + "MetadataQuorumCommand" + toBroker + " describe --status"},
		{name: "cluster feature list", line: "barnabas cluster feature list"},
		{name: "produce", line: "echo b | barnabas produce one", peer: kcatWrite + "one broker0.ready"},
		{name: "consume", line: "barnabas consume one -e", peer: kcatRead + "one"},
		{name: "consume --group", line: "barnabas consume one -e --group second"},
		{name: "fault add", line: "barnabas fault add --process $PID 'Produce topic=other delay=1s'"},
		{name: "fault list", line: "barnabas fault list --process $PID"},
		{name: "fault where", line: "barnabas fault where --process $PID"},
		{name: "fault clear", line: "barnabas fault clear --process $PID"},
	}},
	{name: "records", size: 100_000, unit: "records of 90 bytes", brokers: oneBroker, prepare: writeOrders, rows: []row{
		{setup: "barnabas topic create orders zstd sink -p 6"},
		{name: "produce", line: "barnabas produce sink -q -f orders", peer: kcatWrite + "sink -l orders"},
		{name: "produce -K", line: "barnabas produce orders -q -K '|' -f keyed", peer: kcatWrite + "sink -K '|' -l keyed", isNeeded: true},
		{name: "produce --partitioner", line: "barnabas produce sink -q -K '|' -f keyed --partitioner librdkafka"},
		{name: "produce -z gzip", line: "barnabas produce sink -q -f orders -z gzip", peer: kcatWrite + "sink -z gzip -l orders"},
		{name: "produce -z snappy", line: "barnabas produce sink -q -f orders -z snappy", peer: kcatWrite + "sink -z snappy -l orders"},
		{name: "produce -z lz4", line: "barnabas produce sink -q -f orders -z lz4", peer: kcatWrite + "sink -z lz4 -l orders"},
		{name: "produce -z zstd", line: "barnabas produce zstd -q -f orders -z zstd", peer: kcatWrite + "sink -z zstd -l orders", isNeeded: true},
		{name: "consume zstd", line: "barnabas consume zstd -e", peer: kcatRead + "zstd", printsAll: true},
		{name: "consume", line: "barnabas consume orders -e", peer: kcatRead + "orders", printsAll: true},
		{name: "consume --output json", line: "barnabas consume orders -e --output json", peer: kcatRead + "orders -J", printsAll: true},
		{name: "produce --input json", setup: "barnabas consume orders -e --output json >dump", line: "barnabas produce sink -q --input json -f dump"},
		{name: "consume -o -N", line: "barnabas consume orders -e -o -$((N / 12))", peer: kcatRead + "orders -o -$((N / 12))"},
		{name: "consume --until", line: "barnabas consume orders -o -1h --until $((N / 12))"},
		{name: "consume --key", line: "barnabas consume orders -e --key key-7"},
		{name: "consume --latest", line: "barnabas consume orders --key key-7 --latest"},
		{
			name: "consume --group", line: "barnabas consume orders -e --group billing", printsAll: true,
			peer: kafkaTool + "consumer.ConsoleConsumer --topic orders --from-beginning --max-messages $N" + toBroker,
		},
		{name: "consume --share", line: "barnabas consume orders -n $N --share workers", printsAll: true},
		{name: "group stuck", setup: "barnabas consume zstd -n 1 --share idle", line: "barnabas group stuck idle"},
		{name: "console: search", line: console, visit: search("text=samovar")},
		{name: "console: search in JSON", line: console, visit: search("in=json&field=customer&text=teapot")},
		{name: "topic copy", line: "barnabas topic copy orders copy", isNeeded: true},
		{name: "verify", line: "barnabas verify --input orders --output copy --expect exactly-once --finished"},
		{
			name: "produce to a compacted topic", setup: "barnabas topic alter copy --yes --set cleanup.policy=compact",
			line: "echo 'key-7|new' | barnabas produce copy -K '|'",
		},
		{
			name: "dump-log", line: "barnabas dump-log --records data0/orders-*/*.log", printsAll: true, isOffline: true,
			peer: kafkaTool + "DumpLogSegments --print-data-log --files $(ls data0/orders-*/*.log | paste -s -d ,)",
		},
	}},
	{name: "tls", size: 100_000, unit: "records of 90 bytes", brokers: []string{"--tls"}, prepare: writeOrders, rows: []row{
		{setup: "barnabas topic create orders sink -p 6" + withTLS},
		{name: "produce", line: "barnabas produce orders -q -f orders" + withTLS, peer: kcatWrite + "sink -l orders" + kcatWithTLS, isNeeded: true},
		{name: "consume", line: "barnabas consume orders -e" + withTLS, peer: kcatRead + "orders" + kcatWithTLS, printsAll: true},
	}},
	{name: "schemas", size: 30_000, unit: "records of 90 bytes", brokers: []string{"--schema-registry=127.0.0.1:0"}, prepare: registerOrders, rows: []row{
		{setup: "barnabas topic create text avro protobuf json -p 6"},
		{name: "produce text", line: "barnabas produce text -q -f orders"},
		{name: "produce Avro", line: "barnabas produce avro -q -f orders" + registry, isNeeded: true},
		{name: "consume Avro", line: "barnabas consume avro -e" + registry, printsAll: true},
		{name: "produce JSON Schema", line: "barnabas produce json -q -f orders" + registry, isNeeded: true},
		{name: "consume JSON Schema", line: "barnabas consume json -e" + registry, printsAll: true},
		{name: "produce Protobuf", line: "barnabas produce protobuf -q -f orders" + registry, isNeeded: true},
		{name: "consume Protobuf", line: "barnabas consume protobuf -e" + registry, printsAll: true},
	}},
	{name: "subjects", size: 30, unit: "subjects", brokers: oneBroker, rows: []row{
		{name: "schema-registry", line: "barnabas schema-registry --listen 127.0.0.1:0", visit: registerSubjects, isNeeded: true},
		{name: "schema-registry --export-to", line: "barnabas schema-registry --export-to export"},
	}},
	{name: "partitions", size: 200, unit: "partitions of 20 records", brokers: []string{"", ""}, rows: []row{
		{name: "topic create", line: "barnabas topic create wide -p $N", isNeeded: true},
		{name: "produce", setup: twentyEach + " >keyed", line: "barnabas produce wide -q -K : -f keyed", isNeeded: true},
		{name: "topic describe", line: "barnabas topic describe wide", peer: "kcat -b $BROKER -L -t wide", printsAll: true},
		{name: "consume", line: "barnabas consume wide -e", peer: kcatRead + "wide", printsAll: true},
		{name: "consume -o -1", line: "barnabas consume wide -e -o -1", peer: kcatRead + "wide -o -1", printsAll: true},
		{name: "consume -o TIME", line: "barnabas consume wide -e -o -1h", peer: kcatRead + "wide -o s@1", printsAll: true},
		{name: "consume --latest", line: "barnabas consume wide --key 7 --latest"},
		{name: "consume --group", line: "barnabas consume wide -e --group billing", printsAll: true},
		{name: "group reset", line: "barnabas group reset audit --topic wide --to -1 --yes", printsAll: true},
		{name: "console: topic", line: console, visit: pages("topic?name=wide", "records?name=wide&partition=0")},
		{name: "topic copy", line: "barnabas topic copy wide copy", isNeeded: true},
		{name: "verify", line: "barnabas verify --input wide --output copy --finished"},
		{
			name: "migrate verify", setup: "barnabas topic copy wide wide --target $TARGET",
			line: "barnabas migrate verify --source $BROKER --target $TARGET --topics wide --exclude-groups '.*'",
		},
		{name: "backup", line: "barnabas backup --to backup", isNeeded: true},
		{name: "topic restore", line: "barnabas topic restore wide --from backup --as restored --no-groups"},
		{name: "restore", line: "barnabas restore --from backup --point latest --data restored"},
		{name: "topic trim", line: "barnabas topic trim wide --to -1 --yes", printsAll: true},
		{name: "start", line: start + "--data data0", visit: pages(), isOffline: true},
	}},
	{name: "topics", size: 100, unit: "topics of 3 partitions", brokers: oneBroker, rows: []row{
		{name: "topic alter --create", line: "barnabas topic alter --create -p 3 --set retention.ms=7d" + allTopics, isNeeded: true},
		{name: "topic alter --create, again", line: "barnabas topic alter --create -p 3 --set retention.ms=7d" + allTopics},
		{name: "topic create --if-not-exists", line: "barnabas topic create --if-not-exists -p 3" + allTopics},
		{name: "topic list", line: "barnabas topic list", peer: "kcat -b $BROKER -L", printsAll: true},
		{name: "topic describe", line: "barnabas topic describe", peer: kafkaTool + "TopicCommand --describe" + toBroker, printsAll: true},
		{name: "topic size", line: "barnabas topic size", printsAll: true},
		{name: "config alter", line: "barnabas config alter --set retention.ms=8d $(seq -f '-t t%.0f' $N)", printsAll: true},
		{name: "config describe", line: "barnabas config describe $(seq -f '-t t%.0f' $N)", printsAll: true},
		{name: "consume --pattern", line: "barnabas consume --pattern 't.*' -e"},
		{name: "cluster status", line: "barnabas cluster status"},
		{name: "migrate check", line: "barnabas migrate check"},
		{name: "console: topics", line: console, visit: pages("cluster", "topics")},
		{name: "topic delete", line: "barnabas topic delete --yes" + allTopics},
	}},
	{name: "groups", size: 200, unit: "groups", brokers: oneBroker, prepare: createGroups, rows: []row{
		{name: "group list", line: "barnabas group list", printsAll: true},
		{
			name: "group describe", line: "barnabas group describe", printsAll: true,
			peer: kafkaTool + "consumer.group.ConsumerGroupCommand --describe --all-groups" + toBroker,
		},
		{name: "console: groups", line: console, visit: pages("groups", "consumers?name=orders")},
		{name: "group delete", line: "barnabas group delete --yes $(seq -f g%.0f $N)"},
	}},
	{name: "transactions", size: 50, unit: "open transactions", brokers: oneBroker, prepare: openTransactions, rows: []row{
		{name: "transaction list", line: "barnabas transaction list", peer: kafkaTool + "TransactionsCommand" + toBroker + " list", printsAll: true},
		{name: "transaction describe", line: "barnabas transaction describe", printsAll: true},
		{name: "console: transactions", line: console, visit: pages("transactions")},
		{name: "transaction abort", line: "barnabas transaction abort --yes $(seq -f t%.0f $N)"},
	}},
	{name: "clients", size: 500, unit: "connections", brokers: oneBroker, prepare: connectClients, rows: []row{
		{name: "client list", line: "barnabas client list", printsAll: true},
		{name: "console: clients", line: console, visit: pages("clients")},
	}},
	{name: "access", size: 30, unit: "users, quotas or ACLs", prepare: setQuotas, brokers: []string{
		"--set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer --set super.users=User:ANONYMOUS",
	}, rows: []row{
		{name: "user apply", line: applyUsers, isNeeded: true},
		{name: "user apply, again", line: applyUsers},
		{name: "user create", line: "barnabas user create extra --password-file password"},
		{name: "user password", line: "barnabas user password u1 --password-file password"},
		{name: "user list", line: "barnabas user list", printsAll: true},
		{name: "acl allow", line: "barnabas acl allow u1 read" + allTopics, isNeeded: true},
		{name: "acl allow, again", line: "barnabas acl allow u1 read" + allTopics},
		{name: "acl deny", line: "barnabas acl deny u1 write" + allTopics},
		{name: "acl list", line: "barnabas acl list", peer: kafkaTool + "AclCommand --list" + toBroker, printsAll: true},
		{name: "acl explain", line: "barnabas acl explain u1 read" + allTopics, printsAll: true},
		{name: "acl remove", line: "barnabas acl remove u1 read --yes" + allTopics},
		{name: "quota list", line: "barnabas quota list", printsAll: true},
		{name: "quota set", line: "barnabas quota set --user u1 --consume 1MB/s"},
		{name: "quota remove", line: "barnabas quota remove --user u1"},
		{name: "user delete", line: "barnabas user delete --yes $(seq -f u%.0f $N)"},
	}},
	{name: "cluster", size: 50, unit: "partitions of 20 records, on 3 brokers", brokers: []string{"--brokers 3"}, rows: []row{
		{setup: "barnabas topic create wide -p $N -r 2; " + twentyEach + " | barnabas produce wide -q -K :"},
		{name: "cluster status", line: "barnabas cluster status"},
		{name: "cluster check-rollout", line: "barnabas cluster check-rollout --brokers 4 --voters 4"}, // its IDs start at 0, and these at 1
		{name: "cluster verify", line: "barnabas cluster verify wide"},
		{name: "cluster elect", line: "barnabas cluster elect"},
		{name: "cluster accept-loss", line: "barnabas cluster accept-loss --dry-run"},
		{name: "cluster confirm-recovery", line: "barnabas cluster confirm-recovery --dry-run"},
		{name: "cluster reassign", line: "barnabas cluster reassign wide -r 3 --yes", printsAll: true},
	}},
	// With the default arena, the broker would serve the smaller size from memory, and the larger from files.
	{name: "backup", size: 100, unit: "MB in records of 1 KB", brokers: []string{"--set arena.max.bytes=16777216"}, rows: []row{
		{setup: "barnabas topic create orders -p 6; head -c $((N * 750000)) /dev/urandom | base64 -w 1000 | barnabas produce orders -q"},
		{name: "consume", line: `barnabas consume orders -e -f '\n'`, peer: kcatRead + `orders -f '\n'`, printsAll: true},
		{name: "backup create", line: "barnabas backup create --to backup", isNeeded: true},
		{name: "backup create, again", line: "barnabas backup create --to backup", isNeeded: true},
		{name: "backup list", line: "barnabas backup list --from backup"},
		{name: "backup verify", line: "barnabas backup verify --from backup --point latest"},
		{name: "backup prune", line: "barnabas backup prune --from backup --keep 1 --yes"},
		{name: "restore", line: "barnabas restore --from backup --point latest --data restored"},
		{name: "topic restore", line: "barnabas topic restore orders --from backup --as restored"},
		{isOffline: true},
		{name: "start", line: start + "--data data0", visit: pages()},
		{name: "doctor", line: "barnabas doctor --data data0"},
		{name: "doctor --deep", line: "barnabas doctor --data data0 --deep"},
		{name: "quarantine list", line: "barnabas quarantine list --data data0"},
		{name: "recover-quorum", line: "barnabas recover-quorum --data data0 --dry-run"},
		{name: "recover-directory", line: "barnabas recover-directory --data data0 --yes"},
		{
			name: "rebuild-journal", line: "barnabas rebuild-journal --data data0 --yes",
			setup: start + `--data data0 --ready-file ready & until [ -s ready ]; do sleep 0.1; done
			kill -9 $!; wait; rm data0/journal-*.segment`,
		},
	}},
	{name: "migration", size: 200_000, unit: "keys", brokers: []string{"--set log.cleaner.enable=false", "--set log.cleaner.enable=false"}, rows: []row{
		// The target begins with a duplicate, as after a restart of MirrorMaker.
		{setup: `barnabas topic create keys -c cleanup.policy=compact; seq $N | sed 's/$/:value/' | barnabas produce keys -q -K :
			barnabas topic create keys -c cleanup.policy=compact -b $TARGET
			barnabas topic copy keys keys --target $TARGET --until 1; barnabas topic copy keys keys --target $TARGET --id again`},
		{name: "migrate verify", line: "barnabas migrate verify --source $BROKER --target $TARGET"},
	}},
	// Keys that exceed the offset map take several passes, each over the log so far. So that both sizes
	// take as many, the map grows with them, to about its default for ten million keys.
	{name: "compaction", size: 1_000_000, unit: "keys, each written twice", brokers: []string{
		"--set log.cleaner.backoff.ms=100 --set log.cleaner.dedupe.buffer.size=$((N < 80000 ? 1048576 : N * 134 / 10))",
	}, rows: []row{
		{setup: "barnabas topic create keys; { seq $N; seq $N; } | sed 's/$/:value/' | barnabas produce keys -q -K :" + rollKeys},
		{name: "uncompressed", line: compact, await: shrinksTo(0.52)},
	}},
	{name: "recompression", size: 2_000, unit: "keys, in batches of 1 KB", brokers: []string{"--set log.cleaner.backoff.ms=100"}, rows: []row{
		// Every batch loses half of its records.
		{setup: `barnabas topic create keys; head -c $((N * 150)) /dev/urandom | base64 -w 100 >values
			seq $N | sed p | paste -d : - values | barnabas produce keys -q -K : -a 1 -z zstd --batch-bytes 1024` + rollKeys},
		{name: "zstd", line: compact, await: shrinksTo(0.75)},
	}},
	{name: "simulator", size: 6, unit: "virtual seconds", rows: []row{
		{name: "sim run", line: "barnabas sim run --history history" + oneRun, isNeeded: true},
		{name: "check", line: "barnabas check history"},
		{name: "sim view", line: "barnabas sim view" + oneRun, visit: dragViewer},
		{name: "sim replay", setup: writePlan, line: "barnabas sim replay plan"},
		{name: "sim diverge", setup: writePlan, line: "barnabas sim diverge plan"},
		{name: "sim compare", line: "barnabas sim compare arms --arm durability=fsync --arm durability=replicated --seeds 1 --jobs 1 --duration ${N}s"},
	}},
	{name: "campaign", size: 3, unit: "short seeds", rows: []row{
		{name: "sim campaign", line: "barnabas sim campaign seeds --seeds $N --jobs 1 --profile no-faults --brokers 1 --clients 1 --minutes 0.02", isNeeded: true},
		{name: "sim report", line: "barnabas sim report seeds --html report.html"},
	}},
}
