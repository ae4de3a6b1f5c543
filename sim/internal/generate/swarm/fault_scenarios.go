package swarm

import (
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
)

// genScenarioFaults adds the faults that scenarios were written for, so that they also meet the
// random workloads and the other faults.
func (g *generator) genScenarioFaults(noFaults bool) {
	if noFaults || g.profile.fast {
		return
	}
	before := len(g.Faults)
	if g.Brokers() == 1 {
		g.genHungDisks() // a cluster gets its hung disks in genClusterFaults
	} else {
		g.genPeerErrors(g.sequence(rng.StreamScenarioFaults))
	}
	g.genFrozenConsumers(g.sequenceAt(rng.StreamScenarioFaults, 1<<32))
	if len(g.Faults) > before {
		g.sortAndNumberFaults()
	}
}

// genPeerErrors makes requests between nodes fail, in some runs.
func (g *generator) genPeerErrors(rnd *sequence) {
	if !rnd.oneIn(4) {
		return
	}
	for at := range g.randomTimes(rnd, rnd.between(time.Second, 8*time.Second)) {
		g.addFault(&nemesis.PeerErrors{
			Header: on(g.anyNode(rnd), at), For: rnd.between(200*time.Millisecond, 5*time.Second), OneIn: 1 << rnd.below(5),
		})
	}
}

// genFrozenConsumers adds groups of consumers that stop reading for seconds, in some runs. Their
// responses hold memory and files while logs are truncated, compacted and deleted.
func (g *generator) genFrozenConsumers(rnd *sequence) {
	if !rnd.oneIn(5) {
		return
	}
	for at := range g.randomTimes(rnd, rnd.between(2*time.Second, 12*time.Second)) {
		broker := pick(rnd, g.dataBrokers()...)
		for range 1 + rnd.below(4) {
			delay := min(rnd.between(time.Second, 12*time.Second), g.Virtual-at)
			g.addFault(&nemesis.Disconnect{Header: on(broker, at), Delay: delay, Requests: 4 + int(rnd.below(12))})
		}
	}
}
