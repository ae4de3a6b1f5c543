package metadata

import "barnabas/core/protocol"

// CorruptReplica is a broker's report that one of its replicas has corrupt ranges (rule S11).
type CorruptReplica struct {
	TopicID      protocol.UUID
	Partition    int32
	AwaitsRepair bool // another replica may have some of the records
	// BlocksFollowers means that the replica leads, and that each live follower's log ends before the last
	// corrupt offset. It is reported only together with AwaitsRepair.
	BlocksFollowers bool
}

// The encoded states of a repair.
const (
	repairHasNoCopy int8 = iota
	repairIsAwaited
	repairBlocksFollowers
)

func (c *CorruptReplica) repairState() int8 {
	switch {
	case !c.AwaitsRepair:
		return repairHasNoCopy
	case c.BlocksFollowers:
		return repairBlocksFollowers
	}
	return repairIsAwaited
}

// CorruptReplicaBytes is the size of an encoded CorruptReplica.
const CorruptReplicaBytes = 21

// EncodeCorruptReplicas returns the value of BrokerHeartbeatRequest.CorruptReplicas.
func EncodeCorruptReplicas(replicas []CorruptReplica) []byte {
	w := protocol.NewWriter(nil)
	for _, c := range replicas {
		w.UUID(c.TopicID)
		w.Int32(c.Partition)
		w.Int8(c.repairState())
	}
	return w.Buffer()
}

// DecodeCorruptReplicas is the inverse of EncodeCorruptReplicas. It ignores an incomplete entry.
func DecodeCorruptReplicas(p []byte) (replicas []CorruptReplica) {
	const field = "BrokerHeartbeatRequest.CorruptReplicas"
	for r := protocol.NewReader(p, 0); r.Remaining() >= CorruptReplicaBytes && r.Err() == nil; {
		topic, partition, state := r.UUID(field), r.Int32(field), r.Int8(field)
		replicas = append(replicas, CorruptReplica{topic, partition, state != repairHasNoCopy, state == repairBlocksFollowers})
	}
	return replicas
}
