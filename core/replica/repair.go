package replica

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/internal/adaptive"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A replica with corrupt ranges keeps its role, and fetches those ranges from the other replicas
// (rule S12). Package storage makes each attempt. This file schedules the attempts and carries their
// requests.

const (
	// The pause after a failed attempt doubles up to maxRepairBackoff.
	minRepairBackoff = 50 * time.Millisecond
	maxRepairBackoff = 3 * time.Second
	// A request's timeout grows (rule T12). It starts low, so that an unresponsive replica
	// does not delay the request to the next.
	minRepairTimeout = 2 * time.Second
)

// repairs is a manager's state for its corrupt replicas.
type repairs struct {
	all        ordered.Map[storage.LogNumber, *replicaRepair]
	due        ordered.Queue[*replicaRepair]
	workers    int
	readStored func(*task.Task, *Partition, record.Offset) ([]byte, error) // may be nil
}

// OnRepairFromStore sets the source of the batches that a corrupt replica needs, and that the others
// have evicted. It must behave as a storage.StoreReader.
func (m *Manager) OnRepairFromStore(read func(*task.Task, *Partition, record.Offset) ([]byte, error)) {
	m.repairs.readStored = read
}

// replicaRepair is the repair of one replica. It is due, in an attempt, or backing off.
type replicaRepair struct {
	partition     *Partition
	backoff       time.Duration
	timeout       adaptive.Timeout
	noCopy        [][2]record.Offset // the corrupt ranges when all other replicas last lacked them
	fetchedBytes  int64
	isDelayLogged bool
	lastError     error
}

// maybeRepair starts to repair the replica if it is corrupt. An only replica reads its ranges again,
// because a read error may have been transient.
func (p *Partition) maybeRepair() {
	if m := p.manager; p.needsRepair() && m.repairs.all.At(p.Log.Number) == nil {
		r := &replicaRepair{partition: p, timeout: adaptive.Timeout{Base: minRepairTimeout}}
		m.repairs.all.Set(p.Log.Number, r)
		r.enqueue()
	}
}

func (p *Partition) needsRepair() bool {
	if mutant.On(mutant.OnlyReplicaNotReread) && len(p.replicas) == 1 {
		return false
	}
	return p.Log.IsCorrupt() && p.isWritable()
}

// corruptEnd returns the end of the last corrupt range, or 0 if only deleted records are corrupt. Those
// must not prevent an election: their repair waits for the high watermark, which may wait for it.
func (p *Partition) corruptEnd() record.Offset {
	ranges := p.Log.CorruptRanges()
	if len(ranges) == 0 || ranges[len(ranges)-1][1] <= p.Log.Start() {
		return 0
	}
	return ranges[len(ranges)-1][1]
}

// AwaitsRepair reports whether another replica may have some of this replica's corrupt records.
func (p *Partition) AwaitsRepair() bool {
	r := p.manager.repairs.all.At(p.Log.Number)
	return p.Log.IsCorrupt() && len(p.replicas) > 1 && (r == nil || !slices.Equal(r.noCopy, p.Log.CorruptRanges()))
}

// RepairDelay returns why the last attempt to repair the replica failed, or "" if it did not or
// found no copy.
func (p *Partition) RepairDelay() string {
	r := p.manager.repairs.all.At(p.Log.Number)
	if r == nil || r.lastError == nil || errors.Is(r.lastError, storage.ErrNoCopy) || !p.Log.IsCorrupt() {
		return ""
	}
	return r.lastError.Error()
}

// CorruptReplicas returns the corrupt replicas for a heartbeat, as many as fit (rule T7).
func (m *Manager) CorruptReplicas() (all []metadata.CorruptReplica) {
	if mutant.On(mutant.CorruptionUnreported) {
		return nil
	}
	for _, r := range m.repairs.all.All {
		p := r.partition
		if p.needsRepair() && p.corruptEnd() > 0 && len(all)*metadata.CorruptReplicaBytes < m.options.FrameBytesMax/4 {
			all = append(all, metadata.CorruptReplica{
				TopicID: p.Log.TopicID, Partition: p.ID, AwaitsRepair: p.AwaitsRepair(), BlocksFollowers: r.blocksFollowers(),
			})
		}
	}
	return all
}

// blocksFollowers reports whether the replica leads, has failed to read its corrupt ranges again, and
// has a corrupt offset that no live follower has reached. The repair cannot complete then, even if the
// followers have the rest. Committed records must not wait for a replica that may never return.
func (r *replicaRepair) blocksFollowers() bool {
	p := r.partition
	mayHaveCopy := func(id int32) bool {
		_, end := p.FollowerOffsets(id)
		return id != p.manager.self && p.manager.options.IsAlive(id) && (end < 0 || end >= p.corruptEnd())
	}
	return p.IsLeader() && r.lastError != nil && !slices.ContainsFunc(p.replicas, mayHaveCopy)
}

func (r *replicaRepair) enqueue() {
	m := r.partition.manager
	if m.repairs.due.Push(r); m.repairs.workers == m.env.Knobs.Of(simhook.KnobRepairs) {
		return
	}
	m.repairs.workers++
	m.env.Loop.Go("repair replicas", func(t *task.Task) {
		for m.repairs.due.Len() > 0 {
			m.repairs.due.Pop().run(t)
		}
		m.repairs.workers--
	})
}

