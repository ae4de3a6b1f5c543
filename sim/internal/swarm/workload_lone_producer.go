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

// loneAbsence is how long a replica is away, at least, and lonePause how long both are there in between.
const (
	loneAbsence = planinfo.StallTimeout + 5*time.Second
	lonePause   = 4 * time.Second
)

// drawLone makes the world such a one.
func (s *swarm) drawLone(calm bool) {
	d := &drawer{random: s.random, stream: rng.StreamLoneProducer}
	var keep []int32
	for i := range s.Brokers() {
		if id := int32(i + 1); s.Keeps(int(id)) {
			keep = append(keep, id)
		}
	}
	isElected := s.Voters == 3 || s.Voters == 0 && s.Brokers() > 2 // also while one broker is away
	if calm || s.profile.fast || len(keep) < 2 || !isElected || s.Virtual < 2*loneAbsence || len(s.Groups()) > 0 || !d.oneIn(6) {
		return
	}
	s.Network = simnet.Faults{}
	s.Set("default.replication.factor", "2")
	s.Set("durability", "fsync")
	s.Set("min.insync.replicas", "1")
	for i := range s.Clients {
		s.Clients[i].Producers = nil
	}
	p := s.drawProducer(d, 1, 0)
	p.Idempotent, p.Acks, p.Alternates = true, -1, true
	s.drawSends(d, &p, work{interval: d.between(20*time.Millisecond, 500*time.Millisecond), records: 1, bytes: 1 + d.below(1000)}, s.Virtual)
	s.addClient(plan.Client{Producers: []plan.Producer{p}})
	s.Faults = nil
	for at := d.upTo(lonePause); at < s.Virtual; at += lonePause {
		away := plan.Fault{At: at, Kind: plan.Crash, Broker: keep[d.below(uint64(len(keep)))], Down: loneAbsence + d.upTo(5*time.Second)}
		s.add(away)
		at += away.Down
	}
	s.number()
}
