package sim

import (
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/sim/plan"
)

// The streams of the draws about several brokers.
const (
	streamElected env.Stream = env.StreamSimulator + 300 + iota
	streamElectedFault
	streamElectedAcks
	streamElectedBrokers
	streamElectedMoves
	streamWithout
	streamElectedShape
	_
	streamRenewals
	streamElectedGrowth
	streamElectedVoters
	streamElectedFormers
)

// drawTopology draws how many brokers there are. With five of them two candidates may each find some who vote for them. In one world of three
// only some of them vote: one or three, which may keep no records.
func (s *swarm) drawTopology() int {
	if d := (&drawer{random: s.random, stream: streamElectedShape}); d.oneIn(3) {
		keep := 1 + int(d.below(5))
		s.Voters = 1 + 2*int(d.below(2))
		if s.Apart = d.oneIn(2) || keep == 1 || keep < s.Voters; s.Apart {
			return keep + s.Voters
		}
		return keep
	}
	d := &drawer{random: s.random, stream: streamElectedBrokers}
	return []int{3, 3, 3, 5, 5, 5, 5, 2}[d.below(8)]
}

// drawClusterSettings draws the settings of several brokers. Time-outs are short, so that a run has many elections.
func (s *swarm) drawClusterSettings() {
	if s.Brokers() == 1 {
		return
	}
	d := &drawer{random: s.random, stream: streamElected}
	ms := func(name string, least, most time.Duration) {
		s.Set(name, strconv.FormatInt(d.between(least, most).Milliseconds(), 10))
	}
	ms("controller.quorum.fetch.timeout.ms", 500*time.Millisecond, 2*time.Second)
	if ms("controller.quorum.election.timeout.ms", 300*time.Millisecond, time.Second); s.Brokers() >= 5 {
		s.Set("controller.quorum.election.timeout.ms", "200") // the least there is: two candidates stand at once more often
	}
	ms("broker.session.timeout.ms", time.Second, 4*time.Second)
	ms("broker.heartbeat.interval.ms", 100*time.Millisecond, 500*time.Millisecond)
	ms("replica.lag.time.max.ms", 500*time.Millisecond, 4*time.Second)
	s.Set("leader.imbalance.check.interval.seconds", strconv.Itoa(1+int(d.below(20))))
	s.Set("min.insync.replicas", strconv.Itoa(1+int(d.below(2))))
	if s.profile.strict {
		s.Set("min.insync.replicas", "3")
	}
	if s.Voters > 0 {
		keep := s.Brokers()
		if s.Apart {
			keep -= s.Voters
		}
		s.Set("default.replication.factor", strconv.Itoa(min(keep, 3)))
	}
	if s.Set("durability", "fsync"); d.oneIn(4) && !s.profile.fast {
		s.Set("durability", "replicated")
	}
	s.Set("log.cleaner.delete.retention.ms", "86400000") // a replica that is away for longer keeps keys that were deleted meanwhile, as in Kafka
	if d.oneIn(2) {
		s.Set("metadata.log.max.record.bytes.between.snapshots", strconv.Itoa(500<<d.below(6)))
		s.Set("metadata.log.segment.ms", strconv.Itoa(500<<d.below(5)))
	}
}

// drawClusterFaults has processes end, stand still and lose sight of each other, and disks slow down.
func (s *swarm) drawClusterFaults() {
	d := &drawer{random: s.random, stream: streamElectedFault}
	pick := func(least, most time.Duration) time.Duration {
		every := d.between(least, most)
		if d.oneIn(3) {
			return 0
		}
		return every
	}
	r := rates{
		crash: pick(6*time.Second, 40*time.Second), power: pick(4*time.Second, 30*time.Second),
		pause: pick(6*time.Second, 40*time.Second), limp: pick(6*time.Second, 40*time.Second),
		stop: pick(10*time.Second, 60*time.Second), clock: pick(10*time.Second, 60*time.Second),
		leader: pick(time.Second, 20*time.Second),
	}
	disk := s.drawDiskFaults()
	if s.profile.ailing {
		s.drawAilment(&r, &disk)
	}
	s.drawProcessEvents(r)
	s.drawNetwork()
	every := pick(2*time.Second, 12*time.Second)
	if s.profile.splits {
		every = d.between(2*time.Second, 6*time.Second)
	}
	if every > 0 {
		hows := []string{plan.FromAll, plan.FromAll, plan.FromBrokers, plan.FromOne, plan.FromOne, plan.FromController, plan.FromController, plan.FromClients}
		for i := range s.Brokers() {
			s.happen(every*time.Duration(s.Brokers()), plan.Split, int32(i+1), func(d *drawer, f plan.Fault) {
				f.How, f.For = hows[d.below(uint64(len(hows)))], 100*time.Millisecond<<d.below(8)+d.upTo(100*time.Millisecond)
				if d.oneIn(3) {
					f.Number = plan.OnlyOut + d.below(2)
				}
				s.add(f)
			})
		}
	}
	s.happen(pick(3*time.Second, 20*time.Second), plan.Depose, 0, func(d *drawer, f plan.Fault) {
		f.For, f.Down, f.Flag = d.between(time.Second, 8*time.Second), d.upTo(downMax), d.oneIn(2)
		if !d.oneIn(3) {
			f.Number = 1 + d.below(1000<<d.below(9))
		}
		s.add(f)
	})
	s.drawRenewals()
	s.drawCopies()
	s.drawVoters()
	s.drawClusterDisks(disk)
	s.number()
}

