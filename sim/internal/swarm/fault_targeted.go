package swarm

import (
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// aimedRates is rates for the faults that wait for their moment.
type aimedRates struct {
	aim     time.Duration // a crash at an operation, of each broker
	depose  time.Duration // with several
	rotLast time.Duration // D9 of the last commits, with one broker and no other damage
	topic   time.Duration // crashes after topics are made
}

// drawAimedFaults draws them in a stream of their own, so that they change no other draw.
func (s *swarm) drawAimedFaults(disk *diskRates) (r aimedRates) {
	d := &drawer{random: s.random, stream: rng.StreamTargetedFaults}
	pick := func(oneIn uint64, least, most time.Duration, possible bool) time.Duration {
		on, every := d.oneIn(oneIn), d.between(least, most)
		if !on || !possible {
			return 0
		}
		return every
	}
	alone := s.Brokers() == 1
	r.aim = pick(3, time.Second, 16*time.Second, true)
	r.depose = pick(2, time.Second, 8*time.Second, s.Brokers() > 2)
	r.topic = pick(2, 500*time.Millisecond, 4*time.Second, alone)
	r.rotLast = pick(5, time.Second, 8*time.Second, alone && s.Value("durability") == "fsync" && !s.profile.sound)
	if r.rotLast > 0 {
		disk.damage = 0
	}
	return r
}

func (s *swarm) drawAimedEvents(r aimedRates) {
	sights, rots := plan.Sights(), plan.Rots()
	for i := range s.Brokers() {
		s.happen(r.aim, plan.Aim, int32(i+1), func(d *drawer, f plan.Fault) {
			f.How, f.Number = sights[d.below(uint64(len(sights)))].Name, 1+d.below(18)
			f.For, f.Down, f.Flag = aimPatience, d.upTo(planinfo.MaxDowntime), d.oneIn(2)
			s.add(f)
		})
	}
	s.happen(r.depose, plan.Depose, 0, func(d *drawer, f plan.Fault) {
		f.For, f.Down, f.Flag = 50*time.Millisecond<<d.below(7), d.upTo(planinfo.MaxDowntime), d.oneIn(2)
		if !d.oneIn(4) {
			f.Number = 1 + d.below(1000<<d.below(9))
		}
		s.add(f)
	})
	s.happen(r.rotLast, plan.RotLast, 1, func(d *drawer, f plan.Fault) {
		f.How, f.Number, f.Down, f.Flag = rots[d.below(4)], 1+d.below(2), d.upTo(planinfo.MaxDowntime), d.oneIn(2)
		s.add(f)
	})
	s.happen(r.topic, plan.CrashTopic, 1, func(d *drawer, f plan.Fault) {
		f.For, f.Down, f.Flag = time.Microsecond+d.upTo(time.Millisecond<<d.below(10)), d.upTo(planinfo.MaxDowntime), d.oneIn(2)
		s.add(f)
	})
}

// aimPatience is how long an aimed crash waits for its operation.
const aimPatience = 5 * time.Second

// drawCrashesWithin has brokers crash at these moments: before others know what one has decided, or written.
func (s *swarm) drawCrashesWithin(d *drawer, moments []string) {
	every := d.between(500*time.Millisecond, 8*time.Second)
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		f := plan.Fault{At: at, Kind: plan.CrashWithin, How: moments[d.below(uint64(len(moments)))], Down: d.upTo(planinfo.MaxDowntime), Flag: d.oneIn(2)}
		if !d.oneIn(3) {
			f.For = d.upTo(100 * time.Microsecond << d.below(8))
		}
		s.add(f)
	}
	s.number()
}
