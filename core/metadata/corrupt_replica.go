package metadata

import "barnabas/core/protocol"

// CorruptReplica is a broker's report that one of its replicas has corrupt ranges (rule S11).
type CorruptReplica struct {
	TopicID      protocol.UUID
	Partition    int32
	AwaitsRepair bool // another replica may have some of the records
}

// CorruptReplicaBytes is the size of an encoded CorruptReplica.
const CorruptReplicaBytes = 21

// EncodeCorruptReplicas returns the value of BrokerHeartbeatRequest.CorruptReplicas.
func EncodeCorruptReplicas(replicas []CorruptReplica) []byte {
	w := protocol.NewWriter(nil)
	for _, c := range replicas {
		w.UUID(c.TopicID)
		w.Int32(c.Partition)
		w.Bool(c.AwaitsRepair)
	}
	return w.Buffer()
}

// DecodeCorruptReplicas is the inverse of EncodeCorruptReplicas. It ignores an incomplete entry.
func DecodeCorruptReplicas(p []byte) (replicas []CorruptReplica) {
	const field = "BrokerHeartbeatRequest.CorruptReplicas"
	for r := protocol.NewReader(p, 0); r.Remaining() >= CorruptReplicaBytes && r.Err() == nil; {
		replicas = append(replicas, CorruptReplica{r.UUID(field), r.Int32(field), r.Bool(field)})
	}
	return replicas
}
