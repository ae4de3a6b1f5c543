package swarm

import (
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// drawAdministrators has most worlds have one. Nothing that was acknowledged may be lost there.
func (s *swarm) drawAdministrators() {
	d := &drawer{random: s.random, stream: rng.StreamAdmins}
	mayLose := s.Brokers() == 1 && (s.MayEndDirectory() || s.Has(plan.Damage, 0) || s.Has(plan.RotLast, 0)) || s.Value("durability") == "replicated"
	if s.profile.fast || mayLose || planinfo.ProducerIDExpiration(s.Plan) < planinfo.Week {
		return
	}
	if s.Brokers() > 1 { // of the topics that say so
		s.Set("leader.replication.throttled.rate", "4000")
	}
	jobs, every := plan.Jobs(), d.between(2*time.Second, 8*time.Second)
	a := plan.Administrator{}
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		a.Jobs = append(a.Jobs, plan.Ask{ID: uint64(len(a.Jobs)), At: at, What: jobs[d.below(uint64(len(jobs)))]})
	}
	s.addClient(plan.Client{Administrators: []plan.Administrator{a}})
}

// drawInquiries has administrators and tools ask, in some worlds, all that may be asked.
func (s *swarm) drawInquiries() {
	d := &drawer{random: s.random, stream: rng.StreamInquiries}
	if s.profile.fast || !d.oneIn(2) {
		return
	}
	all, every := plan.Questions(), d.between(100*time.Millisecond, 3*time.Second)
	q := plan.Inquiry{Topic: s.Topics[d.below(uint64(len(s.Topics)))]}
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		what := all[d.below(uint64(len(all)))]
		if d.oneIn(3) {
			what = "offsets" // which has the most to get wrong
		}
		q.Asks = append(q.Asks, plan.Ask{ID: uint64(len(q.Asks)), At: at, What: what})
	}
	s.addClient(plan.Client{Inquiries: []plan.Inquiry{q}})
}

// drawMoves has somebody move partitions to other brokers, again and again, in half of the worlds.
func (s *swarm) drawMoves() {
	d := &drawer{random: s.random, stream: rng.StreamReassignments}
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

// drawRivals has some worlds have them. They act at the same moments, or almost.
func (s *swarm) drawRivals() {
	d := &drawer{random: s.random, stream: rng.StreamRacingAdmins}
	if s.profile.fast || !d.oneIn(2) {
		return
	}
	every, acts := d.between(500*time.Millisecond, 4*time.Second), plan.Acts()
	rivals := []plan.Rival{{ID: 0, Topic: "contested"}, {ID: 1, Topic: "contested"}}
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		for i := range rivals {
			r := &rivals[i]
			act := plan.Act{ID: uint64(len(r.Acts)), At: at, What: acts[d.below(uint64(len(acts)))]}
			if d.oneIn(2) {
				act.At += d.upTo(20 * time.Millisecond)
			}
			r.Acts = append(r.Acts, act)
		}
	}
	for _, r := range rivals {
		s.addClient(plan.Client{Rivals: []plan.Rival{r}})
	}
}

// drawSolo has, in some worlds, a topic with one client that alters it, writes and asks, and knows each right answer. That takes one broker,
// which keeps what it has acknowledged and remembers it.
func (s *swarm) drawSolo() {
	d := &drawer{random: s.random, stream: rng.StreamTopicModel}
	if s.profile.fast || s.Brokers() > 1 || s.Value("durability") == "replicated" || s.Has(plan.Damage, 0) || s.Has(plan.RotLast, 0) ||
		!s.profile.alone && d.oneIn(4) {
		return
	}
	steps, every := plan.SoloSteps(), d.between(50*time.Millisecond, 800*time.Millisecond)
	solo := plan.Solo{Topic: "alone"}
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		what := steps[d.below(uint64(len(steps)))]
		if d.oneIn(3) {
			what = "write"
		}
		solo.Steps = append(solo.Steps, plan.Ask{ID: uint64(len(solo.Steps)), At: at, What: what})
	}
	s.addClient(plan.Client{Solos: []plan.Solo{solo}})
}
