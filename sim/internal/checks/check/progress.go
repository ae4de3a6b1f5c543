package check

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/generate/planinfo"
)

// Progress requires a client to make progress whenever its partition must serve it. A broker that is
// stuck until the next fault restarts it would pass every end-of-run check. So Progress accumulates
// the time for which nothing has blocked a waiting client, and reports more of it than correct
// brokers ever need.
type Progress struct {
	env       *Env
	tiering   *Tiering
	checkedAt task.Instant
	waits     map[any]waitState // by producer or consumer

	HasEnded bool // the clients have finished their work, and may be killed
}

// waitState is a waiting client's position, and for how long it had to be served there.
type waitState struct {
	position    int64 // changes whenever the client makes progress
	unblocked   time.Duration
	isReceiving bool // a slow link carries a long response of the consumer's broker
}

// Check reports the clients that have stalled.
func (c *Progress) Check(isStopping bool) {
	if c.HasEnded || isStopping || c.env.HasUnconfinedCorruption() {
		return
	}
	if c.waits == nil || c.env.Healed && c.checkedAt <= c.env.HealedAt { // recovery gets the full timeout
		c.waits = make(map[any]waitState)
	}
	clients := c.env.Clients
	if c.env.FinalReader != nil && !c.env.IsBlackBox {
		clients = append(slices.Clip(clients), c.env.FinalReader)
	}
	for _, one := range clients {
		for _, p := range one.Producers {
			c.checkProducer(one, p)
		}
		for _, consumer := range one.Consumers {
			c.checkConsumer(one, consumer)
		}
	}
	c.checkedAt = c.env.Now()
}

func (c *Progress) checkProducer(of *client.Client, producer *client.Producer) {
	oldest, isWaiting := producer.Oldest()
	if !isWaiting {
		delete(c.waits, producer)
		return
	}
	p, _ := c.partitionOf(producer.Partition())
	blocker := cmp.Or(c.env.Model.Writes(p), c.route(of, p, producer.SendingTo()))
	if c.hasStalled(producer, int64(oldest), blocker) {
		c.reportStall(producer.Partition(), producer.Pending())
	}
}

func (c *Progress) checkConsumer(of *client.Client, consumer *client.Consumer) {
	name, position := consumer.Partition(), consumer.Position()
	end := c.env.Ledger.End(name)
	isWaiting := consumer.HasStarted() && !consumer.Stopped() && position < end && !consumer.MayWait(end)
	if !isWaiting || c.env.MayBeCorrupt(name) || c.tiering.isRemoteReadExcused(name, position) { // it retries corrupt records indefinitely
		delete(c.waits, consumer)
		return
	}
	p, highWatermark := c.partitionOf(name)
	serves := c.env.Model.Reads
	if position >= highWatermark || consumer.MayWait(highWatermark) {
		serves = c.env.Model.Writes
	}
	from := c.env.idsAt(consumer.FetchingFrom())
	if len(from) > 0 && c.env.Causes.Excuses(excuse.FetchStall, protocol.ErrNone, c.checkedAt, from...) {
		return
	}
	c.deductLongPoll(of, consumer)
	if c.hasStalled(consumer, position, cmp.Or(serves(p), c.route(of, p, consumer.FetchingFrom()))) {
		c.reportStall(name, c.env.describeLag(consumer, "consumer"))
	}
}

// deductLongPoll takes one maximum wait off a consumer's unblocked time when a long response begins. A
// broker may hold a fetch that long for its minimum bytes. If the slow link then makes the fetch time
// out, the consumer waits again at the same position.
func (c *Progress) deductLongPoll(of *client.Client, consumer *client.Consumer) {
	wait, isKnown := c.waits[consumer]
	plans, i := of.Options().Consumers, slices.Index(of.Consumers, consumer) // planned consumers are first
	if !isKnown || i >= len(plans) || plans[i].BytesMin <= 1 {
		return
	}
	address := consumer.FetchingFrom()
	isReceiving := slices.ContainsFunc(c.env.Brokers, func(b *view.Broker) bool {
		return b.Address == address && c.env.isSendingLongResponse(b)
	})
	if isReceiving && !wait.isReceiving {
		wait.unblocked = max(wait.unblocked-plans[i].WaitMax, 0)
	}
	wait.isReceiving = isReceiving
	c.waits[consumer] = wait
}

