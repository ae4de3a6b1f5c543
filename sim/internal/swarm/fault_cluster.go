package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// drawClusterFaults has processes end, stand still and lose sight of each other, and disks slow down.
func (s *swarm) drawClusterFaults() {
	d := &drawer{random: s.random, stream: rng.StreamClusterFaults}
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
		f.For, f.Down, f.Flag = d.between(time.Second, 8*time.Second), d.upTo(planinfo.MaxDowntime), d.oneIn(2)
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
	d := &drawer{random: s.random, stream: rng.StreamReplacements}
	every, replaces := d.between(10*time.Second, 40*time.Second), d.between(5*time.Second, 40*time.Second)
	if d.oneIn(4) {
		s.happen(every, plan.Roll, 0, func(d *drawer, f plan.Fault) {
			f.Down, f.Flag = d.upTo(planinfo.MaxDowntime), d.oneIn(2)
			s.add(f)
		})
	}
	if d.oneIn(5) {
		for i := range s.Brokers() {
			s.happen(replaces*time.Duration(s.Brokers()), plan.RotLast, int32(i+1), func(d *drawer, f plan.Fault) {
				f.How, f.Number, f.Down = plan.Rots()[d.below(4)], 1+d.below(4), d.upTo(planinfo.MaxDowntime)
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
			f.Down, f.Flag = d.upTo(planinfo.MaxDowntime), !d.oneIn(4)
			s.add(f)
		})
	}
}

// drawVoters has some clusters begin as a single broker, and in some worlds operators change who votes.
func (s *swarm) drawVoters() {
	d := &drawer{random: s.random, stream: rng.StreamClusterGrowth}
	if d.oneIn(6) && !s.Apart && !s.profile.strict {
		s.add(plan.Fault{At: d.upTo(s.Virtual / 3), Kind: plan.Grow, Down: d.upTo(planinfo.MaxDowntime), Flag: d.oneIn(2)})
	}
	d = &drawer{random: s.random, stream: rng.StreamVoterChanges}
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

// drawFormers has processes be given up that wake again.
func (s *swarm) drawFormers(every time.Duration) {
	d := &drawer{random: s.random, stream: rng.StreamZombies}
	if !d.oneIn(4) {
		return
	}
	for i := range s.Brokers() {
		s.happen(every*time.Duration(s.Brokers()), plan.Succeed, int32(i+1), func(d *drawer, f plan.Fault) {
			f.Down, f.For = d.upTo(planinfo.MaxDowntime), d.upTo(time.Second<<d.below(4))
			s.add(f)
		})
	}
}

// drawCopies draws the faults in which a directory is restored, remounted or cloned.
func (s *swarm) drawCopies() {
	d := &drawer{random: s.random, stream: rng.StreamReplacements, key: 1 << 40}
	kind, every := plan.Restore, d.between(15*time.Second, 40*time.Second)*time.Duration(s.Brokers())
	if s.Value("durability") == "replicated" && d.oneIn(2) {
		kind = plan.Remount
	}
	rewinds := d.oneIn(3) && !s.profile.sound && !s.profile.fast
	for i := range s.Brokers() {
		if rewinds && s.Keeps(i+1) {
			s.happen(every, kind, int32(i+1), func(d *drawer, f plan.Fault) {
				f.Down, f.For, f.Flag = d.upTo(planinfo.MaxDowntime), d.upTo(100*time.Millisecond), d.oneIn(2)
				if kind == plan.Restore {
					f.Number = 1 + d.below(planinfo.MaxDiskSnapshots)
				}
				s.add(f)
			})
		}
		if !s.Votes(i+1) && planinfo.IsReliable(&s.Network) && !s.profile.fast {
			s.happen(every, plan.Clone, int32(i+1), func(d *drawer, f plan.Fault) {
				f.For = d.between(time.Second, 5*time.Second)
				s.add(f)
			})
		}
	}
}

// drawLongAbsence has one replica stay away for long, in some of the worlds where the others go on without it.
func (s *swarm) drawLongAbsence(calm bool) {
	d := &drawer{random: s.random, stream: rng.StreamLongOutage}
	if calm || s.Brokers() == 1 || s.profile.fast || !d.oneIn(3) || s.Virtual < 30*time.Second {
		return
	}
	at := d.upTo(s.Virtual / 4)
	away := plan.Fault{At: at, Kind: plan.Crash, Broker: int32(1 + d.below(uint64(s.Brokers()))), Down: 25*time.Second + d.upTo(s.Virtual/4)}
	s.Faults = slices.DeleteFunc(s.Faults, func(f plan.Fault) bool { return f.At > at && f.At < at+away.Down && f.Kind != plan.Clock })
	s.add(away)
	s.number()
}
