package clientstate

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// This file has what brokers tell each other in replica fetches. A leader sends the sizes of the
// coordinator partitions that it leads, and a follower the kinds for which it has no room.

// sampleInterval is the minimum time between measurements for other brokers. Measuring a changed
// group takes time in proportion to its members, which is too long for every fetch.
const sampleInterval = 10 * time.Millisecond

type exchange struct {
	nextSample task.Instant
	version    uint64         // counts the changes of published sizes
	fullKinds  int8           // as of the last sample
	followers  map[int32]int8 // the FullKinds of each broker that has sent any
}

func (b *Budget) sample() {
	x, now := &b.exchange, b.options.Now()
	if now < x.nextSample {
		return
	}
	x.nextSample = now.Add(sampleInterval)
	for _, p := range b.coordinators.all {
		if l := p.led; l != nil && l.isLoaded && (l.version == 0 || l.bytes() != l.publishedBytes) {
			x.version++
			l.publishedBytes, l.version = l.bytes(), x.version
		}
	}
	x.fullKinds = 0
	u := b.checkUsage()
	for kind := range Producers + 1 {
		if !u.hasRoom(kind) {
			x.fullKinds |= 1 << kind
		}
	}
}

// SizesSince returns the sizes that have changed since an earlier call returned that version, or all
// sizes for version 0.
func (b *Budget) SizesSince(version uint64) (sizes []protocol.FetchCoordinatorSize, current uint64) {
	if b == nil {
		return nil, 0
	}
	b.sample()
	if version == b.exchange.version {
		return nil, version
	}
	for _, p := range b.coordinators.all {
		if l := p.led; l != nil && l.version > version {
			sizes = append(sizes, protocol.FetchCoordinatorSize{
				Topic: int8(p.topic), Partition: p.partition, LeaderEpoch: l.epoch, Bytes: l.publishedBytes,
			})
		}
	}
	return sizes, b.exchange.version
}

// RecordSizes counts the result of another broker's SizesSince.
func (b *Budget) RecordSizes(sizes []protocol.FetchCoordinatorSize) {
	if b == nil {
		return
	}
	for _, size := range sizes {
		p := b.coordinators.get(partitionKey{protocol.InternalTopic(size.Topic), size.Partition})
		p.record(size.LeaderEpoch, max(size.Bytes, 0))
		b.markKnown(p)
	}
}

// FullKinds returns a bit for each kind of stored state for which this broker has no room.
func (b *Budget) FullKinds() int8 {
	if !b.IsLimited() {
		return 0
	}
	b.sample()
	return b.exchange.fullKinds
}

// RecordFullKinds records the result of a follower's FullKinds.
func (b *Budget) RecordFullKinds(follower int32, kinds int8) {
	switch {
	case b == nil:
	case kinds == 0:
		delete(b.exchange.followers, follower)
	case b.exchange.followers == nil:
		b.exchange.followers = map[int32]int8{follower: kinds}
	default:
		b.exchange.followers[follower] = kinds
	}
}

// fullFollower returns an in-sync follower of the view's partition that has no room for the kind.
// Other followers may be down, and would then never withdraw what they last sent.
func (b *Budget) fullFollower(kind Kind) (id int32, found bool) {
	if b.topic == "" || len(b.exchange.followers) == 0 {
		return 0, false
	}
	for _, id := range b.options.ISR(b.topic, b.partition) {
		if b.exchange.followers[id]&(1<<kind) != 0 {
			return id, true
		}
	}
	return 0, false
}
