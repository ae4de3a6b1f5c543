package main

import (
	"barnabas/sim/scenario"
	"fmt"
	"time"
)

// The brokers of the scenarios. Node 1 is the controller.
const (
	leader int32 = 2 + iota
	successor
	witness
)

var failover = scenario.Scenario{
	Name: "failover", Doc: "the leader dies while its successor is behind", Setup: threeBrokersAndAController,
	Play: func(r *scenario.Run) {
		checkSurvives(r, func() { r.Kill(leader) })
	},
}

var doubleFailure = scenario.Scenario{
	Name: "double-failure", Doc: "both replicas that have a record die, and return", Setup: threeBrokersAndAController,
	Play: func(r *scenario.Run) {
		checkSurvives(r, func() {
			r.Kill(witness)
			r.Kill(leader)
			r.Sleep(5 * time.Second)
			r.Start(witness, leader)
		})
	},
}

func threeBrokersAndAController(*scenario.Draws) scenario.Setup {
	// The successor must stay in the ISR for longer than the failover takes.
	return scenario.Setup{Brokers: 4, Voters: 1, Apart: true}.With("replica.lag.time.max.ms", "6000")
}

// checkSurvives checks that a record survives the fault, although the successor lacks it. The standard
// protocol passes, because it acknowledges the record only after the successor has left the ISR.
func checkSurvives(r *scenario.Run, fault func()) {
	const topic, value = "payments", "alice pays bob"
	r.MakeTopicOn(topic, [][]int32{{leader, successor, witness}}, "min.insync.replicas", "2")
	r.Write(topic, 0, r.Values("opening balance"))
	r.Calm()

	r.Step("partition broker %d from the leader, and write with acks=all", successor)
	r.Cut(successor, leader)
	offset := r.Write(topic, 0, r.Values(value))

	r.Step("offset %d is acknowledged; inject the fault", offset)
	fault()
	r.Mend()
	r.Settle()

	r.Step("read from the new leader")
	r.Write(topic, 0, r.Values("closing balance")) // a new leader knows what is committed after this
	for _, record := range r.Read(topic, 0, offset, false) {
		if record.Offset == offset && string(record.Value) != value {
			r.Violate("LostWrite", fmt.Sprintf("record %q was acknowledged at offset %d, but the new leader, broker %d, has %q there",
				value, offset, r.Leader(topic, 0), record.Value))
		}
	}
}
