package load

import (
	"slices"

	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// BacklogSamples is how often SampleBacklogs must be called during the load, at even intervals.
const BacklogSamples = 40

// backlog has samples of a number of waiting records.
type backlog []int64

// isGrowing reports whether the backlog stays higher throughout the last quarter of the load than it ever
// was in the first half. One that only fluctuates, or that a short outage has caused, does not.
func (b backlog) isGrowing() bool {
	return len(b) == BacklogSamples && slices.Min(b[len(b)*3/4:]) > slices.Max(b[:len(b)/2])
}

// SampleBacklogs counts the records that wait for an acknowledgment, a consumer or a follower.
func (r *Run) SampleBacklogs() {
	var unacknowledged, unconsumed int64
	for _, row := range r.Rows {
		switch {
		case row.Due > r.now():
		case row.Acked == 0:
			unacknowledged += int64(row.Records)
		case row.Consumed == 0 && r.spec.Groups > 0:
			unconsumed += int64(row.Records)
		}
	}
	m := &r.meter
	m.producerBacklog, m.readerBacklog = append(m.producerBacklog, unacknowledged), append(m.readerBacklog, unconsumed+r.replicaLag())
}

// replicaLag returns how many records the replicas lack of the longest log of their partition. It omits
// the brokers that a fault hits, whose lag says nothing about the rate.
func (r *Run) replicaLag() (lag int64) {
	ends := make([][]int64, r.partitions)
	for _, b := range r.cluster.Brokers {
		if !b.Up || r.isFaultTarget(b) {
			continue
		}
		for p := range b.Replicas {
			if p.Topic == r.topic {
				ends[p.ID] = append(ends[p.ID], int64(p.Log.End()))
			}
		}
	}
	for _, ofPartition := range ends {
		for _, end := range ofPartition {
			lag += slices.Max(ofPartition) - end
		}
	}
	return lag
}

func (r *Run) isFaultTarget(b *machine.Broker) bool {
	return slices.ContainsFunc(r.cluster.Plan.Faults, func(f plan.Fault) bool {
		return !isHardware(f) && (f.Broker == b.ID || f.Broker == 0)
	})
}
