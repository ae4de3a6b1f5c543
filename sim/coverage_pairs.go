package sim

import (
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
)

// A feature and a fault that never overlap are not tested together, however often each occurs. A
// run therefore records which features were active on a broker when a fault took effect there, or
// became active while it lasted.

// Overlap is a feature and a fault that overlapped on a broker.
type Overlap struct {
	Feature string // one of Features
	Fault   string // one of OverlapFaults
}

// Named is a name with its description.
type Named struct{ Name, Doc string }

// feature is broker activity that a fault may interrupt. It counts as active for duration after any
// of its probes is hit.
type feature struct {
	Named
	duration time.Duration
	probes   []simhook.Probe
}

// The indexes of the features that have no coverage probe in core.
const (
	featureReassignment = iota
	featureSoleISR
)

const maxFeatures = 24

func allFeatures() []feature {
	return []feature{
		featureReassignment: {Named: Named{"move", "a partition is being reassigned"}, duration: time.Second},
		featureSoleISR:      {Named: Named{"lone-leader", "the leader is the only in-sync replica"}, duration: time.Second},
		{Named{"full-journal", "producers wait for space in the journal"}, 100 * time.Millisecond, []simhook.Probe{simhook.ProbeProduceHeld, simhook.ProbeLogsLag, simhook.ProbeJournalFull}},
		{Named{"large-batch", "multi-block batches are being written"}, 5 * time.Millisecond, []simhook.Probe{simhook.ProbeBatchChecksumReused, simhook.ProbeWrittenBackInPlace, simhook.ProbeLargeAppendsWritten}},
		{Named{"checkpoint", "a checkpoint is written and journal segments are recycled"}, 20 * time.Millisecond, []simhook.Probe{simhook.ProbeCheckpointWritten, simhook.ProbeJournalRecycled}},
		{Named{"compaction", "a log is being compacted"}, 50 * time.Millisecond, []simhook.Probe{simhook.ProbeCompacted, simhook.ProbeCompactionAborted}},
		{Named{"deletion", "old records are being deleted"}, 20 * time.Millisecond, []simhook.Probe{simhook.ProbeLogStartMoved, simhook.ProbeSegmentDeleted}},
		{Named{"truncation", "a follower truncates divergent records"}, 100 * time.Millisecond, []simhook.Probe{simhook.ProbeFollowerTruncated}},
		{Named{"old-records", "a consumer reads records that are no longer in memory"}, 5 * time.Millisecond, []simhook.Probe{simhook.ProbeColdRead, simhook.ProbeFileRead}},
		{Named{"waiting-producer", "a batch waits for replication"}, 5 * time.Millisecond, []simhook.Probe{simhook.ProbeProduceParked}},
		{Named{"repeated-batch", "a batch is retried before its first attempt is acknowledged"}, 20 * time.Millisecond, []simhook.Probe{simhook.ProbeProduceDuplicateParked}},
		{Named{"new-coordinator", "a new coordinator loads its groups"}, 20 * time.Millisecond, []simhook.Probe{simhook.ProbeGroupsLoaded}},
		{Named{"transaction-end", "transaction markers are being written"}, 20 * time.Millisecond, []simhook.Probe{simhook.ProbeTransactionEnding, simhook.ProbeMarkersSent, simhook.ProbeMarkersPartlyWritten}},
		{Named{"transaction-offsets", "transactional offsets are pending"}, 20 * time.Millisecond, []simhook.Probe{simhook.ProbeOffsetsStaged}},
		{Named{"tiering", "records are uploaded and evicted"}, 20 * time.Millisecond, []simhook.Probe{simhook.ProbeObjectUploaded, simhook.ProbeSegmentEvicted}},
		{Named{"remote-read", "a consumer reads from the object store"}, 20 * time.Millisecond, []simhook.Probe{simhook.ProbeRemoteRead}},
		{Named{"bootstrap", "a follower restarts from the object store"}, 100 * time.Millisecond, []simhook.Probe{simhook.ProbeFollowerBootstrapped}},
	}
}

// Features returns the features of feature-fault pair coverage.
func Features() (all []Named) {
	for _, f := range allFeatures() {
		all = append(all, f.Named)
	}
	return all
}

