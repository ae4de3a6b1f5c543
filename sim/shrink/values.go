package shrink

import (
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
)

// truncateAfterFailure ends the plan at or soon after the time of the failure.
func (s *shrinker) truncateAfterFailure(at time.Duration) {
	for _, more := range []time.Duration{time.Millisecond, 100 * time.Millisecond, 2 * time.Second} {
		end := (at + more).Truncate(time.Millisecond)
		if end < s.best.Virtual && s.try(func(p *plan.Plan) { truncatePlan(p, end) }) {
			return
		}
	}
}

// truncatePlan removes everything at or after end.
func truncatePlan(p *plan.Plan, end time.Duration) {
	p.Virtual = max(end, time.Millisecond)
	p.Faults = slices.DeleteFunc(p.Faults, func(f plan.Fault) bool { return f.At >= end })
	for i := range p.Clients {
		c := &p.Clients[i]
		for k := range c.Producers {
			truncateSends(&c.Producers[k], end)
		}
		for k := range c.Churns {
			churn := &c.Churns[k]
			truncateSends(&churn.Producer, end)
			churn.Deletes = slices.DeleteFunc(churn.Deletes, func(at time.Duration) bool { return at >= end })
		}
		for k := range c.Deletions {
			d := &c.Deletions[k]
			d.Requests = slices.DeleteFunc(d.Requests, func(t plan.DeleteRequest) bool { return t.At >= end })
		}
		for k := range c.Members {
			m := &c.Members[k]
			m.Faults = slices.DeleteFunc(m.Faults, func(d plan.MemberFault) bool { return d.At >= end })
		}
		for k := range c.Inquiries {
			q := &c.Inquiries[k]
			q.Requests = slices.DeleteFunc(q.Requests, func(a plan.Action) bool { return a.At >= end })
		}
		for k := range c.TopicOwners {
			s := &c.TopicOwners[k]
			s.Steps = slices.DeleteFunc(s.Steps, func(a plan.Action) bool { return a.At >= end })
		}
		for k := range c.TopicAdmins {
			r := &c.TopicAdmins[k]
			r.Requests = slices.DeleteFunc(r.Requests, func(a plan.TopicRequest) bool { return a.At >= end })
		}
		for k := range c.ACLUsers {
			g := &c.ACLUsers[k]
			g.Actions = slices.DeleteFunc(g.Actions, func(a plan.Action) bool { return a.At >= end })
		}
		for k := range c.Transactors {
			t := &c.Transactors[k]
			t.Transactions = slices.DeleteFunc(t.Transactions, func(a plan.Action) bool { return a.At >= end })
		}
		for k := range c.ShareConsumers {
			o := &c.ShareConsumers[k]
			o.Actions = slices.DeleteFunc(o.Actions, func(a plan.Action) bool { return a.At >= end })
		}
		for k := range c.Administrators {
			a := &c.Administrators[k]
			a.Jobs = slices.DeleteFunc(a.Jobs, func(a plan.Action) bool { return a.At >= end })
		}
	}
}

func truncateSends(p *plan.Producer, end time.Duration) {
	p.Sends = slices.DeleteFunc(p.Sends, func(s plan.Send) bool { return s.At >= end })
}

// reduceDuration ends the plan as early as possible, to a precision of about minStep.
func (s *shrinker) reduceDuration(minStep time.Duration) {
	for step := s.best.Virtual / 2; step >= max(minStep, 10*time.Millisecond) && !s.Expired(); {
		if end := (s.best.Virtual - step).Truncate(time.Millisecond); end <= 0 || !s.try(func(p *plan.Plan) { truncatePlan(p, end) }) {
			step /= 2
		}
	}
}

// reduceTime ends the plan earlier and removes idle time.
func (s *shrinker) reduceTime() {
	s.reduceDuration(0)
	for i := 0; !s.Expired(); i++ {
		gaps := idleGaps(s.best)
		if i >= len(gaps) {
			return
		}
		g := gaps[i]
		for _, part := range []time.Duration{1, 2, 8} {
			if s.try(func(p *plan.Plan) { shiftEarlier(p, g.to, (g.to-g.from)/part) }) {
				i-- // the gap may shrink further
				break
			}
		}
	}
}

// idleGap is an interval in which the plan schedules nothing.
type idleGap struct{ from, to time.Duration }

