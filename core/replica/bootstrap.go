package replica

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A follower whose log ends below the leader's local start offset gets
// OFFSET_MOVED_TO_TIERED_STORAGE, and restarts its log from the object store (rule R7). Package tier
// runs the bootstrap. Meanwhile the follower repeats its fetch after each backoff, so that it follows
// the log start offset while the store is down. Each such response may start another attempt.

// ErrBootstrapObsolete means that the replica or its leader has changed during a bootstrap.
var ErrBootstrapObsolete = errors.New("the replica no longer needs this bootstrap")

// The pause after a failed attempt doubles up to maxBootstrapBackoff.
const (
	minBootstrapBackoff = 250 * time.Millisecond
	maxBootstrapBackoff = 8 * time.Second
)

// Bootstrap is a follower's need to restart from the object store, within one leader epoch.
type Bootstrap struct {
	Partition *Partition
	Failures  int // consecutive attempts that have failed

	isRunning bool
	backoff   time.Duration
	retryAt   task.Instant
}

// OnBootstrap registers the function that starts an attempt. It must not wait, and must eventually
// call Finish.
func (m *Manager) OnBootstrap(f func(*Bootstrap)) { m.onBootstrap = f }

// handleMovedToTiered handles OFFSET_MOVED_TO_TIERED_STORAGE. The leader sends it after the check
// for divergence, so its offsets apply to this log.
func (p *Partition) handleMovedToTiered(row *protocol.FetchPartitionData) {
	p.followLeaderOffsets(max(row.HighWatermark, row.LogStartOffset), row.LogStartOffset)
	m, state := p.manager, &p.fetchState
	if state.bootstrap == nil {
		state.bootstrap = &Bootstrap{Partition: p}
	}
	if b := state.bootstrap; m.onBootstrap != nil && !b.isRunning && m.env.Loop.Now() >= b.retryAt {
		b.isRunning = true
		m.onBootstrap(b)
	}
}

// IsObsolete reports whether the replica was dropped or has another leader or leader epoch.
func (b *Bootstrap) IsObsolete() bool {
	return b.Partition.fetchState.bootstrap != b || !b.Partition.isWritable()
}

// Finish ends an attempt, and delays the next one if this one has failed.
func (b *Bootstrap) Finish(err error) {
	if b.isRunning = false; err != nil {
		b.Failures++
		b.backoff = min(max(2*b.backoff, minBootstrapBackoff), maxBootstrapBackoff)
		b.retryAt = b.Partition.manager.after(b.backoff)
	}
}

// Restart replaces the follower's log with the state at the snapshot's end, which must belong to the
// leader's history, and resumes fetching. Errors: ErrBootstrapObsolete, and those of
// storage.Log.Bootstrap.
func (b *Bootstrap) Restart(s *storage.Snapshot) error {
	p, end := b.Partition, s.End()
	if b.IsObsolete() || end <= p.Log.End() {
		return ErrBootstrapObsolete
	}
	// The snapshot starts later if its leader had deleted more than the current one.
	if err := p.Log.Bootstrap(max(p.Log.Start(), s.Start()), s); err != nil {
		return err
	}
	state := &p.fetchState
	state.bootstrap, state.isDelayed = nil, false
	p.highWatermark = max(p.highWatermark, p.Log.Start())
	p.diskFull = false // the journal took the entry, and there may be no batch left to fetch
	p.observe()
	p.markFetchDirty()
	state.fetcher.wake.Raise()
	p.manager.changeLog.addBootstrapped(p)
	p.manager.env.Probe.Hit(simhook.ProbeFollowerBootstrapped)
	return nil
}

// The ListOffsets query for the last offset in tiered storage (KIP-1005).
const (
	listOffsetsVersion    = 9
	timestampLatestTiered = -5
)

// LeaderTieredEnd asks the leader for the offset after its last uploaded record, and for the leader
// epoch of that record. Errors: ErrBootstrapObsolete, or why the leader has not told.
func (b *Bootstrap) LeaderTieredEnd(t *task.Task) (record.Offset, record.LeaderEpoch, error) {
	p := b.Partition
	if b.IsObsolete() {
		return -1, -1, ErrBootstrapObsolete
	}
	request := protocol.NewListOffsetsRequest()
	request.ReplicaId = p.manager.self
	request.Topics = []protocol.ListOffsetsTopic{{Name: p.Topic, Partitions: []protocol.ListOffsetsPartition{
		{PartitionIndex: p.ID, CurrentLeaderEpoch: int32(p.epoch), Timestamp: timestampLatestTiered},
	}}}
	row, err := p.fetchState.fetcher.listOffset(t, request)
	switch {
	case b.IsObsolete():
		return -1, -1, ErrBootstrapObsolete
	case err != nil:
		return -1, -1, fmt.Errorf("ListOffsets to broker %d: %w", p.leader, err)
	case row.Offset < int64(p.Log.End()) || row.LeaderEpoch < 0:
		return -1, -1, fmt.Errorf("broker %d reports no tiered record from offset %d on", p.leader, p.Log.End())
	}
	return record.Offset(row.Offset + 1), record.LeaderEpoch(row.LeaderEpoch), nil
}

// offsetsConnection carries a fetcher's ListOffsets requests, which would otherwise wait behind a
// parked fetch. It is open only while some are in flight.
type offsetsConnection struct {
	peer     *wire.Peer
	inFlight int
}

// listOffset sends a request for one partition to the leader.
func (f *fetcher) listOffset(
	t *task.Task, request *protocol.ListOffsetsRequest,
) (row protocol.ListOffsetsPartitionResponse, err error) {
	c, o := &f.offsets, &f.manager.options
	address, known := o.AddressOf(f.leader)
	if !known {
		return row, protocol.ErrBrokerNotAvailable
	}
	if c.inFlight++; c.inFlight == 1 {
		c.peer = wire.NewPeer(f.manager.env, address, wire.ClientFetcher, o.FrameBytesMax, f.manager.options.WireObserver)
		c.peer.ExpectNode(f.leader)
	}
	reply, err := c.peer.Send(request, listOffsetsVersion, o.RequestTimeout).Wait(t)
	if c.inFlight--; c.inFlight == 0 {
		c.peer.Close()
	}
	if err != nil {
		return row, err
	}
	defer reply.Release()
	topics := reply.Message.(*protocol.ListOffsetsResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return row, protocol.ErrUnknownServerError
	}
	if row = topics[0].Partitions[0]; row.ErrorCode != protocol.ErrNone {
		return row, row.ErrorCode
	}
	return row, nil
}
