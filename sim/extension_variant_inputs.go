package sim

import "time"

// Election is the argument of Variant.Elect. Its lists of brokers include the change that causes the
// election, such as the removal of a fenced leader from the ISR.
type Election struct {
	Topic     string
	Partition int32
	Previous  int32 // the previous leader, or NoLeader
	// LeaderEpoch is the current one. A change of the leader increments it, also one to NoLeader.
	LeaderEpoch      int32
	Replicas         []int32 // the preferred first
	Adding, Removing []int32 // the replicas that a reassignment adds and removes
	ISR, ELR         []int32
	MinISR           int         // min.insync.replicas
	Candidates       []Candidate // the replicas that can lead, the preferred first; never empty
	Standard         int32       // usually the first eligible candidate; may be NoLeader
}

// Candidate is a replica whose broker is unfenced and not shutting down.
type Candidate struct {
	// ReplicaState is read from the broker directly. A real controller would have to request it.
	ReplicaState
	Rack string
	// Verified means that it is in the ISR or the ELR, and has not crashed since it caught up.
	Verified bool
	// Eligible means that the standard protocol may elect it: it is verified, and in the ISR unless that
	// has no verified member. Electing any other candidate is an unclean election, which makes it the
	// ISR's only member.
	Eligible bool
	// The standard protocol elects a corrupt replica last, and likewise one on an impaired broker, such
	// as one with a full disk.
	Corrupt, Impaired bool
}

// Follower is the argument of Variant.InSync: what a leader knows about one follower. Lag counts from
// a fetch request, so that of a healthy follower of an idle partition reaches replica.fetch.wait.max.ms.
type Follower struct {
	Topic         string
	Partition     int32
	Broker        int32
	Leader        int32
	LeaderEpoch   int32
	Replicas      []int32
	ISR           []int32       // includes Broker if it is a member
	MinISR        int           // min.insync.replicas
	Lag           time.Duration // since its last fetch that showed the leader's whole log
	MaxLag        time.Duration // replica.lag.time.max.ms
	DurableEnd    int64         // -1 before its first fetch from this leader
	LeaderEnd     int64         // the leader's log end offset
	HighWatermark int64
	Standard      bool // Lag is at most MaxLag, and DurableEnd is not below HighWatermark
}

// Commit is the argument of Variant.Commit: what a leader knows about its ISR.
type Commit struct {
	Topic            string
	Partition        int32
	Leader           int32
	LeaderEpoch      int32
	Replicas         []int32
	Adding, Removing []int32 // the replicas that a reassignment adds and removes
	ISR              []int32 // includes the leader, and Joining
	Joining          []int32 // the replicas that the leader has asked to add
	// DurableEnds has the durable end offset of each member of ISR, or -1 before its first fetch.
	// They are capped at the leader's, which commits only what it has durably itself.
	DurableEnds []int64
	// HasEpoch says for each member of ISR whether LeaderEpoch is durably its caught-up epoch. The
	// standard protocol waits for that, because elections rank logs by it.
	HasEpoch      []bool
	MinISR        int // min.insync.replicas
	HighWatermark int64
	Standard      int64 // the lowest of DurableEnds, if that is higher and the ISR is large enough
}

// Assignment is the argument of Variant.Assign. It names a member by its index in Members.
type Assignment struct {
	Group      string
	Members    []GroupMember    // sorted by ID
	Partitions []GroupPartition // all that have a subscriber
	Standard   []int            // the owner of each partition, by the group's built-in assignor
}

// GroupMember is a member of a consumer group.
type GroupMember struct {
	ID         string
	InstanceID string // "" unless it is a static member
	Rack       string // client.rack, or ""
}

// GroupPartition is a partition that a consumer group subscribes to.
type GroupPartition struct {
	Topic       string
	Partition   int32
	Subscribers []int    // the members that may own it; never empty
	Previous    int      // its owner in the previous assignment, or -1
	Racks       []string // those of its replicas, the preferred leader's first
}

// Placement is the argument of Variant.Place.
type Placement struct {
	Topic    string
	Brokers  []PlacementBroker // all that may get a replica
	Existing [][]int32         // the replicas of the topic's existing partitions
	Standard [][]int32         // the replicas of each new partition
}

// PlacementBroker is a broker with its load, over all topics.
type PlacementBroker struct {
	Broker            int32
	Rack              string
	Unavailable       bool // it is fenced, shutting down or impaired
	Replicas, Leaders int  // Leaders counts preferred leaderships
}
