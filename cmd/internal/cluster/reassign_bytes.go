package cluster

import (
	"cmp"
	"fmt"
	"sort"

	"barnabas/cmd/internal/cli"
	"barnabas/core/controller"
)

// placeByBytes returns the new replicas of the partitions for --balance bytes.
func (f *reassignFlags) placeByBytes(
	c *clusterSnapshot, partitions []*partitionSnapshot, candidates []controller.BrokerLoad, logf func(string, ...any),
) (assignments, error) {
	b, err := newByteBalancer(c, candidates)
	if err != nil {
		return nil, err
	}
	var sized []*sizedPartition
	for _, p := range partitions {
		size, isKnown := c.size(p)
		if !isKnown && f.accepts(p.target) {
			logf("%v stays in place, because no in-sync replica has reported its size", p)
			continue
		}
		sized = append(sized, &sizedPartition{
			topicPartition: p.topicPartition, bytes: size,
			before: p.target, replicationFactor: cmp.Or(f.replicationFactor, len(p.target)),
		})
	}
	b.balance(sized)
	for _, candidate := range candidates {
		if x := b.brokers[candidate.Broker]; !x.Away {
			logf("broker %d will have %s, and its disk will be %.0f%% full", x.Broker, cli.FormatBytes(x.bytes), 100*x.fullness())
		}
	}
	placed := make(assignments)
	for _, p := range sized {
		placed[p.topicPartition] = p.after
	}
	return placed, nil
}

// newByteBalancer returns a balancer with the disks as they will be after the running reassignments.
func newByteBalancer(c *clusterSnapshot, candidates []controller.BrokerLoad) (byteBalancer, error) {
	stored, planned, incoming := make(map[int32]int64), make(map[int32]int64), make(map[int32]int64)
	for _, p := range c.partitions() {
		for id, size := range c.sizes[p.topic][p.index] {
			stored[id] += size
		}
		size, _ := c.size(p)
		for _, id := range p.target {
			planned[id] += size
			incoming[id] += c.missingBytes(p, id)
		}
	}
	b := byteBalancer{brokers: make(map[int32]*sizedBroker)}
	for _, candidate := range candidates {
		id, broker := candidate.Broker, c.brokers[candidate.Broker]
		if broker.totalBytes == 0 && !candidate.Away {
			return b, fmt.Errorf("broker %d did not report its sizes and free space", id)
		}
		// Brokers on one file system are equally full wherever the replicas are. The same base
		// for all of them makes the balancer even out their bytes.
		otherBytes := broker.totalBytes - broker.freeBytes - stored[id]
		for peerID, peer := range c.brokers {
			if broker.sharesDiskWith(peer) {
				otherBytes = min(otherBytes, peer.totalBytes-peer.freeBytes-stored[peerID])
			}
		}
		b.brokers[id] = &sizedBroker{
			BrokerLoad: candidate, bytes: planned[id], otherBytes: otherBytes, totalBytes: max(broker.totalBytes, 1),
			room: broker.maxCopyBytes() - incoming[id],
		}
	}
	return b, nil
}

// sharesDiskWith reports whether two brokers appear to use one file system, as in a development
// cluster. They measure its free space at slightly different times.
func (b *brokerSnapshot) sharesDiskWith(peer *brokerSnapshot) bool {
	difference := max(b.freeBytes-peer.freeBytes, peer.freeBytes-b.freeBytes)
	return b.host == peer.host && b.totalBytes == peer.totalBytes && difference <= b.totalBytes/1000
}

// maxCopyBytes returns the most that checkSpace lets the broker copy, or -1 if that is not even an
// empty replica.
func (b *brokerSnapshot) maxCopyBytes() int64 {
	const unit = 1 << 20 // keeps the search within an int of 32 bits
	usable := b.usableBytes()
	units := sort.Search(int(usable/unit)+1, func(n int) bool { return b.spaceFor(int64(n)*unit) > usable })
	return max(int64(units-1)*unit, -1)
}
