package config

import "slices"

// Row defines a supported broker config.
type Row struct {
	Name    string
	Alias   string // alternative name, used if Name is not set; "" for none
	Rule    Rule
	Default string // "" for a number means unset by default
	Meaning string
	// Dynamic means that the config can change while a broker runs. Defaults of topic configs are
	// dynamic without this flag.
	Dynamic bool
	// PerListener means that a listener can override the config with the prefix
	// listener.name.LISTENER.
	PerListener bool
	// Mechanisms lists the SASL mechanisms that can override the listener's value, with the prefix
	// listener.name.LISTENER.MECHANISM.
	Mechanisms []string
	// Simulation lists the values that the simulator chooses from. It is nil if the topology
	// determines the value or it makes no difference.
	Simulation []string
}

// Rows returns all supported broker configs, grouped by subject.
func Rows() []Row { return slices.Clone(brokerTable) }

const (
	blockBytes = 4096 // equals env.BlockBytes; the journal uses direct I/O
	kib        = 1 << 10
	mib        = 1 << 20
	gib        = 1 << 30
)

// DefaultDataDir is the default data directory, relative to the working directory.
const DefaultDataDir = "barnabas-data"

// brokerTable holds all supported broker configs, grouped by subject.
var brokerTable = slices.Concat(
	brokerRows, tlsRows, saslRows, delegationTokenRows, quotaRows, clusterRows, metadataRows, groupRows, shareGroupRows, shareStateRows, streamsGroupRows, transactionRows, journalRows, logRows,
	compactionRows, tieredRows,
)

// compressionTypes are the values of compression.type.
var compressionTypes = []string{"uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"}

