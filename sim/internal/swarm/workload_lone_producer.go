package swarm

import (
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
)

// A leader that forgets somebody who waits is seldom found out: the next record, or the next fetch of a follower, has it look again. So some
// worlds have the partition on two brokers, and one producer, which sends nothing before its last batch is acknowledged. One replica after
// the other is away, for longer than clients have patience, and nobody else has the leader look again.

// loneMinDowntime is how long a replica is away, at least, and loneUptime how long both are there in between.
const (
	loneMinDowntime = planinfo.StallTimeout + 5*time.Second
	loneUptime      = 4 * time.Second
)

// genLoneProducer makes the world such a one.
func (g *generator) genLoneProducer(noFaults bool) {
	rnd := g.sequence(rng.StreamLoneProducer)
	var dataBrokers []int32
	for i := range g.Brokers() {
		if id := int32(i + 1); g.Keeps(int(id)) {
			dataBrokers = append(dataBrokers, id)
		}
	}
	isElected := g.Voters == 3 || g.Voters == 0 && g.Brokers() > 2 // also while one broker is away
	if noFaults || g.profile.fast || len(dataBrokers) < 2 || !isElected || g.Virtual < 2*loneMinDowntime || len(g.Groups()) > 0 || !rnd.oneIn(6) {
		return
	}
	g.Network = simnet.Faults{}
	g.Set("default.replication.factor", "2")
	g.Set("durability", "fsync")
	g.Set("min.insync.replicas", "1")
	for i := range g.Clients {
		g.Clients[i].Producers = nil
	}
	p := g.genProducer(rnd, 1, 0)
	p.Idempotent, p.Acks, p.Alternates = true, -1, true
	g.genSends(rnd, &p, producerLoad{interval: rnd.between(20*time.Millisecond, 500*time.Millisecond), maxRecords: 1, maxValueBytes: 1 + rnd.below(1000)}, g.Virtual)
	g.addClient(plan.Client{Producers: []plan.Producer{p}})
	g.Faults = nil
	for at := rnd.upTo(loneUptime); at < g.Virtual; at += loneUptime {
		away := plan.Fault{At: at, Kind: plan.Crash, Broker: dataBrokers[rnd.below(uint64(len(dataBrokers)))], Down: loneMinDowntime + rnd.upTo(5*time.Second)}
		g.addFault(away)
		at += away.Down
	}
	g.sortAndNumberFaults()
}
