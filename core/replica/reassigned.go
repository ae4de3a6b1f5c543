package replica

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/event"
	"barnabas/core/internal/logmatch"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A completed reassignment shows that the new replicas had the records at that time. A broker that
// was down, fenced or restored from a backup learns of it later, and may have the last copy by
// then. So it deletes its log only after the current replicas have confirmed each batch, by reading
// their own and responding with its leader epoch and CRC (rule S16). What they lack is set aside
// (rule S26).
//
// Nothing about this is stored: after a restart, DropStrays finds the log again.

// reassignedLogs are the logs without a replica that await that confirmation.
type reassignedLogs struct {
	all       ordered.Map[storage.LogNumber, *reassignedLog]
	isRunning bool
}

type reassignedLog struct {
	manager      *Manager
	log          *storage.Log
	image        *metadata.Image // the broker's image, which keeps changing
	confirmedEnd record.Offset
}

// dropWhenConfirmed deletes a log without a replica in the background.
func (m *Manager) dropWhenConfirmed(image *metadata.Image, l *storage.Log) {
	config := *l.Config()
	config.Compact, config.Delete = false, false // no replica is left to agree on cleanup (rule S28)
	l.Configure(config)
	l.OnDurable(nil)
	m.reassigned.all.Set(l.Number, &reassignedLog{manager: m, log: l, image: image, confirmedEnd: l.LocalStart()})
	if !m.reassigned.isRunning {
		m.reassigned.isRunning = true
		m.env.Loop.Go("delete reassigned logs", m.runReassigned)
	}
}

// runReassigned makes rounds over the reassigned logs until none is left.
func (m *Manager) runReassigned(t *task.Task) {
	isDelayLogged := false
	for backoff := minRepairBackoff; m.reassigned.all.Len() > 0; backoff = min(2*backoff, maxRepairBackoff) {
		err := m.releaseReassigned(t)
		if err == nil {
			continue
		}
		if backoff == maxRepairBackoff && !isDelayLogged {
			isDelayLogged = true
			event.ReplicaRemovalDelayed.Logf(m.env.Log,
				"%d reassigned partitions stay on this broker until their replicas are available to confirm the records: %v",
				m.reassigned.all.Len(), err)
		}
		t.Sleep(m.after(backoff))
	}
	m.reassigned.isRunning = false
}

// releaseReassigned makes one attempt for each log, and returns why one of them remains.
func (m *Manager) releaseReassigned(t *task.Task) (delay error) {
	peers := &confirmers{manager: m}
	defer peers.close()
	for _, number := range slices.Clone(m.reassigned.all.Keys()) {
		r := m.reassigned.all.At(number)
		err := r.release(t, peers)
		if err != nil && r.assignment() != nil {
			delay = fmt.Errorf("%s: %w", r.log.Name, err)
		} else if m.reassigned.all.At(number) == r {
			m.reassigned.all.Delete(number)
		}
	}
	return delay
}

// assignment returns the log's partition, or nil if the log no longer awaits its deletion here: it
// has been deleted, set aside or assigned to this broker again.
func (r *reassignedLog) assignment() *metadata.Partition {
	m, l := r.manager, r.log
	isCurrent := !m.stopped && m.reassigned.all.At(l.Number) == r && m.directory.Logs().At(l.Number) == l
	p := r.image.Partition(l.TopicID, l.Partition)
	if !isCurrent || p == nil || slices.Contains(p.Replicas, m.self) || !wasReassignedSince(l, p) {
		return nil
	}
	return p
}