// minIdleGap is the shortest gap that is worth a run to remove.
const minIdleGap = 100 * time.Millisecond

// idleGaps returns the plan's idle gaps, longest first.
func idleGaps(p *plan.Plan) (gaps []idleGap) {
	var times []time.Duration
	forEachTime(p, func(at *time.Duration) { times = append(times, *at) })
	slices.Sort(times)
	from := time.Duration(0)
	for _, at := range times {
		if at-from >= minIdleGap {
			gaps = append(gaps, idleGap{from, at})
		}
		from = at
	}
	slices.SortStableFunc(gaps, func(a, b idleGap) int { return int((b.to - b.from) - (a.to - a.from)) })
	return gaps
}

// forEachTime visits the plan's scheduled times, except those of share consumers and SASL users.
func forEachTime(p *plan.Plan, visit func(at *time.Duration)) {
	for i := range p.Faults {
		visit(&p.Faults[i].At)
	}
	for i := range p.Clients {
		c := &p.Clients[i]
		for k := range c.Producers {
			forEachSendTime(&c.Producers[k], visit)
		}
		for k := range c.Churns {
			forEachSendTime(&c.Churns[k].Producer, visit)
			for d := range c.Churns[k].Deletes {
				visit(&c.Churns[k].Deletes[d])
			}
		}
		for k := range c.Deletions {
			for t := range c.Deletions[k].Requests {
				visit(&c.Deletions[k].Requests[t].At)
			}
		}
		for k := range c.Members {
			for d := range c.Members[k].Faults {
				visit(&c.Members[k].Faults[d].At)
			}
		}
		for k := range c.Inquiries {
			for a := range c.Inquiries[k].Requests {
				visit(&c.Inquiries[k].Requests[a].At)
			}
		}
		for k := range c.TopicOwners {
			for a := range c.TopicOwners[k].Steps {
				visit(&c.TopicOwners[k].Steps[a].At)
			}
		}
		for k := range c.TopicAdmins {
			for a := range c.TopicAdmins[k].Requests {
				visit(&c.TopicAdmins[k].Requests[a].At)
			}
		}
		for k := range c.ACLUsers {
			for a := range c.ACLUsers[k].Actions {
				visit(&c.ACLUsers[k].Actions[a].At)
			}
		}
		for k := range c.Transactors {
			for a := range c.Transactors[k].Transactions {
				visit(&c.Transactors[k].Transactions[a].At)
			}
		}
		for k := range c.Administrators {
			for a := range c.Administrators[k].Jobs {
				visit(&c.Administrators[k].Jobs[a].At)
			}
		}
	}
	visit(&p.Virtual)
}

func forEachSendTime(p *plan.Producer, visit func(at *time.Duration)) {
	for i := range p.Sends {
		visit(&p.Sends[i].At)
	}
}

// shiftEarlier moves everything at or after from earlier by the given amount.
func shiftEarlier(p *plan.Plan, from, by time.Duration) {
	by = by.Truncate(time.Millisecond)
	forEachTime(p, func(at *time.Duration) {
		if *at >= from {
			*at -= by
		}
	})
	p.Virtual = max(p.Virtual, time.Millisecond)
}

// simplifyNetworkAndDisks removes network faults, all at once or one kind at a time, and replaces
// disk profiles with plain ones.
func (s *shrinker) simplifyNetworkAndDisks() {
	if s.best.Network != (simnet.Faults{}) && !s.try(func(p *plan.Plan) { p.Network = simnet.Faults{} }) {
		for _, calm := range []func(f *simnet.Faults){
			func(f *simnet.Faults) { f.DelayMin, f.DelayMean, f.TailIn = 0, 0, 0 },
			func(f *simnet.Faults) { f.LossIn = 0 },
			func(f *simnet.Faults) { f.ChunkPercent = 0 },
			func(f *simnet.Faults) { f.SlowPercent = 0 },
			func(f *simnet.Faults) { f.IdleLossPercent = 0 },
			func(f *simnet.Faults) { f.ProxyPercent = 0 },
			func(f *simnet.Faults) { f.BytesPerSecond = 0 },
			func(f *simnet.Faults) { f.HalfOpenPercent, f.HalfOpenMax = 0, 0 },
		} {
			if f := s.best.Network; func() bool { calm(&f); return f != s.best.Network }() {
				s.try(func(p *plan.Plan) { calm(&p.Network) })
			}
		}
	}
	for i := range s.best.Disks {
		for _, strictness := range []simdisk.Strictness{simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial} {
			to := simdisk.Plain(strictness)
			if s.best.Disks[i] == to || s.try(func(p *plan.Plan) { p.Disks[i] = to }) {
				break
			}
		}
	}
}

