package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
)

// A replica that falls out of sync, or a broker that leads no more, is back soon, and no record is lost. So a broker that loses its place without
// a cause would do all that is promised, only later, and with fewer copies meanwhile.

// lineup is how a partition was led when its metadata last changed.
type lineup struct {
	leader        int32
	isr, replicas []int32
	target        []int32 // of a move; nil: it does not move
}

func lineupOf(p *metadata.Partition) lineup {
	now := lineup{leader: p.Leader, isr: slices.Clone(p.ISR), replicas: slices.Clone(p.Replicas)}
	if p.IsMoving() {
		now.target = slices.Clone(p.Target())
	}
	return now
}

func (l lineup) isSame(q lineup) bool {
	return l.leader == q.leader && slices.Equal(l.isr, q.isr) && slices.Equal(l.replicas, q.replicas) && slices.Equal(l.target, q.target)
}

// slackOfLoss is how long it takes at most from the end of a silence until others have agreed on what follows from it.
const slackOfLoss = 5 * time.Second

// judgeLost judges who has lost a place in partitions of these topics.
func (c *cluster) judgeLost(topics []protocol.UUID) {
	for _, id := range topics {
		t := c.image.Topic(id)
		if t == nil {
			continue
		}
		for _, p := range t.Partitions.All {
			key := logKey{id, p.ID}
			now := lineupOf(p)
			was, known := c.lineups[key]
			if known && was.isSame(now) {
				continue
			}
			c.lineups[key] = now
			if known && was.leader != now.leader {
				c.ledAnew = c.world.kernel.Now()
			}
			c.world.trace(func() string {
				return fmt.Sprintf("committed: %s-%d is led by %d in epoch %d, in sync are %d of %d, and eligible %d", p.Topic, p.ID, p.Leader, p.LeaderEpoch, p.ISR, p.Replicas, p.ELR)
			})
			if known {
				c.noteMeetings(now, was)
				c.judgePlaces(p, was)
			}
		}
	}
}

// judgePlaces judges a change of one partition. Who is no replica of it any more was moved away, and operators and brokers give the leadership
// back to the first replica.
func (c *cluster) judgePlaces(p *metadata.Partition, was lineup) {
	for _, id := range was.isr {
		if !p.IsInISR(id) && slices.Contains(p.Replicas, id) && c.hasCaughtUp(p, id, was.leader) && !c.mayLosePlace(id, was.leader) {
			c.world.judge("LostWithoutReason", fmt.Sprintf("%s-%d: broker %d is no longer in sync with leader %d, and nothing has hindered them%s", p.Topic, p.ID, id, was.leader, c.world.describe()))
		}
	}
	if id := was.leader; id != metadata.NoLeader && p.Leader != id && p.Leader != p.Replicas[0] && slices.Contains(p.Replicas, id) && !c.mayLosePlace(id, id) {
		c.world.judge("LostWithoutReason", fmt.Sprintf("%s-%d: broker %d led, and now broker %d does, though nothing has hindered the first%s", p.Topic, p.ID, id, p.Leader, c.world.describe()))
	}
}

// hasCaughtUp says whether the replica has everything that its leader has. One that has not may be slower than who writes.
func (c *cluster) hasCaughtUp(p *metadata.Partition, id, leader int32) bool {
	if leader == metadata.NoLeader {
		return false
	}
	key := logKey{p.TopicID, p.ID}
	has, _ := c.world.broker(id).backs(key, committed{})
	most, _ := c.world.broker(leader).backs(key, committed{})
	return has >= most
}

// mayLosePlace says whether something may have kept the broker from its leader, or from the controller, for as long as it takes to lose its place.
func (c *cluster) mayLosePlace(id, leader int32) bool {
	w, settings := c.world, c.world.brokers[0].settings
	if c.holds || !planinfo.IsReliable(&w.plan.Network) {
		return true // a fault stays, or the network is slower than who writes
	}
	lag := settings.Duration("replica.lag.time.max.ms")
	if lag < 2*settings.Duration("replica.fetch.wait.max.ms") || lag < settings.Duration("replica.fetch.backoff.ms") {
		return true // followers fetch too seldom for that, or pause too long when they have asked a leader too early
	}
	w.lookAround()
	s := &w.standing
	since := w.kernel.Now().Add(-lag - settings.Duration("broker.session.timeout.ms") - slackOfLoss)
	hindered := func(id int32) bool { return id != metadata.NoLeader && s.hindered[id-1] > since }
	return max(s.network, s.late.until, w.healedAt, task.Instant(0)) > since || hindered(id) || hindered(leader) || w.controllersHindered(since)
}
