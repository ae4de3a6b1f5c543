package sim

import (
	"slices"
	"time"

	"barnabas/sim/internal/checks/ledger"
)

// Measurements describe the service that the plan's producers got. They come from a row for each
// planned batch (Batch), so a batch that was sent late or never counts against its run. Except for
// BatchTotals, they cover the batches whose acknowledgment guarantees durability: those with acks=all,
// or with acks=1 on a single broker.
type Measurements struct {
	Batches int `json:"batches"` // acknowledged
	// The commit latencies are percentiles of Batch.Wait, or 0 if no batch was planned.
	CommitP50 time.Duration `json:"commit_p50_ns"`
	CommitP99 time.Duration `json:"commit_p99_ns"`
	// Observed is the plan's virtual time multiplied by the number of partitions with a planned batch.
	// Unavailable is to Observed as Late is to Planned.
	Observed    time.Duration `json:"observed_ns"`
	Unavailable time.Duration `json:"unavailable_ns"`
	BytesSent   uint64        `json:"bytes_sent"` // by all brokers and clients, until the faults ended

	Planned int `json:"planned_batches"`
	Late    int `json:"late_batches"` // not acknowledged within 100 ms of their planned time
	BatchTotals
}

// availabilityDeadline is the longest wait of a batch that is not late.
const availabilityDeadline = 100 * time.Millisecond

// addBatches sets all fields but BytesSent.
func (m *Measurements) addBatches(batches []Batch, virtual time.Duration, isDurable func(acks int16) bool) {
	m.BatchTotals = sumBatches(batches)
	var waits []time.Duration
	partitions := make(map[ledger.Partition]bool)
	for _, b := range batches {
		if !isDurable(b.Acks) {
			continue
		}
		waits = append(waits, b.Wait)
		partitions[ledger.Partition{Topic: b.Topic, Index: b.Partition}] = true
		if b.Acked > 0 {
			m.Batches++
		}
		if b.Acked == 0 || b.Wait > availabilityDeadline {
			m.Late++
		}
	}
	m.Planned = len(waits)
	if m.Planned == 0 {
		return
	}
	slices.Sort(waits)
	m.CommitP50, m.CommitP99 = waits[(m.Planned-1)/2], waits[(99*m.Planned-1)/100]
	m.Observed = virtual * time.Duration(len(partitions))
	m.Unavailable = time.Duration(float64(m.Late) / float64(m.Planned) * float64(m.Observed))
}

// runFaultPhase runs the plan's virtual time. With Options.Measure, a violation does not end it
// early, so that all variants are measured over the same time.
func (s *simulation) runFaultPhase() {
	s.measuring = s.options.Measure
	s.runUntil(instant(s.Plan.Virtual))
	if s.measuring && s.elapsed() >= s.Plan.Virtual {
		s.result.Measurements = &Measurements{BytesSent: s.machines.Network.Sent}
	}
	s.measuring = false
}