// partitionOf returns a partition, and in a cluster its leader's high watermark if that is known.
func (c *Progress) partitionOf(name ledger.Partition) (_ excuse.PartitionState, highWatermark int64) {
	if !c.env.IsCluster() {
		only := c.env.BrokerIDs()
		return excuse.PartitionState{Leader: only[0], Replicas: only, ISR: only}, 0
	}
	p := c.env.PartitionByName(name)
	if p == nil {
		return excuse.PartitionState{Leader: excuse.NoLeader}, 0
	}
	m, leader := c.env.modelOf(p), c.env.LeaderReplica(p)
	m.AwaitsStore = c.env.awaitsStore(p)
	if leader != nil {
		highWatermark = int64(leader.HighWatermark())
	}
	for _, b := range c.env.Brokers {
		if !b.Up {
			continue
		}
		if known := b.Process.Image().Partition(p.TopicID, p.ID); known == nil || known.PartitionEpoch != p.PartitionEpoch {
			m.Stale = append(m.Stale, b.ID)
		}
		if leader != nil && len(p.ISR) < m.MinISR && hasWholeLog(b.Log(m.Key), leader.Log) {
			m.CaughtUp = append(m.CaughtUp, b.ID)
		}
	}
	return m, highWatermark
}

// hasWholeLog reports whether a follower's log, which may be nil, needs nothing from its leader's.
func hasWholeLog(follower, leader *storage.Log) bool {
	if follower == nil || follower.IsCorrupt() || leader.IsCorrupt() {
		return false
	}
	end := leader.End()
	return follower.DurableEnd() == end && follower.Epochs().At(end-1) == leader.Epochs().At(end-1)
}

// route returns what blocks a client that waits for the broker at the address, or for any if it is "".
func (c *Progress) route(of *client.Client, p excuse.PartitionState, address string) excuse.Blocker {
	brokers := c.env.DataBrokerIDs()
	if address != "" {
		brokers = c.env.idsAt(address)
	}
	return c.env.Model.Route(view.FirstClientKey+of.Options().ID, p, brokers...)
}

// hasStalled records a waiting client's position, and reports whether it has been the same for too
// long. Once the faults have ended, every stall misses this limit or the deadline of its phase.
func (c *Progress) hasStalled(waiter any, position int64, blocker excuse.Blocker) bool {
	isBlocked := c.env.isBlocked(excuse.ClientStall, blocker)
	c.env.Causes.Count(excuse.ClientStall.String(), !isBlocked || c.env.FaultsEnded())
	wait, isKnown := c.waits[waiter]
	if !isKnown || wait.position != position {
		wait = waitState{position: position}
	} else if !isBlocked {
		wait.unblocked += c.env.Now().Sub(c.checkedAt)
	}
	c.waits[waiter] = wait
	return wait.unblocked > planinfo.StallTimeout
}

func (c *Progress) reportStall(p ledger.Partition, what string) {
	c.env.reportf("Standstill", "no progress for %v of fault-free time: %s%s",
		planinfo.StallTimeout, what, c.env.DescribePartition(p.Topic, p.Index))
}

// checkRequestTimeout reports a request that timed out although nothing blocked it. After a timeout,
// the client closes the connection and retries.
func (c *Progress) checkRequestTimeout(address, request string, since task.Instant, isQueued bool) {
	b := c.env.BrokerAt(address)
	isFetch := request == "Fetch" || request == "ShareFetch"
	if c.env.IsExcused(excuse.TimeoutCheck(isQueued), protocol.ErrNone, since, b.ID) ||
		isFetch && c.env.IsExcused(excuse.FetchTimeout, protocol.ErrNone, since, b.ID) ||
		coordinatedRequests.MatchString(request) && c.env.IsExcused(excuse.CoordinatorTimeout, protocol.ErrNone, since, b.ID) {
		return
	}
	c.env.reportf("Standstill", "broker %d did not respond to a request (%s) within %v, although no fault was in effect%s",
		violation.Node(b.ID), request, c.env.Now().Sub(since), c.env.DescribeReplicas())
}

// coordinatedRequests matches the names of the requests that may wait for a coordinator's write.
var coordinatedRequests = regexp.MustCompile(`Offset(Commit|Fetch|Delete)|Group(s|Offsets|Describe|Heartbeat|State)?$|^Heartbeat|` +
	`InitProducerId|Txn$|^Txn|Transactions|Share(Fetch|Acknowledge|GroupState)`)
