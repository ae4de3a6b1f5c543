package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/scenario"
)

// KeyedPartitions returns the partitions to pass to FindInRecords.
func (g *Garbage) KeyedPartitions() (all []*metadata.Partition) {
	for _, t := range g.image().Topics.All {
		if isInternalTopic(t.Name) || g.isCompacted(t.Name) {
			all = append(all, view.PartitionsOf(g.image(), []protocol.UUID{t.ID})...)
		}
	}
	return all
}

func (g *Garbage) isCompacted(topic string) bool {
	return slices.Contains(g.env.Brokers[0].TopicConfig(g.image(), topic).List("cleanup.policy"), "compact")
}

// FindInRecords describes garbage among a replica's records in [start, end), or returns "".
func (g *Garbage) FindInRecords(p *metadata.Partition, start, end int64, served *ServedLog) string {
	records, err := served.records(start, end)
	if err != nil {
		return fmt.Sprintf("an invalid batch (%v)", err)
	}
	return cmp.Or(g.findState(p.Topic, records), g.findSuperseded(p, served, records))
}

// The record types, with which the keys of the internal topics begin.
const (
	lastOffsetCommitType                    = 1
	classicGroupType                        = 2
	firstShareGroupType, lastShareGroupType = 10, 15
	shareSnapshotType                       = 0
)

// findState describes a coordinator's record that needs a tombstone, or returns "".
func (g *Garbage) findState(topic string, records map[int64]servedRecord) string {
	if !isInternalTopic(topic) {
		return ""
	}
	live, isActive := liveOffsets(records, true), make(map[string]bool)
	for _, offset := range live {
		kind, id := splitStateKey(records[offset].Key)
		if topic == protocol.ConsumerOffsets.String() && kind == classicGroupType {
			isActive[id] = hasLongSession(records[offset].Value)
		}
	}
	for _, offset := range live {
		kind, id := splitStateKey(records[offset].Key)
		if g.isStateObsolete(topic, kind, g.HasStateExpired && !isActive[id]) {
			return fmt.Sprintf("coordinator state without a tombstone (offset %d, type %d, ID %q)", offset, kind, id)
		}
	}
	return ""
}

// splitStateKey returns the record type, and the group ID or transactional ID.
func splitStateKey(key []byte) (kind int16, id string) {
	var prefix kmsg.GroupMetadataKey // every key begins with these fields
	_ = prefix.ReadFrom(key)         // missing fields stay zero
	return prefix.Version, prefix.Group
}

// hasLongSession reports whether a member of a classic group may outlast GarbageTimeout.
func hasLongSession(value []byte) bool {
	var group kmsg.GroupMetadataValue
	return group.ReadFrom(value) == nil && slices.ContainsFunc(group.Members, func(m kmsg.GroupMetadataValueMember) bool {
		return int64(m.SessionTimeoutMillis) >= GarbageTimeout.Milliseconds()
	})
}

func (g *Garbage) isStateObsolete(topic string, kind int16, hasExpired bool) bool {
	switch {
	case topic == protocol.TransactionState.String():
		return hasExpired
	case topic == protocol.ShareGroupState.String(): // the tombstone of a snapshot also covers its updates
		return g.AreTopicsDeleted && kind == shareSnapshotType
	case kind <= lastOffsetCommitType:
		return hasExpired || g.AreTopicsDeleted
	case firstShareGroupType <= kind && kind <= lastShareGroupType: // a share group with state never expires
		return hasExpired && g.AreTopicsDeleted
	}
	return hasExpired
}

// findSuperseded describes a record that compaction must remove, or returns "". The closed segments are
// dirty at least from the first record that supersedes another one. That part must not exceed
// min.cleanable.dirty.ratio.
func (g *Garbage) findSuperseded(p *metadata.Partition, served *ServedLog, records map[int64]servedRecord) string {
	b := g.env.Broker(served.Broker)
	log, configs := b.Log(view.KeyOf(p)), b.TopicConfig(g.image(), p.Topic)
	lag := configs.Milliseconds("min.compaction.lag.ms")
	isDue := g.isCompacted(p.Topic) && b.Config.Bool("log.cleaner.enable") && (lag == 0 || g.hasElapsed(lag))
	if log == nil || !isDue || b.MayHaveLostBytes() { // a repair may copy superseded records from another replica
		return ""
	}
	activeBase := activeSegmentBase(b, log.Name)
	batches, _ := scenario.ParseBatches(served.Batches)
	found, dirty, offsets := "", int64(0), make(map[string]int64)
	for _, batch := range batches {
		if batch.Last >= activeBase {
			break
		}
		for _, one := range batch.Records {
			r := records[one.Offset]
			if found != "" || r.Key == nil || r.isMarker || r.isAborted {
				continue
			}
			if older, ok := offsets[string(r.Key)]; ok {
				found = fmt.Sprintf("a superseded record (offset %d, by %d)", older, r.Offset)
			}
			offsets[string(r.Key)] = r.Offset
		}
		if found != "" {
			dirty += int64(batch.Size)
		}
	}
	if dirty == 0 || dirty*1_000_000/max(log.Bytes(), 1) <= configs.Millionths("min.cleanable.dirty.ratio") {
		return ""
	}
	return found
}

// activeSegmentBase returns a lower bound for the base offset of the log's last segment.
func activeSegmentBase(b *view.Broker, log string) (last int64) {
	for _, name := range b.Disk.Names(view.DataDir + "/" + log) {
		if base, ok := view.SegmentBase(name); ok {
			last = max(last, int64(base))
		}
	}
	return last
}
