package inspect

import (
	"slices"
	"sort"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/view"
)

// The values of Replica.Role.
const (
	roleLeader   = "leader"
	roleFollower = "follower"
	roleOnDisk   = "on-disk"
	roleMissing  = "missing"
)

// Log is the history of one partition. A recreated topic has new logs with the same names.
type Log struct {
	Name, Topic string
	CreatedAt   time.Duration

	key      view.LogKey
	index    int32
	metadata track[*assignment] // nil while the partition does not exist
	replicas map[int32]*track[replicaState]
	brokers  []int32            // the keys of replicas, ascending
	batches  map[int32][]*Batch // by leader epoch, in the order of their appends and so of their offsets

	destroyedAt map[int32]time.Duration // by broker; all logs share it

	positions    []*positionTrack
	committed    map[string]*track[optionalOffset] // by group
	processedEnd map[string]int64                  // by group: the highest position so far
	replay       offsetReplay                      // only if it holdsOffsets
}

// assignment is the committed metadata of a partition.
type assignment struct {
	leader, epoch      int32
	replicas, isr, elr []int32
}

// replicaState is a Replica with what only this package uses.
type replicaState struct {
	Replica
	transactions []Transaction
	compacted    []int64 // the offsets that compaction has removed from the disk, ascending
}

func (r *replicaState) isCompacted(offset int64) bool {
	_, found := slices.BinarySearch(r.compacted, offset)
	return found
}

func missingReplica(broker int32) replicaState {
	return replicaState{Replica: Replica{
		Broker: broker, Role: roleMissing, Leader: -1, LeaderEpoch: -1,
		DurableEnd: -1, HighWatermark: -1, LastStableOffset: -1, TieredEnd: -1,
	}}
}

// IsInternal reports whether brokers write the topic.
func (l *Log) IsInternal() bool { return strings.HasPrefix(l.Topic, "__") }

func (l *Log) holdsOffsets() bool { return l.Topic == protocol.ConsumerOffsets.String() }

// At returns the partition, which must exist at the instant. It includes the replicas that are no longer
// assigned, until their brokers have deleted them.
func (l *Log) At(when time.Duration) Partition {
	m := l.metadata.at(when)
	p := Partition{Name: l.Name, Leader: m.leader, LeaderEpoch: m.epoch, ISR: m.isr, ELR: m.elr}
	for _, id := range slices.Compact(sorted(slices.Concat(m.replicas, l.brokers))) {
		if r := l.replicaAt(id, when); r.Role != roleMissing || slices.Contains(m.replicas, id) {
			p.Replicas = append(p.Replicas, r.Replica)
		}
	}
	return p
}

func (l *Log) replicaAt(broker int32, when time.Duration) replicaState {
	if history := l.replicas[broker]; history != nil && history.times[0] <= when {
		return history.at(when)
	}
	return missingReplica(broker)
}

// batchAt returns the batch that the leader of the epoch appended at the offset, or nil.
func (l *Log) batchAt(epoch int32, offset int64) *Batch {
	all := l.batches[epoch]
	i := sort.Search(len(all), func(i int) bool { return all[i].End > offset })
	if i == len(all) || all[i].Base > offset {
		return nil
	}
	return all[i]
}

// Cell is one offset of a replica.
type Cell struct {
	Offset      int64  `json:"offset"`
	Epoch       int32  `json:"epoch"`
	Batch       int    `json:"batch"` // its ID, or 0 if no recorded leader appended it
	Key         string `json:"key,omitempty"`
	IsTombstone bool   `json:"is_tombstone,omitempty"`
	IsCompacted bool   `json:"is_compacted,omitempty"`
	Marker      string `json:"marker,omitempty"`      // "commit" or "abort"
	Transaction string `json:"transaction,omitempty"` // "open", or the marker that follows on this replica
}

// Cells returns what the broker has of the offsets [first, end) at the instant.
func (l *Log) Cells(broker int32, when time.Duration, first, end int64) []Cell {
	r, cells := l.replicaAt(broker, when), []Cell{}
	for offset := max(first, r.LogStart); offset < min(end, r.LogEnd); offset++ {
		c := Cell{Offset: offset, Epoch: r.epochAt(offset), IsCompacted: r.isCompacted(offset)}
		if b := l.batchAt(c.Epoch, offset); b != nil {
			c.Batch, c.Marker = b.ID, b.marker
			if i := int(offset - b.Base); i < len(b.keys) {
				c.Key, c.IsTombstone = b.keys[i].text, b.keys[i].isTombstone
			}
			if b.isTransactional && b.marker == "" {
				c.Transaction = l.outcome(&r.Replica, b)
			}
		}
		cells = append(cells, c)
	}
	return cells
}

// outcome returns the marker that ends the batch's transaction on the replica, or "open".
func (l *Log) outcome(r *Replica, of *Batch) string {
	for b := of; b != nil; b = l.batchAt(r.epochAt(b.End), b.End) {
		if b.marker != "" && b.producerID == of.producerID {
			return b.marker
		}
	}
	return "open"
}
