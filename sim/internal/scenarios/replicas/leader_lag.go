package replicas

// The lag scenario tracks when a follower was last caught up with its leader. The follower must
// stay in the ISR for replica.lag.time.max.ms from then, and must be removed within 1.5 times that.
// A second follower always keeps up and must never be removed.

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const (
	maxReplicaLag = 2 * time.Second
	fetchInterval = maxReplicaLag / 8

	otherTopic = "other" // keeps a fetch session alive after it drops the partition
)

func lagSetup(*scenario.Draws) scenario.Setup {
	return leaderHarnessSetup(2).With("replica.lag.time.max.ms", millis(maxReplicaLag))
}

type lagModel struct {
	*leaderHarness
	steady, subject         *follower
	sessionID, sessionEpoch int32 // the subject's fetch session and the epoch of its next request
}

func playLag(r *scenario.Run) {
	l := newLeaderHarness(r)
	createTopic(r, otherTopic, [][]int32{{realLeader}})
	order := scenario.Shuffled(r, l.followers)
	p := &lagModel{leaderHarness: l, steady: order[0], subject: order[1]}
	for range 6 {
		p.rejoin()
		r.Sleep(time.Duration(r.Below(500)) * time.Millisecond)
		p.fetchAt(p.logEnd())
		scenario.Pick(r, p.playSilent, p.playTrailing, p.playSlow, p.playIdleSession, p.playIdleSession, p.playIdleSession, p.playRestarted)()
	}
}

func (p *lagModel) fetchAt(offset int64) { p.r.Expect(p.sendFetch(p.fetchRequest(p.subject, offset))) }

// tick waits for one fetch interval, calls do, and reports whether the subject is in the ISR.
func (p *lagModel) tick(do func()) bool {
	p.r.Sleep(fetchInterval)
	do()
	p.r.Expect(p.sendFetch(p.fetchRequest(p.steady, p.logEnd())))
	isr := p.r.Partition(leaderTopic, 0).ISR
	if !slices.Contains(isr, p.steady.id) {
		p.r.Wrong("follower %d is caught up, but the ISR is %d", p.steady.id, isr)
	}
	return slices.Contains(isr, p.subject.id)
}

// expect ticks for span. The subject must stay in the ISR for at least inSync and, if inSync is
// less than span, must have left by the end.
func (p *lagModel) expect(inSync, span time.Duration, do func()) {
	version := p.r.Partition(leaderTopic, 0).PartitionEpoch
	for begun := p.r.Now(); p.r.Now().Sub(begun) < span; {
		is := p.tick(do)
		if took := p.r.Now().Sub(begun); took < inSync-slack && p.r.Partition(leaderTopic, 0).PartitionEpoch != version {
			p.r.Wrong("the ISR changed after %v, but follower %d may stay for %v", took, p.subject.id, inSync)
		} else if !is {
			return
		}
	}
	if inSync < span {
		p.r.Missing("follower %d is still in sync after %v", p.subject.id, span)
	}
}

func (p *lagModel) expectStaysInISR(do func()) { p.expect(2*maxReplicaLag, 2*maxReplicaLag, do) }

// expectLeavesISR expects the subject to leave the ISR and stay out, and the high watermark to
// advance without it.
func (p *lagModel) expectLeavesISR(do func()) {
	p.expect(maxReplicaLag, maxReplicaLag*3/2+slack, do)
	for range 2 {
		if p.tick(do) {
			p.r.Wrong("follower %d rejoined the ISR without catching up", p.subject.id)
		}
	}
	scenario.Same(p.r, "the high watermark", int64(p.replica().HighWatermark()), p.logEnd())
}

func (p *lagModel) rejoin() {
	p.r.Step("follower %d catches up", p.subject.id)
	catchUp := func() { p.fetchAt(p.logEnd()) }
	if p.tick(catchUp); !p.tick(catchUp) {
		p.r.Missing("follower %d is caught up, but not in the ISR", p.subject.id)
	}
}

func (p *lagModel) playSilent() {
	p.r.Step("follower %d stops fetching", p.subject.id)
	p.expectLeavesISR(scenario.Pick(p.r, p.write, func() {}))
}

// playTrailing simulates a follower under load. It never reaches the log end, but always reaches
// the log end as of its previous fetch.
func (p *lagModel) playTrailing() {
	p.r.Step("follower %d is one fetch behind", p.subject.id)
	p.expectStaysInISR(func() {
		p.write()
		p.fetchAt(p.logEnd() - 1)
	})
}

func (p *lagModel) playSlow() {
	p.r.Step("follower %d is one record more than one fetch behind", p.subject.id)
	p.write()
	p.expectLeavesISR(func() {
		p.write()
		p.fetchAt(p.logEnd() - 2)
	})
}

// playIdleSession makes the follower send incremental fetches that omit the partition. They keep it
// in sync until the log grows, the session drops the partition, or the fetches stop.
func (p *lagModel) playIdleSession() {
	p.r.Step("follower %d fetches in a session", p.subject.id)
	first := p.fetchRequest(p.subject, p.logEnd())
	first.SessionId, first.SessionEpoch = p.sessionID, 0
	first.Topics = append(first.Topics, p.r.FetchRequest(otherTopic, 0, 0).Topics...)
	p.sessionID, p.sessionEpoch = p.sendFetch(first).SessionId, 1
	fetchAgain := func() {
		scenario.Same(p.r, "error of an incremental fetch", p.sendFetch(p.sessionRequest()).ErrorCode, protocol.ErrNone)
	}
	p.expectStaysInISR(fetchAgain)
	switch p.r.Below(3) {
	case 0:
		p.r.Step("the log grows, and follower %d does not advance", p.subject.id)
		p.write()
	case 1:
		p.r.Step("follower %d drops the partition from its session", p.subject.id)
		request := p.sessionRequest()
		request.ForgottenTopicsData = []protocol.FetchForgottenTopic{{TopicId: p.r.TopicID(leaderTopic), Partitions: []int32{0}}}
		p.sendFetch(request)
	case 2:
		p.r.Step("follower %d stops fetching in its session", p.subject.id)
		fetchAgain = func() {}
	}
	p.expectLeavesISR(fetchAgain)
}

// sessionRequest returns the session's next request, which lists no partitions.
func (p *lagModel) sessionRequest() *protocol.FetchRequest {
	request := p.fetchRequest(p.subject, p.logEnd())
	request.Topics, request.SessionId, request.SessionEpoch = nil, p.sessionID, p.sessionEpoch
	p.sessionEpoch++
	return request
}

// playRestarted re-registers the follower after a clean shutdown. It stays in the ISR while fenced,
// until the leader's next ISR check (rule S10).
func (p *lagModel) playRestarted() {
	p.r.Step("follower %d registers again and stays fenced", p.subject.id)
	p.subject.register(p.subject.epoch)
	p.expect(0, maxReplicaLag/2+isrChangeInterval, func() { p.fetchAt(p.logEnd()) })
	p.subject.setFenced(false)
}