// simplifyVoters makes every broker a voter.
func (s *shrinker) simplifyVoters() {
	if s.best.Voters > 0 {
		s.try(func(p *plan.Plan) { p.Voters, p.Apart = 0, false })
	}
}

// reduceBrokers removes brokers one at a time, except designated voters. The remaining faults are
// renumbered to keep their targets.
func (s *shrinker) reduceBrokers() {
	for i := s.best.Brokers(); i > s.best.Voters && s.best.Brokers() > s.best.Voters+1 && !s.Expired(); i-- {
		gone := int32(i)
		s.try(func(p *plan.Plan) {
			p.Disks = slices.Delete(p.Disks, i-1, i)
			p.Faults = slices.DeleteFunc(p.Faults, func(f plan.Fault) bool { return f.Broker == gone })
			for k := range p.Faults {
				if p.Faults[k].Broker > gone {
					p.Faults[k].Broker--
				}
			}
		})
	}
}

// simplifyValues tries batches of one small record that are sent once, and the shortest fault
// durations.
func (s *shrinker) simplifyValues() {
	s.try(func(p *plan.Plan) {
		forEachProducer(p, func(one *plan.Producer) {
			for i := range one.Sends {
				one.Sends[i].Records, one.Sends[i].Bytes, one.Sends[i].ResendAfter = 1, 1, 0
			}
		})
	})
	s.try(func(p *plan.Plan) { forEachProducer(p, func(one *plan.Producer) { setEarlyRetry(one, 0) }) })
	for i := range s.best.Faults {
		if f := s.best.Faults[i]; f != nemesis.WithoutOption(f) && !nemesis.Is[*nemesis.PowerLoss](f) {
			s.try(func(p *plan.Plan) { p.Faults[i] = nemesis.WithoutOption(f) })
		}
		for _, d := range []time.Duration{10 * time.Millisecond, 100 * time.Millisecond, time.Second} {
			if f := s.best.Faults[i]; f.Down > d && s.try(func(p *plan.Plan) { p.Faults[i].Down = d }) {
				break
			}
		}
		for _, d := range []time.Duration{10 * time.Millisecond, 100 * time.Millisecond, time.Second} {
			if f := s.best.Faults[i]; f.For > d && s.try(func(p *plan.Plan) { p.Faults[i].For = d }) {
				break
			}
		}
	}
}

func forEachProducer(p *plan.Plan, visit func(one *plan.Producer)) {
	for i := range p.Clients {
		for k := range p.Clients[i].Producers {
			visit(&p.Clients[i].Producers[k])
		}
		for k := range p.Clients[i].Churns {
			visit(&p.Clients[i].Churns[k].Producer)
		}
	}
}

func setEarlyRetry(p *plan.Producer, after time.Duration) {
	for i := range p.Sends {
		p.Sends[i].ResendAfter = after
	}
}

// thinSends keeps only every nth batch, optionally making each n times larger. A failure often
// depends on the number of records or bytes, not of batches.
func (s *shrinker) thinSends() {
	for _, in := range []int{16, 4, 2} {
		for s.try(func(p *plan.Plan) { keepEveryNthSend(p, in, false) }) || s.try(func(p *plan.Plan) { keepEveryNthSend(p, in, true) }) {
			if s.Expired() || sends.count(s.best) < 2*in {
				break
			}
		}
	}
}

// maxBatchBytes bounds an enlarged batch. No generated message.max.bytes is lower.
const maxBatchBytes = 12_000

func keepEveryNthSend(p *plan.Plan, in int, larger bool) {
	at := 0
	forEachProducer(p, func(one *plan.Producer) {
		one.Sends = slices.DeleteFunc(one.Sends, func(plan.Send) bool {
			at++
			return at%in != 0
		})
		for i := range one.Sends {
			if s := &one.Sends[i]; larger {
				s.Records = max(s.Records, min(s.Records*uint64(in), maxBatchBytes/(s.Bytes+40)))
			}
		}
	})
}
