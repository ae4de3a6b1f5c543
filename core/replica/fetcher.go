package replica

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// fetchVersion is the Fetch version between brokers: topic ids, replica state, high watermark (KIP-1166).
const fetchVersion = 18

// fetcher copies from one leading broker everything that this broker follows there. It does so in a fetch session (KIP-227): a request names
// only the partitions of which it asks something else than before, and costs nothing for the others, however many they are.
type fetcher struct {
	manager *Manager
	leader  int32
	wake    *task.Signal // something may be fetchable: a new partition, or a commit that moved a stable end
	peer    *wire.Peer
	address string // that the peer is at

	sessionID          int32        // that the leader has, or had; 0: none
	sessionEpoch       int32        // of the next request; 0: it names everything, and begins a session
	sessionSize        int          // how many partitions the session has
	dirty              []*Partition // of which the next request may ask something else
	forgotten          []Key        // that the session has, and that are not asked for any more
	delayed            []delayedPartition
	awaitsJournalSpace bool // a partition rests because the journal was busy, and onJournalSpace will be called
	requestsISRLeave   bool // the last request has rows of replicas that ask to leave the in-sync ones
}

// fetcherOf returns the fetcher for the leading broker, started if there was none.
func (m *Manager) fetcherOf(leader int32) *fetcher {
	f, ok := m.fetchers.Get(leader)
	if !ok {
		f = &fetcher{manager: m, leader: leader, wake: task.NewSignal(m.env.Loop)}
		m.fetchers.Set(leader, f)
		m.env.Loop.Go("fetch from a leader", f.run)
	}
	return f
}

// run asks, appends, waits until what it appended is stable, and asks again, until the manager stops: then it neither appends
// nor cuts any more, since a log directory that is closing takes no entries.
func (f *fetcher) run(t *task.Task) {
	for !f.manager.stopped {
		f.resumeDelayed()
		request, durable := f.buildRequest()
		if !durable || f.sessionSize == 0 {
			until := f.nextResume()
			if mutant.On(mutant.IdleFetcherSpins) {
				until = f.manager.after(0)
			}
			if durable {
				f.requestFullFetch() // nothing is followed there now, and the leader was not told
			}
			f.wake.Wait(t, until)
			continue
		}
		peer := f.leaderPeer()
		if peer == nil {
			f.requestFullFetch()
			f.wake.Wait(t, f.manager.after(f.manager.options.FetchBackoff))
			continue
		}
		reply, err := peer.Send(request, fetchVersion, f.manager.options.RequestTimeout).Wait(t)
		if err != nil {
			f.requestFullFetch() // nobody knows whether the leader has counted the request
			t.Sleep(f.manager.after(f.manager.options.FetchBackoff))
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

// leaderPeer returns the way to the leader, or nil if nobody knows where it is.
func (f *fetcher) leaderPeer() *wire.Peer {
	address, known := f.manager.options.AddressOf(f.leader)
	if !known {
		return nil
	}
	if f.peer != nil && f.address != address { // the broker came back elsewhere
		f.peer.Close()
		f.peer = nil
	}
	if f.peer == nil {
		f.address = address
		f.peer = wire.NewPeer(f.manager.env, address, wire.ClientFetcher, f.manager.options.FrameBytesMax)
	}
	return f.peer
}
