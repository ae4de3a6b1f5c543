package sim

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// A feature and a fault that never meet are not tested together, however often each of them happens. So a run notes which features were at work on
// a broker when a fault took effect there, or went to work while it lasted.

// Meeting is a feature and a fault that met on a broker.
type Meeting struct {
	Feature string // one of Features
	Fault   string // one of MeetingFaults
}

// Named is a name with its meaning.
type Named struct{ Name, Doc string }

// feature is work of a broker that a fault may interrupt. It counts as at work for so long after each of the marks.
type feature struct {
	Named
	lasts time.Duration
	marks []env.Mark
}

// The features that have no mark of core, by their places.
const (
	moving = iota
	shrunk
)

const featuresMax = 24

func allFeatures() []feature {
	return []feature{
		moving: {Named: Named{"move", "a partition moves to other brokers"}, lasts: time.Second},
		shrunk: {Named: Named{"lone-leader", "a leader is the only replica in sync"}, lasts: time.Second},
		{Named{"full-journal", "producers wait for room in the journal"}, 100 * time.Millisecond, []env.Mark{env.MarkProduceHeld, env.MarkLogsLag, env.MarkJournalFull}},
		{Named{"large-batch", "batches of many blocks are written"}, 5 * time.Millisecond, []env.Mark{env.MarkBatchSummed, env.MarkFilledInPlace, env.MarkAppendsFiled}},
		{Named{"checkpoint", "the journal begins anew after a checkpoint"}, 20 * time.Millisecond, []env.Mark{env.MarkCheckpointWritten, env.MarkJournalRecycled}},
		{Named{"compaction", "a log is compacted"}, 50 * time.Millisecond, []env.Mark{env.MarkCompacted, env.MarkCompactionGivenUp}},
		{Named{"deletion", "old records are deleted"}, 20 * time.Millisecond, []env.Mark{env.MarkLogStartMoved, env.MarkSegmentDeleted}},
		{Named{"truncation", "a follower cuts records that its leader does not have"}, 100 * time.Millisecond, []env.Mark{env.MarkFollowerTruncated}},
		{Named{"old-records", "a consumer reads records that are no longer in memory"}, 5 * time.Millisecond, []env.Mark{env.MarkColdRead, env.MarkFileRead}},
		{Named{"waiting-producer", "a batch waits for the other replicas"}, 5 * time.Millisecond, []env.Mark{env.MarkProduceParked}},
		{Named{"repeated-batch", "a batch comes again before the first one is answered"}, 20 * time.Millisecond, []env.Mark{env.MarkProduceDuplicateParked}},
		{Named{"new-coordinator", "a new coordinator reads its groups"}, 20 * time.Millisecond, []env.Mark{env.MarkGroupsRead}},
		{Named{"transaction-end", "a transaction ends, and not all partitions know"}, 20 * time.Millisecond, []env.Mark{env.MarkTransactionEnding, env.MarkMarkersSent, env.MarkMarkersHalf}},
		{Named{"transaction-offsets", "offsets wait for the end of their transaction"}, 20 * time.Millisecond, []env.Mark{env.MarkOffsetsStaged}},
	}
}

// Features returns the features that may meet a fault.
func Features() (all []Named) {
	for _, f := range allFeatures() {
		all = append(all, f.Named)
	}
	return all
}

// metFault is a fault that may meet a feature.
type metFault uint8

const (
	metKill metFault = iota
	metPower
	metStop
	metPause
	metSplit
	metFailover
	metFull
	metError
	metSlow
	metFaults
)

// MeetingFaults returns the faults that a feature may meet.
func MeetingFaults() []Named {
	return []Named{
		metKill: {"kill", "the process was killed"}, metPower: {"power", "the machine lost its power"}, metStop: {"stop", "an operator stopped the broker"},
		metPause: {"pause", "the process stood still"}, metSplit: {"split", "the broker was cut off"},
		metFailover: {"failover", "another broker became the leader of a partition, of this one or instead of it"},
		metFull:     {"full-disk", "the disk was full"}, metError: {"disk-error", "an operation of the disk failed"}, metSlow: {"slow-disk", "the disk was slow"},
	}
}

// featureOf returns the feature that each mark tells of; -1: none.
func featureOf() (all [env.Marks]int8) {
	for mark := range all {
		all[mark] = -1
	}
	for i, f := range allFeatures() {
		for _, mark := range f.marks {
			all[mark] = int8(i)
		}
	}
	return all
}

// meetings are those of a world.
type meetings struct {
	features []feature
	of       [env.Marks]int8
	met      [featuresMax][metFaults]bool
}

func newMeetings() meetings { return meetings{features: allFeatures(), of: featureOf()} }

// atWork is what is at work on a broker, and which faults are in force there: until when.
type atWork struct {
	features [featuresMax]task.Instant
	faults   [metFaults]task.Instant
}

// works notes that a feature is at work on the broker.
func (b *broker) works(feature int) {
	m, now := &b.world.meetings, b.world.kernel.Now()
	b.atWork.features[feature] = now.Add(m.features[feature].lasts)
	for fault, until := range b.atWork.faults {
		if until > now {
			m.met[feature][fault] = true
		}
	}
}

// meets notes that a fault takes effect on the broker, and stays in force until then.
func (b *broker) meets(fault metFault, until task.Instant) {
	m, now := &b.world.meetings, b.world.kernel.Now()
	b.atWork.faults[fault] = max(b.atWork.faults[fault], until)
	for feature := range m.features {
		if b.atWork.features[feature] > now {
			m.met[feature][fault] = true
		}
	}
}

// all returns who met whom.
func (m *meetings) all() (all []Meeting) {
	faults := MeetingFaults()
	for i, f := range m.features {
		for fault, met := range m.met[i] {
			if met {
				all = append(all, Meeting{f.Name, faults[fault].Name})
			}
		}
	}
	return all
}

// failoverLasts is how long after a new leader was elected brokers are busy with that.
const failoverLasts = 100 * time.Millisecond

// noteMeetings notes what a change of a partition tells of.
func (c *cluster) noteMeetings(now, was lineup) {
	w := c.world
	tell := func(id int32, feature int) {
		if b := w.broker(id); b != nil {
			b.works(feature)
		}
	}
	if now.target != nil {
		for _, id := range now.replicas {
			tell(id, moving)
		}
		if was.target != nil && !slices.Equal(now.target, was.target) {
			w.sometimes("moved-while-moving")
		}
	}
	if len(now.isr) == 1 && len(now.replicas) > 1 {
		tell(now.leader, shrunk)
	}
	if now.leader != was.leader {
		for _, id := range []int32{now.leader, was.leader} {
			if b := w.broker(id); b != nil {
				b.meets(metFailover, w.kernel.Now().Add(failoverLasts))
			}
		}
	}
}
