package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genInterruptedElections, in half of the runs with three or more voters, isolates several leaders of
// the metadata quorum in a row, each before it has sent its latest records. Their logs then end in
// different epochs, and a later leader may have an older one than its followers.
func (g *generator) genInterruptedElections() {
	rnd := g.sequenceAt(rng.StreamFaultsAtStates, 2<<32)
	if g.Brokers() < 3 || !g.IsVoter(3) || g.profile.fast || !rnd.oneIn(2) {
		return
	}
	for at := range g.randomTimes(rnd, rnd.between(10*time.Second, 20*time.Second)) {
		// With equal durations the leaders return in order, so one can win while its successor is away.
		duration, when := rnd.between(2*time.Second, 5*time.Second), "metadata-appended"
		for range 2 + rnd.below(2) {
			g.addFault(&nemesis.Partition{Header: nemesis.Header{At: at, When: when}, Peers: plan.FromBrokers, For: duration})
			when = "quorum-leader-elected"
		}
	}
}

// genTieredUncleanElections makes a partition lose all members of its ISR repeatedly, so that its
// leaders recover from the object store (rule R12). It drops the other faults of nodes and the
// reassignments, amid which the steps of an unclean election rarely complete.
func (g *generator) genTieredUncleanElections() {
	if !g.compound.losesTieredReplicas || g.Brokers() == 1 {
		return
	}
	rnd := g.sequenceAt(rng.StreamCompound, 3<<32)
	g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool {
		return !nemesis.Is[*nemesis.TieringChange](f) && !nemesis.Is[*nemesis.StoreFault](f)
	})
	for i := range g.Clients {
		for k := range g.Clients[i].Inquiries {
			q := &g.Clients[i].Inquiries[k]
			q.Requests = slices.DeleteFunc(q.Requests, func(a plan.Action) bool { return a.Kind == "reassign" })
		}
	}
	for at := 2*time.Second + rnd.upTo(2*time.Second); at < g.Virtual; at += rnd.between(8*time.Second, 12*time.Second) {
		g.addFault(&nemesis.UncleanElection{
			Header: on(0, at), Lag: rnd.between(time.Second, 4*time.Second), Down: rnd.upTo(time.Second),
			IsDeposed: !rnd.oneIn(4),
		})
	}
	g.sortAndNumberFaults()
	g.Set("remote.log.manager.task.interval.ms", "200")
	if !g.scale.largeBatches {
		g.Set("internal.log.segment.bytes", "4096")
		g.avoidTinySegmentsOnSlowDisks()
	}
	// Producers that wait for commits give an isolated leader only a few batches.
	steady := plan.Producer{Topic: g.Topics[0], Acks: 1, Version: 9}
	g.genSends(rnd, &steady, producerLoad{interval: 50 * time.Millisecond, maxRecords: 8, maxValueBytes: 100}, g.Virtual)
	g.addClient(plan.Client{Producers: []plan.Producer{steady}})
}
