package swarm

import (
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
)

// A lost wakeup on a leader is rarely noticed, because the next produce or follower fetch rechecks
// the waiting request. Some runs therefore have two replicas and a single producer with one batch
// in flight. The replicas go down in turn, for longer than the stall timeout, and no other traffic
// wakes the leader.

// loneMinDowntime is the minimum downtime of a replica, and loneUptime is how long both are up in
// between.
const (
	loneMinDowntime = planinfo.StallTimeout + 5*time.Second
	loneUptime      = 4 * time.Second
)

// genLoneProducer turns some runs into lone-producer runs (see above), replacing their producers
// and faults.
func (g *generator) genLoneProducer(noFaults bool) {
	if g.profile.frequentPartitions || g.profile.compaction || g.profile.flakyDisks {
		return // the profile exists for its faults
	}
	rnd := g.sequence(rng.StreamLoneProducer)
	var dataBrokers []int32
	for i := range g.Brokers() {
		if id := int32(i + 1); g.IsBroker(int(id)) {
			dataBrokers = append(dataBrokers, id)
		}
	}
	// a controller can be elected while one broker is down
	isElected := g.Voters == 3 || g.Voters == 0 && g.Brokers() > 2
	if noFaults || g.profile.fast || len(dataBrokers) < 2 || !isElected || g.Virtual < 2*loneMinDowntime || len(g.Groups()) > 0 || !rnd.oneIn(6) {
		return
	}
	if !g.require(plan.Setting{Name: "default.replication.factor", Value: "2"}, plan.Setting{Name: "durability", Value: "fsync"},
		plan.Setting{Name: "min.insync.replicas", Value: "1"}) {
		return
	}
	g.Network = simnet.Faults{}
	for i := range g.Clients {
		g.Clients[i].Producers = nil
	}
	p := g.genProducer(rnd, 1, 0)
	p.Idempotent, p.Acks, p.Alternates = true, -1, true
	g.genSends(rnd, &p, producerLoad{interval: rnd.between(20*time.Millisecond, 500*time.Millisecond), maxRecords: 1, maxValueBytes: 1 + rnd.below(1000)}, g.Virtual)
	g.addClient(plan.Client{Producers: []plan.Producer{p}})
	g.Faults = nil
	for at := rnd.upTo(loneUptime); at < g.Virtual; at += loneUptime {
		away := &nemesis.Crash{
			Header: on(dataBrokers[rnd.below(uint64(len(dataBrokers)))], at),
			Down:   loneMinDowntime + rnd.upTo(5*time.Second),
		}
		g.addFault(away)
		at += away.Down
	}
	g.sortAndNumberFaults()
}
