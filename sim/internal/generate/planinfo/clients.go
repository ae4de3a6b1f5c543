package planinfo

import (
	"encoding/binary"
	"math"
	"slices"

	"barnabas/sim/plan"
)

// CanCrash reports whether all of the client's actors can continue in a new process. The others
// keep their models in their tasks.
func CanCrash(c *plan.Client) bool {
	others := len(c.Churns) + len(c.Deletions) + len(c.Inquiries) + len(c.TopicOwners) + len(c.TopicAdmins) + len(c.ACLUsers) +
		len(c.Transactors) + len(c.ShareConsumers) + len(c.SASLUsers) + len(c.Administrators)
	isThread := func(m plan.Member) bool { return m.Protocol == plan.StreamsProtocol }
	return others == 0 && !slices.ContainsFunc(c.Members, isThread)
}

// PartitionOf returns the partition that a producer of the plan writes to. A key chooses it as in
// Kafka's Java client.
func PartitionOf(p *plan.Plan, producer *plan.Producer) int32 {
	if producer.Key == "" {
		return producer.Partition
	}
	return int32(murmur2([]byte(producer.Key))&math.MaxInt32) % PartitionsPerTopic(p)
}

// murmur2 is the 32-bit MurmurHash2 with Kafka's seed. A client library has it too, but would become
// part of the playground's download.
func murmur2(key []byte) uint32 {
	const seed, multiplier = 0x9747b28c, 0x5bd1e995
	hash := seed ^ uint32(len(key))
	for ; len(key) >= 4; key = key[4:] {
		word := binary.LittleEndian.Uint32(key) * multiplier
		hash = hash*multiplier ^ (word^word>>24)*multiplier
	}
	if len(key) > 0 {
		var tail [4]byte
		copy(tail[:], key)
		hash = (hash ^ binary.LittleEndian.Uint32(tail[:])) * multiplier
	}
	hash = (hash ^ hash>>13) * multiplier
	return hash ^ hash>>15
}
