package sim

import (
	"slices"
	"sort"
	"time"

	"barnabas/linearizability"
)

// Measurements describe the service that the plan's producers got while faults occurred. They cover
// the batches whose acknowledgment guarantees durability: those with acks=all, or with acks=1 on a
// single broker. Scenarios and the clients of Extensions.Workloads add no batches.
type Measurements struct {
	Batches int `json:"batches"` // acknowledged; the latencies are 0 without any
	// The commit latency of a batch is the time from its first send to its acknowledgment,
	// including retries.
	CommitP50 time.Duration `json:"commit_p50_ns"`
	CommitP99 time.Duration `json:"commit_p99_ns"`
	// Observed is the plan's virtual time multiplied by the number of partitions that were sent a
	// batch. Unavailable is the part of it in which a partition had acknowledged nothing for more
	// than a second after a batch was sent to it.
	Observed    time.Duration `json:"observed_ns"`
	Unavailable time.Duration `json:"unavailable_ns"`
	BytesSent   uint64        `json:"bytes_sent"` // by all brokers and clients
}

// availabilityThreshold is how long a batch may wait before its partition counts as unavailable.
const availabilityThreshold = time.Second

// measure returns the measurements of a history that ends at the given time.
func measure(h *linearizability.History, end time.Duration, bytesSent uint64) *Measurements {
	sends, acks := make([][]time.Duration, len(h.Partitions)), make([][]time.Duration, len(h.Partitions))
	var latencies []time.Duration
	for i := range h.Operations {
		o := &h.Operations[i]
		if o.Kind != linearizability.Send || h.Clients[o.Client].Lossy {
			continue
		}
		sends[o.Partition] = append(sends[o.Partition], time.Duration(o.Call))
		if o.Outcome == linearizability.OK {
			acks[o.Partition], latencies = append(acks[o.Partition], time.Duration(o.Return)), append(latencies, time.Duration(o.Return-o.Call))
		}
	}
	m := &Measurements{Batches: len(latencies), BytesSent: bytesSent}
	if slices.Sort(latencies); len(latencies) > 0 {
		m.CommitP50, m.CommitP99 = latencies[(len(latencies)-1)/2], latencies[(99*len(latencies)-1)/100]
	}
	for p := range sends {
		if len(sends[p]) > 0 {
			m.Observed, m.Unavailable = m.Observed+end, m.Unavailable+unavailableTime(sends[p], acks[p], end)
		}
	}
	return m
}

// unavailableTime returns for how long one partition was unavailable. sends is in ascending order.
func unavailableTime(sends, acks []time.Duration, end time.Duration) (total time.Duration) {
	acks = append(acks, end)
	slices.Sort(acks)
	var countedUntil time.Duration
	for _, sent := range sends {
		next := acks[min(sort.Search(len(acks), func(i int) bool { return acks[i] > sent }), len(acks)-1)]
		if from := max(sent+availabilityThreshold, countedUntil); from < next {
			total, countedUntil = total+next-from, next
		}
	}
	return total
}

// runFaultPhase runs the plan's virtual time. With Options.Measure, a violation does not end it
// early, so that all variants are measured over the same time.
func (s *simulation) runFaultPhase() {
	s.measuring = s.options.Measure
	s.runUntil(instant(s.Plan.Virtual))
	if s.measuring && s.elapsed() >= s.Plan.Virtual {
		s.result.Measurements = measure(s.witness.History(), s.Plan.Virtual, s.machines.Network.Sent)
	}
	s.measuring = false
}
