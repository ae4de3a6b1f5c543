package inspect

import "time"

// State is a cluster at one instant. Package sim exports it and "sim replay --at" prints it, so the
// JSON names of the fields in this file never change.
type State struct {
	At           time.Duration `json:"at_ns"`
	Scenario     string        `json:"scenario,omitempty"` // the scenario that owns the cluster, if any
	Nodes        []Node        `json:"nodes"`
	Faults       []Fault       `json:"faults"`
	Partitions   []Partition   `json:"partitions"`
	Members      []Member      `json:"members"`
	Transactions []Transaction `json:"transactions"`
	// Disagreements describes where running nodes differ from each other or from the committed
	// metadata, and where logs have diverged. They are normal during a failover.
	Disagreements []Disagreement `json:"disagreements"`
}

// Node is a broker, a controller, or both.
type Node struct {
	ID       int32  `json:"id"`
	Status   string `json:"status"` // "up", "starting", "stopping", "paused" or "down"
	IsBroker bool   `json:"is_broker"`
	IsVoter  bool   `json:"is_voter"`
	IsFenced bool   `json:"is_fenced"`

	// The node's view of the metadata quorum. Each is -1 if the node does not know it.
	QuorumLeader      int32 `json:"quorum_leader"`
	QuorumEpoch       int32 `json:"quorum_epoch"`
	MetadataEnd       int64 `json:"metadata_end"`
	MetadataCommitted int64 `json:"metadata_committed"`
}

// Fault is an injected fault that is in effect.
type Fault struct {
	Kind string `json:"kind"` // such as "down", "slow-disk" or "link"
	Node int32  `json:"node"`
	Peer int32  `json:"peer,omitempty"` // the other end of a link; -1 for clients
	Text string `json:"text"`
}

// Partition is the committed metadata of a partition, and its replicas.
type Partition struct {
	Name        string    `json:"name"`   // such as "orders-0"
	Leader      int32     `json:"leader"` // or -1
	LeaderEpoch int32     `json:"leader_epoch"`
	ISR         []int32   `json:"isr"`
	ELR         []int32   `json:"elr"`
	Replicas    []Replica `json:"replicas"` // by broker
}

// Replica is a partition on one broker.
type Replica struct {
	Broker int32 `json:"broker"`
	// Role is "leader" or "follower" as the broker believes, "on-disk" if no process has the log
	// open, or "missing". Values that exist only in a process are -1 for the last two.
	Role        string  `json:"role"`
	Leader      int32   `json:"leader"`
	LeaderEpoch int32   `json:"leader_epoch"`
	ISR         []int32 `json:"isr,omitempty"`

	LogStart         int64 `json:"log_start"`
	LocalStart       int64 `json:"local_start"` // earlier offsets are only in the object store
	LogEnd           int64 `json:"log_end"`
	SyncedEnd        int64 `json:"synced_end"`  // earlier records would survive a power loss, according to the disk
	DurableEnd       int64 `json:"durable_end"` // as the broker believes
	HighWatermark    int64 `json:"high_watermark"`
	LastStableOffset int64 `json:"last_stable_offset"`
	TieredEnd        int64 `json:"tiered_end"` // -1 except on the leader of a tiered topic

	Epochs  []EpochStart `json:"epochs,omitempty"`  // of its records, ascending
	Corrupt [][2]int64   `json:"corrupt,omitempty"` // the first offset and the end of each range
	Problem string       `json:"problem,omitempty"` // why tiering or a repair has stalled
}

// EpochStart is the first offset that a replica has of a leader epoch. An epoch of -1 is unknown.
type EpochStart struct {
	Epoch  int32 `json:"epoch"`
	Offset int64 `json:"offset"`
}

// Member is a member of one of the plan's consumer groups, with the partitions that it believes it owns.
type Member struct {
	Group      string   `json:"group"`
	Client     string   `json:"client"`
	Generation int32    `json:"generation"` // or the member epoch; -1 outside the group
	Partitions []string `json:"partitions"`
	Name       string   `json:"name"` // Client, or such as "member 8.1" if the client has several
}

// Transaction is a transaction that is open on a partition's leader.
type Transaction struct {
	ID          string `json:"id"`
	ProducerID  int64  `json:"producer_id"`
	Partition   string `json:"partition"`
	FirstOffset int64  `json:"first_offset"`
}

// Disagreement is a difference between nodes.
type Disagreement struct {
	Partition string `json:"partition,omitempty"` // "" for the metadata quorum
	Text      string `json:"text"`
}