// run makes one attempt, and schedules the next if one is needed.
func (r *replicaRepair) run(t *task.Task) {
	p, m := r.partition, r.partition.manager
	if mutant.On(mutant.CorruptLogCleared) && p.needsRepair() {
		p.Log.AdvanceStart(p.highWatermark)
	}
	if mutant.On(mutant.TruncatedAtCorruption) && p.needsRepair() && p.fetchState.fetcher != nil {
		p.truncate(max(p.Log.CorruptRanges()[0][0], p.Log.LocalStart()))
		return
	}
	if p.needsRepair() {
		rewrites := p.Log.Rewrites()
		r.report(r.attempt(t))
		if p.Log.Rewrites() != rewrites {
			// The log may now have records whose tombstones the leader has purged, so an unfinished copy
			// must begin again (rule S33).
			p.fetchState.copy.hasBegun = false
		}
	}
	if !p.needsRepair() {
		m.repairs.all.Delete(p.Log.Number)
		return
	}
	r.backoff = min(max(2*r.backoff, minRepairBackoff), maxRepairBackoff)
	m.env.Loop.At(m.after(r.backoff), r.enqueue)
}

func (r *replicaRepair) attempt(t *task.Task) error {
	p := r.partition
	var donors []storage.Donor
	for _, id := range slices.Concat(p.isr, metadata.Except(p.replicas, p.isr)) {
		if id != p.manager.self {
			c := &donorConnection{repair: r, broker: id}
			defer c.close()
			donors = append(donors, c.send)
		}
	}
	read := p.manager.repairs.readStored
	if read == nil {
		return p.Log.Repair(t, donors, nil)
	}
	return p.Log.Repair(t, donors, func(t *task.Task, from record.Offset) ([]byte, error) {
		batches, err := read(t, p, from)
		r.fetchedBytes += int64(len(batches))
		return batches, err
	})
}

// report records the result of an attempt, and logs it if it is news.
func (r *replicaRepair) report(err error) {
	p, talk := r.partition, r.partition.manager.env.Log
	r.lastError = err
	switch {
	case !p.isWritable():
	case err == nil:
		event.ReplicaRepaired.Logf(talk,
			"REPAIRED: %s is whole again, after fetching %d bytes", p.Log.Name, r.fetchedBytes)
	case len(p.replicas) == 1 && errors.Is(err, storage.ErrNoCopy): // no other replica was asked
	case errors.Is(err, storage.ErrNoCopy):
		ranges := p.Log.CorruptRanges()
		for _, c := range ranges {
			if !slices.Contains(r.noCopy, c) {
				event.ReplicaNoCopy.Logf(talk,
					"NO COPY: offsets %d to %d of %s stay offline, because %v", c[0], c[1]-1, p.Log.Name, err)
			}
		}
		r.noCopy = ranges
	case r.backoff == maxRepairBackoff && !r.isDelayLogged:
		r.isDelayLogged = true
		event.ReplicaRepairDelayed.Logf(talk, "the repair of %s is delayed and will be retried: %v", p.Log.Name, err)
	}
}

// donorConnection carries the requests of one attempt to one broker.
type donorConnection struct {
	repair   *replicaRepair
	broker   int32
	peer     *wire.Peer
	isClosed bool
}

// send implements storage.Donor.
func (c *donorConnection) send(t *task.Task, request []byte) ([]byte, error) {
	r, m := c.repair, c.repair.partition.manager
	o := &m.options
	address, known := o.AddressOf(c.broker)
	if !known || !o.IsAlive(c.broker) || c.isClosed {
		return nil, fmt.Errorf("broker %d is not available", c.broker)
	}
	if c.peer == nil {
		c.peer = wire.NewPeer(m.env, address, wire.ClientFetcher, wire.FetchResponseBytesMax, m.options.WireObserver)
		c.peer.ExpectNode(c.broker)
	}
	sentAt := m.env.Loop.Now()
	response, err := m.fetchForRepair(t, c.peer, request, r.timeout.Duration())
	if now := m.env.Loop.Now(); !errors.Is(err, wire.ErrUnsent) {
		r.timeout.Observe(now, now.Sub(sentAt))
	}
	if err != nil {
		return nil, fmt.Errorf("broker %d: %w", c.broker, err)
	}
	r.fetchedBytes += int64(len(response))
	return response, nil
}

// fetchForRepair carries one request of a storage.Donor. The Fetch lists no partition, so it
// acknowledges nothing, and a release without repair responds with nothing.
func (m *Manager) fetchForRepair(t *task.Task, to *wire.Peer, request []byte, timeout time.Duration) ([]byte, error) {
	fetch := protocol.NewFetchRequest()
	fetch.ReplicaState.ReplicaId, fetch.Repair = m.self, request
	reply, err := to.Send(fetch, fetchVersion, timeout).Wait(t)
	if err != nil {
		return nil, err
	}
	defer reply.Release()
	response := reply.Message.(*protocol.FetchResponse)
	if response.ErrorCode != protocol.ErrNone {
		return nil, response.ErrorCode
	}
	return bytes.Clone(response.Repair), nil
}

func (c *donorConnection) close() {
	if c.isClosed = true; c.peer != nil {
		c.peer.Close()
	}
}
