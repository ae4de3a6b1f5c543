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
	brokerRows, tlsRows, saslRows, quotaRows, clusterRows, metadataRows, groupRows, shareGroupRows, shareStateRows, streamsGroupRows, transactionRows, journalRows, logRows,
	compactionRows,
)

// compressionTypes are the values of compression.type.
var compressionTypes = []string{"uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"}

var brokerRows = []Row{
	{
		Name: "node.id", Alias: "broker.id", Rule: atLeast(Int, 0), Default: "1",
		Meaning: "this broker's number in its cluster",
	},
	{
		Name: "log.dirs", Alias: "log.dir", Rule: Rule{Type: List}, Default: DefaultDataDir,
		Meaning: "the data folder (one, for now)",
	},
	{
		Name: "listeners", Rule: Rule{Type: List}, Default: "PLAINTEXT://localhost:9092",
		Meaning: "where clients connect, NAME://HOST:PORT; no host: every interface; port 0: a free one",
	},
	{
		Name: "advertised.listeners", Rule: Rule{Type: List}, Default: "",
		Meaning: "what clients are told to connect to, NAME://HOST:PORT (port 0: the listener's); not set: the address each came in on, " +
			"and of other brokers what they listen on, or their machine's name",
	},
	{
		Name: "listener.security.protocol.map", Rule: Rule{Type: List},
		Default: "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
		Meaning: "the protocol each listener's name stands for: PLAINTEXT, or SSL for TLS",
	},
	{
		Name: "inter.broker.listener.name", Rule: Rule{Type: String}, Default: "",
		Meaning: "the listener over which brokers copy from each other; not set: the one called PLAINTEXT, or the first",
	},
	{
		Name: "security.inter.broker.protocol", Rule: Rule{Type: String}, Default: "",
		Meaning: "the same by protocol: the listener that is called like it; take one of the two settings",
	},
	{
		Name: "controller.listener.names", Rule: Rule{Type: List}, Default: "",
		Meaning: "listeners where other nodes of the cluster reach this one if it votes on the metadata",
	},
	{
		Name: "max.connections", Rule: atLeast(Int, 0), Default: "2147483647", Dynamic: true, PerListener: true,
		Meaning: "maximum open connections, also bounded by the open file limit; further ones are closed. A separate inter-broker " +
			"listener is exempt, and controller listeners are counted separately. With a listener prefix: an additional limit for that listener",
	},
	{
		Name: "max.connections.per.ip", Rule: atLeast(Int, 0), Default: "2147483647", Dynamic: true,
		Meaning: "connections of one address open at once; one more is closed",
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
		Name: "queued.max.request.bytes", Rule: atLeast(Long, -1), Default: "268435456",
		Meaning: "memory for requests that came and are not answered; beyond it none is read; 0 or -1: no bound",
	},
	{
		Name: "queued.max.response.bytes", Rule: atLeast(Long, -1), Default: "268435456",
		Meaning: "answers that clients have not read yet, of all together; beyond it requests wait, and a client that reads nothing for 5 seconds " +
			"is closed; -1: no bound",
		Simulation: []string{"32768", "268435456", "268435456"},
	},
	{
		Name: "connections.max.idle.ms", Rule: atLeast(Duration, -1), Default: "600000",
		Meaning:    "a connection without a request for this long is closed; -1: never",
		Simulation: []string{"10000", "600000"},
	},
	{
		Name: "socket.request.max.bytes", Rule: atLeast(Int, 1), Default: "104857600",
		Meaning: "a longer request closes its connection",
	},
	{
		Name: "metrics.listen", Rule: Rule{Type: String}, Default: "",
		Meaning: "HOST:PORT where /metrics, /livez and /readyz are served over HTTP; not set: nowhere. Where a listener has TLS and other " +
			"machines reach the address, over HTTPS, and metrics to who has a token",
	},
	{
		Name: "metrics.token.file", Rule: Rule{Type: String}, Default: "",
		Meaning: "the file with that token; not set: metrics-token in the data folder, which is made",
	},
	{
		Name: "logging.format", Rule: oneOf("text", "json"), Default: "text",
		Meaning: "how a running broker writes to stderr what changes: for people (text), or an object a line (json)",
	},
	{
		Name: "auto.create.topics.enable", Rule: Rule{Type: Bool}, Default: "true",
		Meaning: "create a topic when a client asks for it, with this broker's `num.partitions` and `default.replication.factor` if it sets them, and otherwise the controller's",
	},
	{
		Name: "delete.topic.enable", Rule: Rule{Type: Bool}, Default: "true",
		Meaning: "topics may be deleted",
	},
	{
		Name: "num.partitions", Rule: atLeast(Int, 1), Default: "1",
		Meaning:    "partitions of a new topic, unless the request says how many",
		Simulation: []string{"1", "3"},
	},
	{
		Name: "default.replication.factor", Rule: between(Int, 1, 1<<15-1), Default: "1",
		Meaning: "replicas of a new topic, unless the request says how many; not set, in a cluster of several voters: as many as voters, and 3 at most",
	},
	{
		Name: "min.insync.replicas", Rule: atLeast(Int, 1), Default: "1",
		Meaning: "replicas in sync that acks=all needs",
	},
	{
		Name: "unclean.leader.election.enable", Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "a replica that is not in sync leads when no other can, and the records that it lacks are lost",
	},
	{
		Name: "message.max.bytes", Rule: atLeast(Int, 0), Default: "1048588",
		Meaning:    "the largest record batch taken; with its commit it must fit into an eighth of journal.max.bytes",
		Simulation: []string{"16384", "1048588"},
	},
	{
		Name: "decompressed.max.bytes", Rule: atLeast(Long, kib), Default: "1073741824",
		Meaning: "a producer's compressed batch that holds more when it is opened is refused",
	},
	{
		Name: "compression.type", Default: "producer", Rule: oneOf(compressionTypes...),
		Meaning: "how batches are compressed on disk; producer: as they came",
	},
	{
		Name: "compression.gzip.level", Rule: between(Int, -1, 9), Default: "-1",
		Meaning: "the level for compression.type=gzip; -1: gzip's own",
	},
	{
		Name: "compression.lz4.level", Rule: between(Int, 1, 17), Default: "9",
		Meaning: "the level for compression.type=lz4; above 9 as 9",
	},
	{
		Name: "compression.zstd.level", Rule: between(Int, -131072, 22), Default: "3",
		Meaning: "the level for compression.type=zstd",
	},
	{
		Name: "fetch.max.bytes", Rule: atLeast(Int, 1*kib), Default: "57671680",
		Meaning:    "the most record bytes in one fetch answer (a first batch is never cut)",
		Simulation: []string{"4096", "65536", "57671680"},
	},
	{
		Name: "max.incremental.fetch.session.cache.slots", Rule: atLeast(Int, 0), Default: "1000",
		Meaning: "how many fetch sessions are remembered; 0: none",
	},
	{
		Name: "replica.fetch.max.bytes", Rule: atLeast(Int, 0), Default: "1048576",
		Meaning:    "the most an in-sync follower asks of one partition at once; other followers ask for four times as much",
		Simulation: []string{"1", "16384", "1048576"},
	},
	{
		Name: "replica.fetch.wait.max.ms", Rule: between(Duration, 0, intMax), Default: "500",
		Meaning:    "how long a leader lets a follower's fetch wait for records",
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
		Meaning:    "when records count as stored: on the device (fsync), or written but not synced (replicated)",
		Simulation: []string{"fsync", "fsync", "fsync", "replicated"},
	},
	{
		Name: "disk.backend", Rule: oneOf("posix", "io_uring"), Default: "posix",
		Meaning: "how the journal's synced writes reach the kernel: a call for each (posix), or a ring (io_uring: Linux; posix where it is forbidden)",
	},
	{
		Name: "read.cache.bytes", Rule: atLeast(Long, 0), Default: "0",
		Meaning: "memory for parts of older segments that consumers have read and may ask for again; 0: none beside the system's",
	},
	{
		Name: "journal.segment.bytes", Rule: blockAligned(Int, 64*kib, gib), Default: "16777216",
		Meaning:    "the size of a journal segment, a multiple of 4096; at least eight fit into journal.max.bytes; they become larger for larger batches",
		Simulation: []string{"65536", "262144", "1048576", "4194304"},
	},
	{
		Name: "journal.max.bytes", Rule: atLeast(Long, mib), Default: "1073741824",
		Meaning:    "the most the journal takes on disk; produce waits beyond it until partition logs have caught up",
		Simulation: []string{"1048576", "4194304", "67108864"},
	},
	{
		Name: "journal.checkpoint.bytes", Rule: atLeast(Long, blockBytes), Default: "67108864",
		Meaning:    "how much journal is written between two checkpoints; at most a quarter of journal.max.bytes",
		Simulation: []string{"65536", "262144", "4194304"},
	},
	{
		Name: "journal.commit.max.bytes", Rule: blockAligned(Int, blockBytes, 64*mib), Default: "1048576",
		Meaning:    "one write to the journal takes no more than this, unless a single batch is larger",
		Simulation: []string{"8192", "65536", "1048576"},
	},
	{
		Name: "arena.max.bytes", Rule: blockAligned(Long, 2*blockBytes, 1<<40), Default: "134217728",
		Meaning:    "memory for the newest records; producers wait while partition logs lack half of that",
		Simulation: []string{"1048576", "4194304", "67108864"},
	},
	{
		Name: "arena.chunk.bytes", Rule: blockAligned(Int, blockBytes, 64*mib), Default: "8388608",
		Meaning:    "the unit in which that memory is taken; at most half of arena.max.bytes",
		Simulation: []string{"65536", "1048576"},
	},
	{
		Name: "large.append.bytes", Rule: atLeast(Int, 0), Default: "65536",
		Meaning:    "appends of so many bytes go to partition logs first, and are written once instead of twice; with durability=fsync while the disk is busy; 0: none do",
		Simulation: []string{"0", "1", "2000", "65536"},
	},
}

// isOptional reports whether the config can be unset.
func (r Row) isOptional() bool { return r.Default == "" && r.Rule.isNumber() }

// findRow returns the index of the row with this name or alias, or -1.
func findRow(name string) int {
	for i := range brokerTable { // by index, to avoid copying rows on a hot path
		if name == brokerTable[i].Name || brokerTable[i].Alias != "" && name == brokerTable[i].Alias {
			return i
		}
	}
	return -1
}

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
