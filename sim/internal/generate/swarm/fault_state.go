package swarm

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/simhook"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genFaultsAtStates, in a third of the multi-broker runs, generates faults that hit whichever
// broker reaches a state first.
func (g *generator) genFaultsAtStates() {
	rnd := g.sequence(rng.StreamFaultsAtStates)
	if !rnd.oneIn(3) {
		return
	}
	states := plan.States()
	repeatFault(g, rnd.between(2*time.Second, 12*time.Second), 0, func(rnd *sequence, f *nemesis.Crash) {
		f.When = states[rnd.below(uint64(len(states)))]
		g.genDisruption(rnd, f.Header)
	})
}

// genDisruption generates a crash, a power loss, a pause or a partition.
func (g *generator) genDisruption(rnd *sequence, h nemesis.Header) {
	switch rnd.below(4) {
	case 0:
		g.addFault(&nemesis.Crash{Header: h, Down: rnd.upTo(planinfo.MaxDowntime)})
	case 1:
		g.addFault(&nemesis.PowerLoss{Header: h, Down: rnd.upTo(planinfo.MaxDowntime)})
	case 2:
		g.addFault(&nemesis.Pause{Header: h, For: rnd.between(200*time.Millisecond, 4*time.Second)})
	default:
		g.addFault(&nemesis.Partition{Header: h, Peers: plan.FromBrokers, For: rnd.between(200*time.Millisecond, 6*time.Second)})
	}
}

// backgroundWork has the probes and log events that mark a step of work that no request waits for.
var backgroundWork = []string{
	simhook.ProbeCheckpointWritten.String(), simhook.ProbeJournalRecycled.String(), simhook.ProbeLogWrittenBack.String(),
	simhook.ProbeSegmentRolled.String(), simhook.ProbeSegmentDeleted.String(), simhook.ProbeLogStartMoved.String(),
	simhook.ProbeCompacted.String(), simhook.ProbeScrubbed.String(), simhook.ProbeCorruptRangeFound.String(),
	simhook.ProbeGroupsLoaded.String(), simhook.ProbeObjectUploaded.String(), simhook.ProbeSegmentEvicted.String(),
	event.ReplicaCorrupt.Name, event.ReplicaRepaired.Name, event.StorageBatchQuarantined.Name,
	event.ControllerCorruptReplicas.Name, event.ControllerLogsCompared.Name, event.QuorumSnapshotFetching.Name,
}

// genFaultsAtProbes, in a quarter of the runs that have faults, makes disruptions and clients' requests
// wait for background work or for any probe. The other faults keep their IDs.
func (g *generator) genFaultsAtProbes() {
	rnd := g.sequenceAt(rng.StreamFaultsAtStates, 1<<32)
	if !rnd.oneIn(4) || g.profile.fast || g.profile.reference {
		return
	}
	id := g.lastFaultID()
	for at := range g.randomTimes(rnd, rnd.between(time.Second, 4*time.Second)) {
		id++
		h := nemesis.Header{ID: id, At: at, When: pick(rnd, backgroundWork...)}
		if rnd.oneIn(3) {
			h.When = pick(rnd, simhook.ProbeNames()...)
		}
		if rnd.oneIn(2) {
			g.addFault(&nemesis.HeldRequests{Header: h, Timeout: time.Second})
		} else {
			g.genDisruption(rnd, h)
		}
	}
	slices.SortStableFunc(g.Faults, func(a, b plan.Fault) int { return cmp.Compare(a.At, b.At) })
}

// genVoterChangeTruncation isolates the controller as soon as it has appended a voter change that
// is requested at the given time. The others usually elect a leader without that record.
func (g *generator) genVoterChangeTruncation(rnd *sequence, at time.Duration) {
	g.addFault(&nemesis.Partition{
		Header: nemesis.Header{At: at, When: plan.VoterChangeUncommitted}, Peers: plan.FromBrokers,
		For: rnd.between(3*time.Second, 6*time.Second),
	})
}
