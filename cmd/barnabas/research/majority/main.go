// Command majority studies a change of the replication protocol: a leader commits a record once a
// majority of the ISR has it, instead of all members. That lowers the commit latency. But the
// controller still elects any member of the ISR, so it can lose an acknowledged record.
//
// docs/RESEARCH.md walks through it.
package main

import (
	"barnabas/cmd/barnabas/research"
	"barnabas/sim"
	"barnabas/sim/scenario"
	"fmt"
	"slices"
)

func main() {
	research.Main(sim.Extensions{
		Variants: []sim.Variant{{
			Name:   "majority",
			Doc:    "commit when a majority of the ISR has a record",
			Commit: commitAtMajority,
			InSync: keepUnlessLagging,
		}},
		Scenarios: []scenario.Scenario{{
			Name:  "failover",
			Doc:   "the leader dies while its successor is behind",
			Setup: threeBrokersAndAController,
			Play:  playFailover,
		}},
	})
}

// commitAtMajority returns the highest offset that a majority of the ISR has reached, and at least
// min.insync.replicas members.
func commitAtMajority(c sim.Commit) int64 {
	needed := max(len(c.ISR)/2+1, c.MinISR)
	if needed > len(c.ISR) {
		return c.HighWatermark
	}
	ascending := slices.Sorted(slices.Values(c.DurableEnds))
	return ascending[len(ascending)-needed]
}

// keepUnlessLagging keeps a follower in the ISR although it lacks committed records. The standard
// protocol would remove it at once, but with this variant the slowest follower usually lacks some.
func keepUnlessLagging(f sim.Follower) bool { return f.Lag <= f.MaxLag }

// The brokers of the scenario. Node 1 is the controller.
const (
	leader int32 = 2 + iota
	successor
	witness
)

func threeBrokersAndAController(*scenario.Draws) scenario.Setup {
	// The successor must stay in the ISR for longer than the failover takes.
	return scenario.Setup{Brokers: 4, Voters: 1, Apart: true}.With("replica.lag.time.max.ms", "6000")
}

// playFailover checks that an acknowledged record survives a failover. The standard protocol
// passes, because it acknowledges the record only after the successor has left the ISR.
func playFailover(r *scenario.Run) {
	const topic, value = "payments", "alice pays bob"
	r.MakeTopicOn(topic, [][]int32{{leader, successor, witness}}, "min.insync.replicas", "2")
	r.Write(topic, 0, r.Values("opening balance"))
	r.Calm()

	r.Step("partition broker %d from the leader, and write with acks=all", successor)
	r.Cut(successor, leader)
	offset := r.Write(topic, 0, r.Values(value))

	r.Step("offset %d is acknowledged; kill the leader", offset)
	r.Kill(leader)
	r.Mend()
	r.Settle()

	r.Step("read from the new leader")
	newLeader := r.Leader(topic, 0)
	r.Write(topic, 0, r.Values("closing balance")) // a new leader knows what is committed after this
	for _, record := range r.Read(topic, 0, offset, false) {
		if record.Offset == offset && string(record.Value) != value {
			r.Violate("LostWrite", fmt.Sprintf("record %q was acknowledged at offset %d, but the new leader, broker %d, has %q there",
				value, offset, newLeader, record.Value))
		}
	}
}