var brokerRows = []Row{
	{
		Name: "node.id", Alias: "broker.id", Rule: atLeast(Int, 0), Default: "1",
		Meaning: "this node's ID in its cluster",
	},
	{
		Name: "log.dirs", Alias: "log.dir", Rule: Rule{Type: List}, Default: DefaultDataDir,
		Meaning: "the data directory (only one is supported)",
	},
	{
		Name: CordonedLogDirs, Rule: Rule{Type: List}, Dynamic: true,
		Meaning: "* or the data directory: this broker gets no new replicas; dynamic only per broker",
	},
	{
		Name: "listeners", Rule: Rule{Type: List}, Default: "PLAINTEXT://localhost:9092",
		Meaning: "addresses to listen on, NAME://HOST:PORT; empty host: all interfaces; port 0: a free port",
	},
	{
		Name: "advertised.listeners", Rule: Rule{Type: List}, Default: "",
		Meaning: "addresses advertised to clients, NAME://HOST:PORT (port 0: the listener's port); not set: the address that the client connected to, " +
			"and for other brokers their listen address or host name. A controller listener's entry applies unless controller.quorum.voters lists this node",
	},
	{
		Name: "listener.security.protocol.map", Rule: Rule{Type: List},
		Default: "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
		Meaning: "the security protocol of each listener name, such as PLAINTEXT, or SSL for TLS",
	},
	{
		Name: "inter.broker.listener.name", Rule: Rule{Type: String}, Default: "",
		Meaning: "the listener for replication between brokers; not set: the one named PLAINTEXT, or else the first",
	},
	{
		Name: "security.inter.broker.protocol", Rule: Rule{Type: String}, Default: "",
		Meaning: "selects the inter-broker listener by its protocol name; an alternative to inter.broker.listener.name",
	},
	{
		Name: "controller.listener.names", Rule: Rule{Type: List}, Default: "",
		Meaning: "listeners on which other nodes reach this node's controller, if it is a voter",
	},
	{
		Name: "max.connections", Rule: atLeast(Int, 0), Default: "2147483647", Dynamic: true, PerListener: true,
		Meaning: "maximum open connections, also bounded by the open file limit; further ones are closed. A separate inter-broker " +
			"listener is exempt, and controller listeners are counted separately. With a listener prefix: an additional limit for that listener",
	},
	{
		Name: "max.connections.per.ip", Rule: atLeast(Int, 0), Default: "2147483647", Dynamic: true,
		Meaning: "maximum open connections from one IP address; further ones are closed",
	},
	{
		Name: "max.connections.per.ip.overrides", Rule: Rule{Type: List}, Default: "", Dynamic: true,
		Meaning: "IP addresses or host names with their own limit, ADDRESS:NUMBER",
	},
	{
		Name: "max.connection.creation.rate", Rule: atLeast(Int, 1), Default: "2147483647", Dynamic: true, PerListener: true,
		Meaning: "connections accepted per second; further ones wait. Listeners are counted as for max.connections",
	},
	{
		Name: "memory.max.bytes", Rule: atLeast(Long, -1), Default: "-1",
		Meaning: "the memory budget of the process, which lowers the defaults of buffers and caches and sets Go's memory limit; " +
			"0 or -1: none; not set: 90% of the container's memory limit, if there is one",
	},
	{
		Name: "client.state.max.bytes", Rule: atLeast(Long, -1), Default: "-1", Dynamic: true,
		Meaning: "the memory for the groups, offsets, transactional IDs and producer state of all replicas on a broker, beyond which new ones " +
			"are rejected; sessions get a quarter of it in addition; " +
			"0 or -1: no limit; not set: two thirds of the heap that memory.max.bytes allows",
	},
	{
		Name: "queued.max.request.bytes", Rule: atLeast(Long, -1), Default: "268435456",
		Meaning: "memory for requests in progress; when it is used up, no more requests are read; 0 or -1: no limit",
	},
	{
		Name: "queued.max.response.bytes", Rule: atLeast(Long, -1), Default: "268435456",
		Meaning: "memory for responses that clients have not read yet, across all connections; fetches shrink as it fills; " +
			"when it is used up, slow clients wait, the others share a reserve of three eighths more, " +
			"and a client that reads nothing for 5 seconds is disconnected; -1: no limit",
		Simulation: []string{"32768", "268435456", "268435456"},
	},
	{
		Name: "connections.max.idle.ms", Rule: atLeast(Duration, -1), Default: "600000",
		Meaning:    "how long a connection may be idle before it is closed; -1: no limit",
		Simulation: []string{"10000", "600000"},
	},
	{
		Name: "socket.request.max.bytes", Rule: atLeast(Int, 1), Default: "104857600",
		Meaning: "maximum request size; a larger request closes its connection",
	},
	{
		Name: "metrics.listen", Rule: Rule{Type: String}, Default: "",
		Meaning: "HOST:PORT for /metrics, /livez and /readyz over HTTP; not set: disabled. If a listener uses TLS and the address is reachable from other " +
			"machines, HTTPS is used and /metrics requires a token",
	},
	{
		Name: "metrics.token.file", Rule: Rule{Type: String}, Default: "",
		Meaning: "the file with the token for /metrics; not set: metrics-token in the data directory, created automatically",
	},
	{
		Name: "metrics.profiles.enable", Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "whether the port of metrics.listen also serves /debug/pprof/ for go tool pprof",
	},
	{
		Name: "logging.format", Rule: oneOf("text", "json"), Default: "text",
		Meaning: "the format of the broker's log on stderr: text, or json with one object per line",
	},
	{
		Name: "auto.create.topics.enable", Rule: Rule{Type: Bool}, Default: "true",
		Meaning: "whether a topic is created when a client first requests it, with this broker's `num.partitions` and `default.replication.factor` if set, and otherwise the controller's",
	},
	{
		Name: "delete.topic.enable", Rule: Rule{Type: Bool}, Default: "true",
		Meaning: "whether topics can be deleted",
	},
	{
		Name: "num.partitions", Rule: atLeast(Int, 1), Default: "1",
		Meaning:    "default partition count of a new topic",
		Simulation: []string{"1", "3"},
	},
	{
		Name: "default.replication.factor", Rule: between(Int, 1, 1<<15-1), Default: "1",
		Meaning: "default replication factor of a new topic; not set: the number of brokers, including those that are down, and at most 3",
	},
	{
		Name: "min.insync.replicas", Rule: atLeast(Int, 1), Default: "1",
		Meaning: "minimum number of in-sync replicas for a write with acks=all; not set: 2 for a partition with three or more replicas",
	},
	{
		Name: "unclean.leader.election.enable", Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "whether an out-of-sync replica may become leader when no other can, losing the records that it lacks",
	},
	{
		Name: "message.max.bytes", Rule: atLeast(Int, 0), Default: "1048588",
		Meaning:    "maximum size of a record batch; with its commit it must fit into an eighth of journal.max.bytes",
		Simulation: []string{"16384", "1048588"},
	},
	{
		Name: "decompressed.max.bytes", Rule: atLeast(Long, kib), Default: "1073741824",
		Meaning: "maximum decompressed size of a produced batch; larger ones are rejected",
	},
	{
		Name: "max.decompressed.message.bytes", Rule: decompressedRecordRule, Default: "2147483639",
		Meaning: "maximum size of one record in a compressed batch that a producer sends",
	},
	{
		Name: "compression.type", Default: "producer", Rule: oneOf(compressionTypes...),
		Meaning: "the codec for stored batches; producer: keep the producer's codec",
	},
	{
		Name: "compression.gzip.level", Rule: between(Int, -1, 9), Default: "-1",
		Meaning: "the level for compression.type=gzip; -1: gzip's default",
	},
	{
		Name: "compression.lz4.level", Rule: between(Int, 1, 17), Default: "9",
		Meaning: "the level for compression.type=lz4; levels above 9 act as 9",
	},
	{
		Name: "compression.zstd.level", Rule: between(Int, -131072, 22), Default: "3",
		Meaning: "the level for compression.type=zstd",
	},
	{
		Name: "fetch.max.bytes", Rule: atLeast(Int, 1*kib), Default: "57671680",
		Meaning:    "maximum record bytes in one fetch response; the first batch is always returned in full",
		Simulation: []string{"4096", "65536", "57671680"},
	},
	{
		Name: "max.incremental.fetch.session.cache.slots", Rule: atLeast(Int, 0), Default: "1000",
		Meaning: "maximum number of cached fetch sessions; 0: none",
	},
	{
		Name: "replica.fetch.max.bytes", Rule: atLeast(Int, 0), Default: "1048576",
		Meaning:    "maximum bytes per partition that an in-sync follower fetches at once; other followers fetch four times as much",
		Simulation: []string{"1", "16384", "1048576"},
	},
	{
		Name: "replica.fetch.wait.max.ms", Rule: between(Duration, 0, intMax), Default: "500",
		Meaning:    "how long a follower's fetch may wait for records on the leader",
		Simulation: []string{"10", "500"},
	},
	{
		Name: "replica.fetch.backoff.ms", Rule: between(Duration, 0, intMax), Default: "1000",
		Meaning:    "how long a follower waits after a failed fetch",
		Simulation: []string{"20", "1000"},
	},
}

