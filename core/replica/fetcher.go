package replica

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// fetchVersion is the inter-broker Fetch version, which has topic IDs, the replica state and the
// high watermark (KIP-1166).
const fetchVersion = 18

// fetcher replicates all partitions that this broker follows from one leader broker. It uses an
// incremental fetch session (KIP-227): a request lists only the partitions whose fetch parameters
// have changed, so idle partitions cost nothing.
type fetcher struct {
	manager      *Manager
	leader       int32
	wake         *task.Signal // raised when a partition is added or a durable end offset advances
	peer         *wire.Peer
	lastAddition task.Instant // when a partition last began to follow this leader
	address      string       // the address that peer connects to
	responseDue  task.Instant // when the request in flight is overdue, or Never
	abandoned    bool         // the request in flight was abandoned, see abandonStaleFetch

	offsets offsetsConnection

	connection int  // starts at 1, and advances whenever another process may respond to the next request
	isClosed   bool // that connection has ended; a response from it may still await its handling
	failures   int  // the fetches that got no response
	// Commits wait for the comparisons of in-sync replicas, so those never queue behind throttled ones.
	inSyncComparisons, otherComparisons comparisonQueue

	sessionID int32 // 0 if there is no session
	// fetch session epoch of the next request; 0 requests a full fetch and a new session
	sessionEpoch       int32
	sessionSize        int          // number of partitions in the session
	dirty              []*Partition // partitions whose fetch parameters may have changed
	forgotten          []Key        // partitions to remove from the session
	delayed            []delayedPartition
	catchUp            catchUpQueue
	settingAside       int  // partitions that wait for a copy before they truncate
	awaitsJournalSpace bool // a partition is delayed by a full journal, and onJournalSpace is registered
	requestsISRLeave   bool // a replica in the last request asks to leave the ISR
}

// fetcherOf returns the fetcher for a leader broker, starting one if necessary.
func (m *Manager) fetcherOf(leader int32) *fetcher {
	f, ok := m.fetchers.Get(leader)
	if !ok {
		f = &fetcher{manager: m, leader: leader, wake: task.NewSignal(m.env.Loop), responseDue: task.Never, connection: 1}
		m.fetchers.Set(leader, f)
		m.env.Loop.Go("fetch from a leader", f.run)
	}
	return f
}

// run fetches, appends and waits for durability in a loop. Once the manager has stopped it neither
// appends nor truncates, because a closing log directory accepts no writes.
func (f *fetcher) run(t *task.Task) {
	for !f.manager.stopped {
		f.resumeDelayed()
		if until := f.rotateCatchUp(); until > f.manager.env.Loop.Now() {
			f.wake.Wait(t, until)
			continue
		}
		peer := f.leaderPeer()
		if f.isClosed {
			f.connection, f.isClosed = f.connection+1, false
			f.requestFullFetch() // the leader may or may not have advanced the session epoch
		}
		request, durable := f.buildRequest()
		if !durable || f.sessionSize == 0 {
			until := min(f.nextResume(), f.catchUp.nextTurn())
			if mutant.On(mutant.IdleFetcherSpins) {
				until = f.manager.after(0)
			}
			if durable {
				f.requestFullFetch() // the session is empty, but the leader has not been told
			}
			f.wake.Wait(t, until)
			continue
		}
		if peer == nil {
			f.requestFullFetch()
			f.wake.Wait(t, f.manager.after(f.manager.options.FetchBackoff))
			continue
		}
		f.responseDue, f.abandoned = f.manager.after(f.manager.options.FetchWaitMax+failoverFetchWait), false
		reply, err := peer.Send(request, fetchVersion, f.manager.options.RequestTimeout).Wait(t)
		if f.responseDue = task.Never; err != nil {
			f.isClosed, f.failures = true, f.failures+1
			if !f.abandoned {
				f.manager.expectFailover(f.manager.options.FetchBackoff)
				t.Sleep(f.manager.after(f.manager.options.FetchBackoff))
			}
			continue
		}
		if f.manager.stopped {
			reply.Release()
			return
		}
		response := reply.Message.(*protocol.FetchResponse)
		isServed := f.updateSession(response)
		f.handleResponse(response)
		reply.Release()
		if !isServed {
			t.Sleep(f.manager.after(f.manager.options.FetchBackoff))
		}
		if f.requestsISRLeave {
			t.Sleep(f.manager.after(leaveISRBackoff))
		}
	}
}

// leaderPeer returns the connection to the leader, or nil if its address is unknown.
func (f *fetcher) leaderPeer() *wire.Peer {
	address, known := f.manager.options.AddressOf(f.leader)
	if !known {
		return nil
	}
	if mutant.On(mutant.FetcherKeepsAddress) && f.peer != nil {
		return f.peer
	}
	if f.peer != nil && f.address != address { // the broker has restarted at another address
		f.peer.Close()
		f.peer, f.isClosed = nil, true
	}
	if f.peer == nil {
		f.address = address
		f.peer = wire.NewPeer(f.manager.env, address, wire.ClientFetcher, wire.FetchResponseBytesMax, f.manager.options.WireObserver)
		f.peer.ExpectNode(f.leader)
		f.peer.RedialAfterTimeout()
		f.peer.OnLost(func() { f.isClosed = true })
	}
	return f.peer
}
