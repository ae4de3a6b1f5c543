package excuse

import (
	"cmp"
	"slices"

	"barnabas/core/task"
)

// Route says whether a client must get prompt and current responses from the brokers that it waits
// for. client is as in Place. A broker without a process blocks no route, because it refuses
// connections. One that is starting accepts them, but responds only once it is ready. One with stale
// metadata may keep the client away from the leader.
func (m *Availability) Route(client uint64, p PartitionState, brokers ...int32) Blocker {
	now := m.now()
	blocker := m.fault(unresponsive|Starting|messagesOrDial|LongResponse, now, func(at Place) bool {
		isOwnLink := at.Peer == Clients && (at.Client == 0 || at.Client == client)
		return (at.Peer == 0 || isOwnLink) && slices.Contains(brokers, at.Broker)
	})
	for _, id := range brokers {
		blocker = cmp.Or(blocker, m.staleMetadata(p, id))
	}
	return blocker
}

// Connection says whether the broker had to respond promptly since the given time to the requests
// that need neither its disk nor another node.
func (m *Availability) Connection(broker int32, since task.Instant) Blocker {
	return m.fault(process|messagesOrDial|LongResponse, since, func(at Place) bool {
		return at.Broker == broker && (at.Peer == 0 || at.Peer == Clients)
	})
}

// Broker is Connection for requests that may need the broker's disk.
func (m *Availability) Broker(broker int32, since task.Instant) Blocker {
	return cmp.Or(m.Connection(broker, since), m.faultAt(machine, since, broker))
}

// Coordinator says whether a coordinator had to load and commit promptly since the given time.
// brokers are the replicas of its partition, and any broker that forwards to it.
func (m *Availability) Coordinator(since task.Instant, brokers ...int32) Blocker {
	since = since.Add(-m.FetchBackoff)
	blocker := cmp.Or(m.faultAt(machine|messagesOrDial, since, brokers...), m.lostContact(since, brokers...))
	for _, id := range brokers {
		blocker = cmp.Or(blocker, m.pathToController(machine|messagesOrDial, since, id))
	}
	return blocker
}

// Cluster says whether work that may involve any partition and the controller had to finish promptly
// since the given time. Fenced brokers and standby controllers block it only if they are missed.
// via are the brokers that do the work, which may be fenced.
func (m *Availability) Cluster(since task.Instant, via ...int32) Blocker {
	since = since.Add(-m.FetchBackoff)
	if m.anyIsDegraded.heldSince(since) {
		return m.faultAmong(anyFault, since.Add(-m.RecoveryTime()), func(int32) bool { return true })
	}
	needed := append(make([]int32, 0, 8), via...)
	for id, n := range m.nodes {
		if n.unfenced.heldSince(since) || n.controller.heldSince(since) {
			needed = append(needed, int32(id))
		}
	}
	return cmp.Or(m.faultAt(machine|messagesOrDial, since, needed...), m.lostContact(since, needed...))
}

// Request says whether the broker had to respond to a request of any kind that was sent at sentAt.
// It may have waited behind any other request of its connection (rule T4).
func (m *Availability) Request(broker int32, sentAt task.Instant) Blocker {
	if blocker := m.Connection(broker, sentAt); blocker.Blocks() {
		return blocker
	}
	blocker := cmp.Or(m.faultAt(ReadRetry, sentAt, broker), m.Cluster(sentAt, broker))
	if !blocker.Blocks() && m.anyIsDegraded.heldSince(sentAt) { // a write waits for its commit timeout
		blocker.Cause = Recovery
	}
	return blocker
}