var journalRows = []Row{
	{
		Name: "durability", Rule: oneOf("fsync", "replicated"), Default: "fsync",
		Meaning:    "when a replica treats records as stored: after fsync (fsync), or once written but not yet synced (replicated)",
		Simulation: []string{"fsync", "fsync", "fsync", "replicated"},
	},
	{
		Name: "disk.backend", Rule: oneOf("auto", "posix", "io_uring"), Default: "auto",
		Meaning: "how synced writes and direct reads are issued: by a thread each (posix), or through io_uring (Linux only; falls back to posix if it is not permitted); auto uses io_uring if the broker has pollers",
	},
	{
		Name: "read.cache.bytes", Rule: atLeast(Long, 0), Default: "0",
		Meaning: "memory for caching reads from older segments; 0: use only the page cache",
	},
	{
		Name: "journal.segment.bytes", Rule: blockAligned(Int, 64*kib, gib), Default: "16777216",
		Meaning:    "journal segment size, a multiple of 4096 and at most an eighth of journal.max.bytes; segments grow to fit larger batches",
		Simulation: []string{"65536", "262144", "1048576", "4194304"},
	},
	{
		Name: "journal.max.bytes", Rule: atLeast(Long, mib), Default: "1073741824",
		Meaning:    "maximum disk space of the journal; when it is full, produce requests wait until partition logs catch up",
		Simulation: []string{"1048576", "4194304", "67108864"},
	},
	{
		Name: "journal.checkpoint.bytes", Rule: atLeast(Long, blockBytes), Default: "67108864",
		Meaning:    "journal bytes written between checkpoints; at most a quarter of journal.max.bytes",
		Simulation: []string{"65536", "262144", "4194304"},
	},
	{
		Name: "journal.commit.max.bytes", Rule: blockAligned(Int, blockBytes, 64*mib), Default: "1048576",
		Meaning:    "maximum size of one journal write, unless a single batch is larger",
		Simulation: []string{"8192", "65536", "1048576"},
	},
	{
		Name: "arena.max.bytes", Rule: blockAligned(Long, 2*blockBytes, 1<<40), Default: "134217728",
		Meaning:    "memory for the newest records; producers wait while half of it is not yet written to partition logs",
		Simulation: []string{"1048576", "4194304", "67108864"},
	},
	{
		Name: "arena.chunk.bytes", Rule: blockAligned(Int, blockBytes, 64*mib), Default: "8388608",
		Meaning:    "the allocation unit of arena.max.bytes; at most half of it",
		Simulation: []string{"65536", "1048576"},
	},
	{
		Name: "tail.cache.bytes", Rule: atLeast(Long, 0),
		Meaning: "has no effect; arena.max.bytes and the page cache hold recent records",
	},
	{
		Name: "large.append.bytes", Rule: atLeast(Int, 0), Default: "65536",
		Meaning:    "appends of at least this size, and smaller ones that queue up for one partition, go directly to partition logs, and are written once instead of twice; with durability=fsync, only while the disk is busy; a slow disk lowers the size, to no less than half with fsync, and with replicated only for busy partitions; 0: disabled",
		Simulation: []string{"0", "1", "2000", "65536"},
	},
}

// isOptional reports whether the config can be unset.
func (r Row) isOptional() bool { return r.Default == "" && r.Rule.isNumber() }

// findRow returns the index of the row with this name or alias, or -1.
func findRow(name string) int {
	if i, ok := rowsByName[name]; ok {
		return i
	}
	return -1
}

// rowsByName maps each name and alias to its index in brokerTable.
var rowsByName = func() map[string]int {
	index := make(map[string]int, len(brokerTable))
	for i := range brokerTable {
		if index[brokerTable[i].Name] = i; brokerTable[i].Alias != "" {
			index[brokerTable[i].Alias] = i
		}
	}
	return index
}()

// knownNames returns the supported config names, followed by the ignored ones.
func knownNames() []string {
	var all []string
	for _, r := range brokerTable {
		all = append(all, r.Name)
		if r.Alias != "" {
			all = append(all, r.Alias)
		}
	}
	return append(all, IgnoredConfigs()...)
}
