package clientstate

import "barnabas/core/protocol"

// This file tracks the size of each coordinator partition's state. Only the leader has that state in
// memory, but every replica counts it.

type partitionKey struct {
	topic     protocol.InternalTopic
	partition int32
}

// coordinatorPartition is what a broker knows of one partition of an internal topic. It also keeps
// the sizes of partitions that it does not host, because a leader reports each size only once.
type coordinatorPartition struct {
	partitionKey
	isHosted  bool
	isKnown   bool // the size was measured or reported since the replica was opened
	lastBytes int64
	lastEpoch int32 // the leader epoch of lastBytes
	led       *leadership
}

// leadership is a leader epoch in which this broker runs the partition's coordinator.
type leadership struct {
	epoch    int32
	bytes    func() int64
	isLoaded bool
	// publishedBytes is the size for the followers, which has not changed since the exchange had that
	// version. The version is 0 until a size is published.
	publishedBytes int64
	version        uint64
}

type coordinatorPartitions struct {
	all   []*coordinatorPartition
	byKey map[partitionKey]*coordinatorPartition
}

func (c *coordinatorPartitions) get(key partitionKey) *coordinatorPartition {
	if p := c.byKey[key]; p != nil {
		return p
	}
	if c.byKey == nil {
		c.byKey = make(map[partitionKey]*coordinatorPartition)
	}
	p := &coordinatorPartition{partitionKey: key}
	c.byKey[key], c.all = p, append(c.all, p)
	return p
}

// named returns nil unless the topic is an internal one.
func (c *coordinatorPartitions) named(topic string, partition int32) *coordinatorPartition {
	for t := range protocol.ShareGroupState + 1 {
		if t.String() == topic {
			return c.get(partitionKey{t, partition})
		}
	}
	return nil
}

func (p *coordinatorPartition) kind() Kind {
	if p.topic == protocol.TransactionState {
		return TransactionalIDs
	}
	return Groups
}

func (p *coordinatorPartition) countedBytes() int64 {
	switch {
	case p.led != nil && p.led.isLoaded:
		return p.led.bytes()
	case p.led != nil:
		return max(p.led.bytes(), p.lastBytes)
	case p.isHosted:
		return p.lastBytes
	}
	return 0
}

func (p *coordinatorPartition) lead(epoch int32, bytes func() int64) (resign func()) {
	l := &leadership{epoch: epoch, bytes: bytes}
	p.led = l
	return func() {
		p.led = nil
		if l.isLoaded {
			p.record(epoch, bytes())
		}
	}
}

// record ignores the size from a deposed leader, whose report may arrive after its successor's.
func (p *coordinatorPartition) record(epoch int32, bytes int64) {
	if epoch >= p.lastEpoch {
		p.lastEpoch, p.lastBytes = epoch, bytes
	}
}

// markKnown renews the room for growth when a replica's stored state is first counted, because that
// state is not growth. Later leader changes renew nothing.
func (a *account) markKnown(p *coordinatorPartition) {
	if !p.isKnown {
		p.isKnown, a.ceilings[p.kind()] = true, 0
	}
}

// Loaded must be called on the view of a coordinator partition once its log is replayed.
func (b *Budget) Loaded() {
	if b == nil {
		return
	}
	if p := b.coordinators.named(b.topic, b.partition); p != nil {
		p.led.isLoaded = true
		b.markKnown(p)
	}
}

// SetHosted must be called when the broker opens or drops a replica of any topic.
func (b *Budget) SetHosted(topic string, partition int32, isHosted bool) {
	if b == nil {
		return
	}
	if p := b.coordinators.named(topic, partition); p != nil {
		// The epochs start again if the topic was deleted and created.
		p.isHosted, p.isKnown, p.lastEpoch = isHosted, false, 0
		b.ceilings[p.kind()] = 0
	}
}