// drawClusterDisks has disks err, lie and go back in time, and processes end at operations that recovery has to get right. With several
// brokers no damage is drawn that a single one would have to serve.
func (s *swarm) drawClusterDisks(disk diskRates) {
	replicated := s.Value("durability") == "replicated" // so that no process may end while another broker has lost its power
	if s.profile.sound || replicated {
		disk = diskRates{}
	}
	aimed := s.drawAimedFaults(&disk)
	aimed.depose, aimed.rotLast, aimed.topic = 0, 0, 0 // which clusters have in their own way, or not at all
	if replicated {
		aimed.aim = 0
	}
	s.drawDiskEvents(disk)
	s.drawAimedEvents(aimed)
	s.drawFailedLoads()
}

// drawRenewals has operators start all brokers anew, disks be damaged, and machines be replaced.
func (s *swarm) drawRenewals() {
	d := &drawer{random: s.random, stream: streamRenewals}
	every, replaces := d.between(10*time.Second, 40*time.Second), d.between(5*time.Second, 40*time.Second)
	if d.oneIn(4) {
		s.happen(every, plan.Roll, 0, func(d *drawer, f plan.Fault) {
			f.Down, f.Flag = d.upTo(downMax), d.oneIn(2)
			s.add(f)
		})
	}
	if d.oneIn(5) {
		for i := range s.Brokers() {
			s.happen(replaces*time.Duration(s.Brokers()), plan.RotLast, int32(i+1), func(d *drawer, f plan.Fault) {
				f.How, f.Number, f.Down = plan.Rots()[d.below(4)], 1+d.below(4), d.upTo(downMax)
				s.add(f)
			})
		}
	}
	s.drawFormers(replaces)
	if d.oneIn(2) {
		return
	}
	for i := range s.Brokers() {
		s.happen(replaces*time.Duration(s.Brokers()), plan.Replace, int32(i+1), func(d *drawer, f plan.Fault) {
			f.Down, f.Flag = d.upTo(downMax), !d.oneIn(4)
			s.add(f)
		})
	}
}

// drawVoters has some clusters begin as a single broker, and in some worlds operators change who votes.
func (s *swarm) drawVoters() {
	d := &drawer{random: s.random, stream: streamElectedGrowth}
	if d.oneIn(6) && !s.Apart && !s.profile.strict {
		s.add(plan.Fault{At: d.upTo(s.Virtual / 3), Kind: plan.Grow, Down: d.upTo(downMax), Flag: d.oneIn(2)})
	}
	d = &drawer{random: s.random, stream: streamElectedVoters}
	every := d.between(time.Second, 10*time.Second)
	if !d.oneIn(4) {
		return
	}
	for i := range s.Brokers() {
		if s.Votes(i + 1) {
			s.happen(every*time.Duration(s.Brokers()), plan.ChangeVoter, int32(i+1), func(d *drawer, f plan.Fault) {
				if f.How = plan.AddVoter; d.oneIn(2) {
					f.How = plan.RemoveVoter
				}
				s.add(f)
			})
		}
	}
}

// drawMoves has somebody move partitions to other brokers, again and again, in half of the worlds.
func (s *swarm) drawMoves() {
	d := &drawer{random: s.random, stream: streamElectedMoves}
	if s.Brokers() == 1 || s.profile.fast || !d.oneIn(2) {
		return
	}
	every := d.between(500*time.Millisecond, 10*time.Second)
	for _, topic := range s.Topics {
		q := plan.Inquiry{Topic: topic}
		for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
			q.Asks = append(q.Asks, plan.Ask{ID: uint64(len(q.Asks)), At: at, What: "reassign"})
		}
		if len(q.Asks) > 0 {
			s.addClient(plan.Client{Inquiries: []plan.Inquiry{q}})
		}
	}
}

// elevateAcks has all producers but a few wait for all in-sync replicas: others are promised little where leaders change.
func (s *swarm) elevateAcks() {
	if s.Brokers() == 1 {
		return
	}
	for i := range s.Clients {
		d := &drawer{random: s.random, stream: streamElectedAcks, key: uint64(i) << 32}
		for k := range s.Clients[i].Producers {
			if !d.oneIn(6) {
				s.Clients[i].Producers[k].Acks = -1
			}
		}
	}
}