// OverlapFaults returns the faults of feature-fault pair coverage.
func OverlapFaults() []Named {
	return []Named{
		machine.Killed: {"kill", "the process was killed"}, machine.PowerLost: {"power", "the machine lost power"}, machine.Stopped: {"stop", "the broker was shut down cleanly"},
		machine.Paused: {"pause", "the process was paused"}, machine.Partitioned: {"split", "the broker was partitioned"},
		machine.FailedOver: {"failover", "the broker gained or lost the leadership of a partition"},
		machine.DiskFull:   {"full-disk", "the disk was full"}, machine.DiskError: {"disk-error", "a disk operation failed"}, machine.SlowDisk: {"slow-disk", "the disk was slow"},
	}
}

// featuresByProbe maps each coverage probe to the index of its feature, or to -1.
func featuresByProbe() []int8 {
	all := slices.Repeat([]int8{-1}, len(simhook.ProbeNames()))
	for i, f := range allFeatures() {
		for _, probe := range f.probes {
			all[probe] = int8(i)
		}
	}
	return all
}

// pairCoverage records the feature-fault pairs that a run has covered.
type pairCoverage struct {
	now            func() task.Instant
	activity       map[*view.Broker]*brokerActivity
	features       []feature
	featureOfProbe []int8
	covered        [maxFeatures][machine.NumFaultClasses]bool
}

func newPairCoverage(now func() task.Instant) pairCoverage {
	return pairCoverage{now: now, activity: make(map[*view.Broker]*brokerActivity), features: allFeatures(), featureOfProbe: featuresByProbe()}
}

// brokerActivity records until when each feature and each fault is active on a broker.
type brokerActivity struct {
	features [maxFeatures]task.Instant
	faults   [machine.NumFaultClasses]task.Instant
}

func (m *pairCoverage) activityOf(b *view.Broker) *brokerActivity {
	if m.activity[b] == nil {
		m.activity[b] = new(brokerActivity)
	}
	return m.activity[b]
}

// markFeatureActive records that a feature is active on the broker.
func (m *pairCoverage) markFeatureActive(b *view.Broker, feature int) {
	activity, now := m.activityOf(b), m.now()
	activity.features[feature] = now.Add(m.features[feature].duration)
	for fault, until := range activity.faults {
		if until > now {
			m.covered[feature][fault] = true
		}
	}
}

// markFaultActive records that a fault is in effect on the broker until the given time.
func (m *pairCoverage) markFaultActive(b *view.Broker, fault machine.FaultClass, until task.Instant) {
	activity, now := m.activityOf(b), m.now()
	activity.faults[fault] = max(activity.faults[fault], until)
	for feature := range m.features {
		if activity.features[feature] > now {
			m.covered[feature][fault] = true
		}
	}
}

// coveredPairs returns the pairs that overlapped.
func (m *pairCoverage) coveredPairs() (all []Overlap) {
	faults := OverlapFaults()
	for i, f := range m.features {
		for fault, met := range m.covered[i] {
			if met {
				all = append(all, Overlap{f.Name, faults[fault].Name})
			}
		}
	}
	return all
}

// failoverDuration is how long brokers count as failing over after a leader change.
const failoverDuration = 100 * time.Millisecond

// trackPartitionCoverage records the features and faults that a partition change implies. was
// is nil for a new partition.
func (s *simulation) trackPartitionCoverage(now *metadata.Partition, was *check.Assignment) {
	if was == nil {
		return
	}
	tell := func(id int32, feature int) {
		if b := s.Broker(id); b != nil {
			s.pairCoverage.markFeatureActive(b, feature)
		}
	}
	if now.IsMoving() {
		for _, id := range now.Replicas {
			tell(id, featureReassignment)
		}
		if was.Target != nil && !slices.Equal(now.Target(), was.Target) {
			s.probe("moved-while-moving")
		}
	}
	if len(now.ISR) == 1 && len(now.Replicas) > 1 {
		tell(now.Leader, featureSoleISR)
	}
	if now.Leader != was.Leader {
		for _, id := range []int32{now.Leader, was.Leader} {
			if b := s.Broker(id); b != nil {
				s.pairCoverage.markFaultActive(b, machine.FailedOver, s.kernel.Now().Add(failoverDuration))
			}
		}
	}
}
