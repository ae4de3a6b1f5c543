package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// In an absence, one node misses many changes at once: leader epochs, restarts of the others, metadata
// snapshots, and the expiry of records and tombstones. Ordinary outages are shorter than any retention
// time, and often leave the others without a quorum that could change anything.

func (g *generator) hasAbsence(noFaults bool) bool {
	isEligible := !noFaults && !g.profile.fast && !g.Compound && g.Brokers() >= 3 && g.Virtual >= time.Second
	return isEligible && g.sequence(rng.StreamAbsence).oneIn(5)
}

// genAbsenceConfigs makes retention times shorter than the absence. Workloads adapt to them, or set
// their own.
func (g *generator) genAbsenceConfigs(noFaults bool) {
	if !g.hasAbsence(noFaults) {
		return
	}
	rnd := g.sequenceAt(rng.StreamAbsence, 1<<32)
	for _, s := range []plan.Setting{
		{Name: "log.retention.ms", Value: "3000"},
		{Name: "log.retention.check.interval.ms", Value: "200"},
		{Name: "log.initial.task.delay.ms", Value: "100"},
		{Name: "log.segment.delete.delay.ms", Value: "0"},
		{Name: "log.cleaner.backoff.ms", Value: "50"},
		{Name: "log.cleaner.delete.retention.ms", Value: "1000"},
		{Name: "metadata.log.max.record.bytes.between.snapshots", Value: "1000"},
		{Name: "metadata.log.segment.ms", Value: "500"},
	} {
		if !rnd.oneIn(5) {
			g.Set(s.Name, s.Value)
		}
	}
}

// genAbsence replaces the faults of about half of the run.
func (g *generator) genAbsence(noFaults bool) {
	if !g.hasAbsence(noFaults) {
		return
	}
	rnd := g.sequenceAt(rng.StreamAbsence, 2<<32)
	h := on(pick(rnd, g.dataBrokers()...), g.Virtual/8+rnd.upTo(g.Virtual/8))
	duration := g.Virtual/2 + rnd.upTo(g.Virtual/8)
	g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool {
		return f.At < h.At+duration && f.At+f.Down+f.For > h.At && !nemesis.Is[*nemesis.Growth](f)
	})
	g.insertFault(pick[nemesis.Fault](rnd,
		&nemesis.Crash{Header: h, Down: duration},
		&nemesis.Stop{Header: h, Restart: nemesis.Restart{Down: duration}},
		&nemesis.Pause{Header: h, For: duration},
		&nemesis.Partition{Header: h, Peers: plan.FromBrokers, For: duration}))
	for at := range g.randomTimes(rnd, duration/time.Duration(6<<rnd.below(3))) {
		switch other := g.anyNode(rnd); {
		case at < h.At || at > h.At+duration:
		case other != h.Broker && rnd.oneIn(8):
			g.insertFault(&nemesis.Stop{Header: on(other, at)})
		default:
			g.insertFault(&nemesis.LeaderTransfer{Header: on(0, at)})
		}
	}
}
