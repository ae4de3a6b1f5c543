package swarm

import (
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// diskRates is rates for the faults of disks.
type diskRates struct {
	errors   time.Duration // D5, D6
	full     time.Duration // D7, no room
	refuses  time.Duration // D7, read-only or without descriptors
	damage   time.Duration // D8, D9, D10, with one broker: damage must be detected
	lie      time.Duration // D4, with several
	rollback time.Duration // D13, with several
}

// drawDiskFaults gives disks errors in some worlds, and in a few makes them lose or spoil what they held.
func (s *swarm) drawDiskFaults() diskRates {
	d := &drawer{random: s.random, stream: rng.StreamDiskFaults}
	pick := func(oneIn uint64, least, most time.Duration) time.Duration {
		on, every := d.oneIn(oneIn), d.between(least, most)
		if !on {
			return 0
		}
		return every
	}
	r := diskRates{
		errors:   pick(5, 2*time.Second, 30*time.Second),
		full:     pick(5, 2*time.Second, 30*time.Second),
		refuses:  pick(8, 5*time.Second, 30*time.Second),
		lie:      pick(3, 2*time.Second, 30*time.Second),
		rollback: pick(6, 5*time.Second, 30*time.Second),
		damage:   pick(6, time.Second, 16*time.Second),
	}
	if s.Value("durability") == "replicated" {
		r.errors = 0 // a sync that fails may take what that setting had acknowledged
	}
	return r
}

// drawAilment has all that may go wrong with a disk which keeps its word go wrong often, and the power and the process with it: what is
// done about one error is seldom met by the next one elsewhere.
func (s *swarm) drawAilment(r *rates, disk *diskRates) {
	d := &drawer{random: s.random, stream: rng.StreamFlakyDisk}
	*disk = diskRates{}
	if s.Value("durability") != "replicated" { // a sync that fails may take what that setting had acknowledged
		disk.errors = d.between(300*time.Millisecond, 4*time.Second)
	}
	if d.oneIn(2) {
		disk.full = d.between(time.Second, 10*time.Second)
	}
	if d.oneIn(2) {
		disk.refuses = d.between(time.Second, 10*time.Second)
	}
	r.crash = d.between(time.Second, 10*time.Second)
	if s.Brokers() > 1 || s.Value("durability") != "replicated" {
		r.power = d.between(time.Second, 10*time.Second)
	}
}

// window draws how long a condition lasts.
func window(d *drawer) time.Duration {
	return 20*time.Millisecond<<d.below(8) + d.upTo(20*time.Millisecond)
}

// targets are the files that damage is aimed at, by kind, so that rare kinds get their share.
var targets = [...]string{"journal-*.segment", "journal-*.checkpoint", "*.log", "*.index", "*.timeindex", ""}

func (s *swarm) drawDiskEvents(r diskRates) {
	for i := range s.Brokers() {
		id := int32(i + 1)
		s.happen(r.errors, plan.Fail, id, s.drawError)
		s.happen(r.full, plan.Full, id, func(d *drawer, f plan.Fault) {
			f.For, f.Number = window(d), d.below(3)<<14
			s.add(f)
		})
		s.happen(r.refuses, plan.ReadOnly, id, func(d *drawer, f plan.Fault) {
			if f.For = window(d); d.oneIn(2) {
				f.Kind = plan.NoDescriptors
			}
			s.add(f)
		})
		if s.Brokers() == 1 {
			how := s.drawDamage
			if (&drawer{random: s.random, stream: rng.StreamRecoverableCorruption}).oneIn(2) {
				how = s.drawSpareDamage
			}
			s.happen(r.damage, plan.Damage, id, how)
			continue
		}
		s.happen(r.lie, plan.Lie, id, func(d *drawer, f plan.Fault) {
			f.For, f.Number = window(d), 1+d.below(4)
			s.add(f)
		})
		s.happen(r.rollback, plan.Rollback, id, func(d *drawer, f plan.Fault) {
			f.Number, f.Down = 1+d.below(planinfo.MaxDiskSnapshots), d.upTo(planinfo.MaxDowntime)
			s.add(f)
		})
	}
}

// drawError lets one sync, or for a moment some operations, fail.
func (s *swarm) drawError(d *drawer, f plan.Fault) {
	switch d.below(3) {
	case 0:
		f.Kind = plan.FailSync
	case 1:
		f.Kind, f.Files = plan.FailSync, targets[d.below(uint64(len(targets)))]
	default:
		f.For, f.Number = window(d), 1<<d.below(7)
	}
	s.add(f)
}

func (s *swarm) drawDamage(d *drawer, f plan.Fault) {
	f.Files = targets[d.below(uint64(len(targets)))]
	switch d.below(3) {
	case 0:
		f.How = plan.Unreadable
	case 1:
		f.How = plan.Astray
	default:
		f.How = plan.Rots()[d.below(4)]
	}
	f.Flag, f.Down = d.oneIn(2), d.upTo(planinfo.MaxDowntime)
	s.add(f)
}

// spares are the files whose damage takes nothing.
var spares = [...]string{"journal-*.checkpoint", "journal-*.checkpoint", "*.index", "*.timeindex"}

// drawMendable has such damage happen often, in worlds that are for that.
func (s *swarm) drawMendable() {
	if !s.profile.mendable {
		return
	}
	d := &drawer{random: s.random, stream: rng.StreamRedundantCorruption, key: 1 << 62}
	every := d.between(500*time.Millisecond, 4*time.Second)
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		s.drawSpareDamage(d, plan.Fault{At: at, Kind: plan.Damage, Broker: 1})
	}
	s.number()
}

// drawSpareDamage has half of the worlds with damage harm only what is there twice, or can be made anew: with other damage in the same
// world more would be excused.
func (s *swarm) drawSpareDamage(d *drawer, f plan.Fault) {
	rots := plan.Rots()
	f.Files, f.How = spares[d.below(uint64(len(spares)))], plan.Unreadable
	if d.oneIn(2) {
		f.How = rots[d.below(4)]
	}
	f.Flag, f.Down = d.oneIn(2), d.upTo(planinfo.MaxDowntime)
	if (&drawer{random: s.random, stream: rng.StreamRedundantCorruption, key: uint64(f.At)}).oneIn(2) {
		f.Files, f.How = "", plan.Twice
	}
	s.add(f)
}

// drawFailedLoads has that happen in some worlds, mostly where there are groups.
func (s *swarm) drawFailedLoads() {
	d := &drawer{random: s.random, stream: rng.StreamLoadFailures}
	grouped := s.isGrouped()
	if s.profile.sound || !d.oneIn(2) || !grouped && !d.oneIn(5) {
		return
	}
	every := d.between(500*time.Millisecond, 4*time.Second)
	for i := range s.Brokers() {
		s.happen(every, plan.FailLoad, int32(i+1), func(d *drawer, f plan.Fault) {
			loads := plan.Loads()
			if f.How = loads[d.below(uint64(len(loads)))]; grouped && d.oneIn(2) {
				f.How = plan.LoadGroups
			}
			f.For, f.Number, f.Flag = 50*time.Millisecond<<d.below(6), 1+d.below(3), d.oneIn(2)
			s.add(f)
		})
	}
}