// release deletes the log or sets it aside. Errors: a broker could not respond, the replicas have
// changed, or the copy has failed.
func (r *reassignedLog) release(t *task.Task, peers *confirmers) error {
	m, l, p := r.manager, r.log, r.assignment()
	if p == nil {
		return nil
	}
	// Any replica may confirm a committed record. Above the high watermark, the leader decides as
	// it does for a follower, so that an uncommitted tail does not wait for a replica that is down.
	committed, leader, asked := l.KnownHighWatermark(), p.Leader, slices.Clone(p.Replicas)
	if err := r.confirmBelow(t, committed, peers, slices.Concat(p.ISR, metadata.Except(p.Replicas, p.ISR))); err != nil {
		return err
	}
	if r.confirmedEnd >= committed {
		if err := r.confirmBelow(t, l.End(), peers, []int32{leader}); err != nil {
			return err
		}
		if err := r.setAsideTail(t); err != nil {
			return err
		}
	}
	if mutant.On(mutant.ReassignedLogNotRechecked) && r.assignment() == nil && !m.stopped {
		m.directory.Drop(l)
	}
	// The metadata may have changed during each of those waits.
	switch p := r.assignment(); {
	case p == nil:
	case r.confirmedEnd < committed && !slices.Equal(p.Replicas, asked):
		return errors.New("the partition has been reassigned again")
	case r.confirmedEnd < committed:
		event.ReplicaLastCopy.Logf(m.env.Log,
			"LAST COPY: %s was reassigned to brokers %d, but none of them has its committed offset %d; see barnabas quarantine list",
			l.Name, p.Replicas, r.confirmedEnd)
		m.directory.MarkStray(l)
	default:
		m.changeLog.addRemoved(&Partition{Log: l}, p.Replicas)
		m.directory.Drop(l)
	}
	return nil
}

// confirmBelow advances confirmedEnd to end, or to the first record that none of the brokers has.
func (r *reassignedLog) confirmBelow(t *task.Task, end record.Offset, peers *confirmers, brokers []int32) (err error) {
	if mutant.On(mutant.ReassignedLogUnconfirmed) {
		r.confirmedEnd = max(r.confirmedEnd, end)
	}
	if r.confirmedEnd >= end {
		return nil
	}
	log := storage.MatcherOf(r.log)
	own := log.SpansOf(t, func(t *task.Task, request []byte) ([]byte, error) {
		if r.assignment() == nil {
			return nil, errors.New("the log no longer awaits its deletion")
		}
		return r.manager.directory.ServeRepair(t, request), nil
	})
	var others []logmatch.SpanReader
	for _, id := range brokers {
		others = append(others, log.SpansOf(t, func(t *task.Task, request []byte) ([]byte, error) {
			return peers.send(t, id, request)
		}))
	}
	r.confirmedEnd, err = logmatch.FirstUnconfirmed(own, others, r.confirmedEnd, end)
	return err
}

// setAsideTail copies the records from confirmedEnd on, like a tail that a follower truncates.
func (r *reassignedLog) setAsideTail(t *task.Task) error {
	for r.assignment() != nil {
		copying := r.log.SetAside(r.confirmedEnd)
		if copying == nil {
			break
		}
		copied := task.NewPending[task.Done](r.manager.env.Loop) // a new replica may wait for the same copy
		copying.Then(copied.Complete)
		if _, err := copied.Wait(t); err != nil {
			return err
		}
	}
	return nil
}

// confirmers are the connections of one round. A broker that has failed is not asked again in that
// round, so that its timeout is not paid once per log.
type confirmers struct {
	manager  *Manager
	peers    ordered.Map[int32, *wire.Peer]
	failures ordered.Map[int32, error]
}

func (c *confirmers) send(t *task.Task, broker int32, request []byte) ([]byte, error) {
	m := c.manager
	address, isKnown := m.options.AddressOf(broker)
	switch {
	case broker == metadata.NoLeader:
		return nil, errors.New("the partition has no leader")
	case !isKnown || !m.options.IsAlive(broker):
		return nil, fmt.Errorf("broker %d is not available", broker)
	case c.failures.At(broker) != nil:
		return nil, c.failures.At(broker)
	case c.peers.At(broker) == nil:
		peer := wire.NewPeer(m.env, address, wire.ClientFetcher, wire.FetchResponseBytesMax, m.options.WireObserver)
		peer.ExpectNode(broker)
		c.peers.Set(broker, peer)
	}
	response, err := m.fetchForRepair(t, c.peers.At(broker), request, m.options.RequestTimeout)
	if err != nil {
		err = fmt.Errorf("broker %d: %w", broker, err)
		c.failures.Set(broker, err)
	}
	return response, err
}

func (c *confirmers) close() {
	for _, peer := range c.peers.All {
		peer.Close()
	}
}
