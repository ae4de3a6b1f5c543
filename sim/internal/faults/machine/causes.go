package machine

import (
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/kernel"
	"barnabas/sim/simnet"
)

// This file writes the table of causes (package excuse). Network and disk faults are recorded when
// they fire. The state of processes and partitions is polled, at least before every question.

// RecordCause records that a cause affects the broker until the given time.
func (b *Broker) RecordCause(cause excuse.Cause, until task.Instant) {
	b.cluster.Causes.Record(cause, b.Place(), until)
}

// linkBetween returns the link between two nodes, whatever their order.
func (c *Cluster) linkBetween(from, to *kernel.Node) excuse.Place {
	id := func(n *kernel.Node) int32 {
		if b := c.BrokerOfNode(n.ID); b != nil {
			return b.ID
		}
		return excuse.Clients
	}
	return excuse.Place{Broker: max(id(from), id(to)), Peer: min(id(from), id(to))}
}

// RecordPartitions records the network partitions in effect on the links that they cut.
func (c *Cluster) RecordPartitions() {
	for _, p := range c.partitions {
		if p.undo == nil {
			continue
		}
		for _, link := range p.links {
			c.Causes.Record(excuse.Partition, link, c.Now().Add(view.PollInterval))
		}
	}
}

// connectionBetween is linkBetween, but tells one client from another.
func (c *Cluster) connectionBetween(from, to *kernel.Node) excuse.Place {
	link := c.linkBetween(from, to)
	for _, n := range []*kernel.Node{from, to} {
		if c.BrokerOfNode(n.ID) == nil {
			link.Client = n.Key
		}
	}
	return link
}

// recordDelay records a late or lost message on its link.
func (c *Cluster) recordDelay(from, to *kernel.Node, why simnet.Delay, arrival task.Instant) {
	link, delay := c.connectionBetween(from, to), arrival.Sub(c.Now())
	// A wait for the flow control window is reported at its end, so its length is unknown.
	if (why == simnet.Late || why == simnet.Slow) && delay > 0 && delay <= excuse.MaxJitter {
		c.Causes.Record(excuse.Jitter, link, arrival)
		return
	}
	switch why {
	case simnet.Late:
		c.Causes.Record(excuse.LateMessage, link, arrival)
	case simnet.Lost:
		c.Causes.Record(excuse.LostMessage, link, arrival)
	case simnet.Unreachable:
		c.Causes.Record(excuse.HangingDial, link, arrival)
	case simnet.Slow:
		c.Causes.Record(excuse.SlowLink, link, arrival)
	case simnet.Long:
		if link.Peer == excuse.Clients && c.BrokerOfNode(from.ID) != nil {
			c.Causes.Record(excuse.LongResponse, link, arrival)
		}
	}
}

// SetGivesWay records whether the broker's log says that it sends clients away (rule S36).
func (b *Broker) SetGivesWay(givesWay bool) {
	if givesWay || b.givesWay {
		b.RecordCause(excuse.GivesWay, b.cluster.Now())
	}
	b.givesWay = givesWay
}

// PollCauses records the causes that are in effect now.
func (c *Cluster) PollCauses() {
	now, isPartitioned := c.Now(), c.NetworkPartitions > 0
	nowIf := func(holds bool, otherwise task.Instant) task.Instant {
		if holds {
			return now
		}
		return otherwise
	}
	for _, b := range c.Brokers {
		hasZombie := c.ZombieOf(b.ID) != nil
		b.RecordCause(excuse.Down, nowIf(!b.Up, b.UpSince))
		b.RecordCause(excuse.Starting, nowIf(!b.Up && b.Alive(), 0))
		b.RecordCause(excuse.Stopping, nowIf(b.Stopping, b.StoppedAt))
		b.RecordCause(excuse.Unregistered, nowIf(c.Unregistered[b.ID] && c.RegisteredEpoch(b.ID) == 0, 0))
		b.RecordCause(excuse.Zombie, nowIf(hasZombie, 0))
		b.RecordCause(excuse.Paused, b.PausedUntil)
		b.RecordCause(excuse.Corruption, nowIf(!b.HasIntactDisk() || b.RecoverablyCorrupted, 0))
		b.RecordCause(excuse.RequestFault, nowIf(b.RequestFaults.Of(b.ID).Any(), 0))
		b.RecordCause(excuse.FormatChange, nowIf(b.Up && b.Process.Directory().AwaitsTransactionFormat(), 0))
		b.RecordCause(excuse.JournalFull, nowIf(b.Up && b.Process.Directory().BytesUsed() > b.Process.Directory().BytesMax()/8*7, 0))
		b.RecordCause(excuse.RemoteReadQueue, nowIf(b.Up && c.HasStore && b.Process.Tier() != nil && b.Process.Tier().HasQueuedReads(), 0))
		b.RecordCause(excuse.FrozenClients, nowIf(c.hasFrozenClients(b), 0))
		b.SetGivesWay(b.givesWay && b.Alive())
		b.markIfDiskHung()
		b.markIfThrottled()
		b.markIfHeldAsSlow()
		if slow := c.Causes.Until(excuse.SlowDisk, b.Place()); slow > 0 && slow.Add(view.PollInterval) >= now {
			b.RecordCause(excuse.DiskBacklog, b.Disk.BusyUntil())
			// Only a completed write shows that there is space again.
			full := c.Causes.Until(excuse.DiskFull, b.Place())
			isHanging := b.Disk.BusyUntil() > now.Add(view.PollInterval)
			b.RecordCause(excuse.DiskFull, nowIf(full > 0 && full.Add(view.PollInterval) >= now && isHanging, 0))
		}
		if !b.Up || b.Stopping || b.Starts != b.polledStarts || hasZombie {
			b.polledStarts = b.Starts
			b.RecordCause(excuse.HalfOpen, now.Add(c.maxHalfOpenTime(isPartitioned)))
		}
	}
	c.RecordPartitions()
	for from, to := range c.Network.HalfOpenRequests {
		c.Causes.Record(excuse.DeadPeer, c.connectionBetween(from, to), now.Add(view.PollInterval))
	}
	if c.IsCluster() {
		c.Causes.Record(excuse.VoterChange, excuse.Place{}, nowIf(c.IsVoterChangePending(), 0))
	}
}

// hasFrozenClients reports whether a fault such as Disconnect is in effect, and unsent responses hold
// both the broker's limit and the quarter more that it reserves for prompt fetches.
func (c *Cluster) hasFrozenClients(b *Broker) bool {
	if !b.Up || c.Causes.Until(excuse.OtherFault, b.Place()) < c.Now() {
		return false
	}
	limit := b.Config.Long("queued.max.response.bytes")
	return limit > 0 && b.Process.UnsentBytes()-limit >= limit/4
}

// maxHalfOpenTime returns how long peers may keep half-open connections to a dead process. A peer
// that is partitioned from the process receives no reset.
func (c *Cluster) maxHalfOpenTime(isPartitioned bool) time.Duration {
	n := c.Network.Faults()
	switch {
	case !isPartitioned && n.HalfOpenPercent == 0:
		return 0
	case n.HalfOpenMax == 0:
		return time.Minute
	}
	return n.HalfOpenMax
}
