package replicas

// This scenario knows when a follower last had all that its leader had. The follower stays in the ISR for replica.lag.time.max.ms from then, and
// has left it half as long later. Another follower always keeps up, and never leaves.

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const (
	lagMax   = 2 * time.Second
	paceTick = lagMax / 8 // between two fetches

	otherTopic = "other" // keeps a fetch session alive that has dropped the partition
)

func paceSetup(*scenario.Draws) scenario.Setup {
	return ledSetup(2).With("replica.lag.time.max.ms", millis(lagMax))
}

type pace struct {
	*led
	steady, tried *follower
	session, next int32 // the fetch session of the tried follower, and the epoch of its next request
}

func playPace(r *scenario.Run) {
	l := newLed(r)
	makeTopic(r, otherTopic, [][]int32{{realLeader}})
	order := scenario.Shuffled(r, l.followers)
	p := &pace{led: l, steady: order[0], tried: order[1]}
	for range 6 {
		p.rejoin()
		r.Sleep(time.Duration(r.Below(500)) * time.Millisecond)
		p.fetchAt(p.end())
		scenario.Pick(r, p.silent, p.trailing, p.slow, p.idle, p.idle, p.idle, p.restarted)()
	}
}

func (p *pace) fetchAt(offset int64) { p.r.Expect(p.ask(p.fetchRequest(p.tried, offset))) }

// tick lets time pass, does what the case does, and says whether the tried follower is in sync.
func (p *pace) tick(do func()) bool {
	p.r.Sleep(paceTick)
	do()
	p.r.Expect(p.ask(p.fetchRequest(p.steady, p.end())))
	isr := p.r.Partition(ledTopic, 0).ISR
	if !slices.Contains(isr, p.steady.id) {
		p.r.Wrong("follower %d keeps up, and the ISR is %d", p.steady.id, isr)
	}
	return slices.Contains(isr, p.tried.id)
}

// expect ticks for the span. The follower is in sync for the first part of it, and at its end it is not unless that part is all.
func (p *pace) expect(inSync, span time.Duration, do func()) {
	version := p.r.Partition(ledTopic, 0).PartitionEpoch
	for begun := p.r.Now(); p.r.Now().Sub(begun) < span; {
		is := p.tick(do)
		if took := p.r.Now().Sub(begun); took < inSync-slack && p.r.Partition(ledTopic, 0).PartitionEpoch != version {
			p.r.Wrong("the ISR has changed after %v, and follower %d may stay for %v", took, p.tried.id, inSync)
		} else if !is {
			return
		}
	}
	if inSync < span {
		p.r.Missing("follower %d is still in sync after %v", p.tried.id, span)
	}
}

func (p *pace) stays(do func()) { p.expect(2*lagMax, 2*lagMax, do) }

// leaves also sees to it that the follower stays out, and that the others commit without it.
func (p *pace) leaves(do func()) {
	p.expect(lagMax, lagMax*3/2+slack, do)
	for range 2 {
		if p.tick(do) {
			p.r.Wrong("follower %d is in sync again, and has not caught up", p.tried.id)
		}
	}
	scenario.Same(p.r, "the high watermark", int64(p.replica().HighWatermark()), p.end())
}

func (p *pace) rejoin() {
	p.r.Step("follower %d catches up", p.tried.id)
	catchUp := func() { p.fetchAt(p.end()) }
	if p.tick(catchUp); !p.tick(catchUp) {
		p.r.Missing("follower %d has all records, and is not in sync", p.tried.id)
	}
}

func (p *pace) silent() {
	p.r.Step("follower %d fetches no more", p.tried.id)
	p.leaves(scenario.Pick(p.r, p.write, func() {}))
}

// trailing is a follower under load. It is never at the end, but always has what there was at its fetch before.
func (p *pace) trailing() {
	p.r.Step("follower %d is one fetch behind", p.tried.id)
	p.stays(func() {
		p.write()
		p.fetchAt(p.end() - 1)
	})
}

func (p *pace) slow() {
	p.r.Step("follower %d is one record more than one fetch behind", p.tried.id)
	p.write()
	p.leaves(func() {
		p.write()
		p.fetchAt(p.end() - 2)
	})
}

// idle has the follower fetch in a session, without naming the partition. That counts until the log grows, the session drops the partition, or
// the fetches end.
func (p *pace) idle() {
	p.r.Step("follower %d fetches in a session", p.tried.id)
	first := p.fetchRequest(p.tried, p.end())
	first.SessionId, first.SessionEpoch = p.session, 0
	first.Topics = append(first.Topics, p.r.FetchRequest(otherTopic, 0, 0).Topics...)
	p.session, p.next = p.ask(first).SessionId, 1
	goOn := func() {
		scenario.Same(p.r, "the error of a fetch in a session", p.ask(p.inSession()).ErrorCode, protocol.ErrNone)
	}
	p.stays(goOn)
	switch p.r.Below(3) {
	case 0:
		p.r.Step("the log grows, and follower %d stays where it is", p.tried.id)
		p.write()
	case 1:
		p.r.Step("follower %d drops the partition from its session", p.tried.id)
		request := p.inSession()
		request.ForgottenTopicsData = []protocol.FetchForgottenTopic{{TopicId: p.r.TopicID(ledTopic), Partitions: []int32{0}}}
		p.ask(request)
	case 2:
		p.r.Step("follower %d fetches no more in its session", p.tried.id)
		goOn = func() {}
	}
	p.leaves(goOn)
}

// inSession returns the next request of the session, which names no partition.
func (p *pace) inSession() *protocol.FetchRequest {
	request := p.fetchRequest(p.tried, p.end())
	request.Topics, request.SessionId, request.SessionEpoch = nil, p.session, p.next
	p.next++
	return request
}

// restarted has the follower register with all its records. It stays in the ISR while it is fenced, until the leader's next look (rule S10).
func (p *pace) restarted() {
	p.r.Step("follower %d registers anew, and stays fenced", p.tried.id)
	p.tried.register(p.tried.epoch)
	p.expect(0, lagMax/2+isrPause, func() { p.fetchAt(p.end()) })
	p.tried.setFenced(false)
}
