package tier

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/internal/history"
	"barnabas/core/internal/leaderrecovery"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

const (
	// The pause after a failed attempt doubles up to maxRecoveryBackoff.
	minRecoveryBackoff = 250 * time.Millisecond
	maxRecoveryBackoff = 4 * time.Second
	// journalPoll is how often a recovery checks whether the journal has taken or committed a write.
	journalPoll = 10 * time.Millisecond
)

var errStoreDoesNotContinue = errors.New("the store has deleted or replaced this log's last committed records; " +
	"accept-loss keeps this log, and barnabas cluster confirm-recovery --take-over-store replaces it with the store's")

// leaderRecovery brings the log of an elected leader up to the object store's end (rule R12). Each
// step can be repeated, because the metadata marks the leader as recovering until all are durable.
type leaderRecovery struct {
	manager   *Manager
	partition *replica.Partition
	wait      *leaderrecovery.Recovery
	catalog   *catalog // as of the current attempt
	err       error    // of the last attempt
}

func (m *Manager) startRecovery(p *replica.Partition) {
	r := &leaderRecovery{manager: m, partition: p, wait: p.Recovery()}
	r.wait.Failure = r.failure
	m.env.Loop.Go("recover from the object store", r.run)
}

// failure returns why the recovery cannot finish without an operator, or nil.
func (r *leaderRecovery) failure() error {
	if errors.Is(r.err, errStoreDoesNotContinue) && !r.mustKeepLog() {
		return nil // the store was taken over since the last attempt
	}
	// Thousands of partitions may queue for their first attempt behind requests that time out.
	return cmp.Or(r.err, r.manager.store.health.backoffs[opList].err)
}

// mustKeepLog reports whether only a store that has the log's last committed record may extend it. A
// new history adopts all writers, so until the takeover the store may have a test copy's objects, or
// the deletion that the operator wants to undo (rule S51).
func (r *leaderRecovery) mustKeepLog() bool {
	l := r.partition.Log
	return history.StoreHold.IsSet(r.manager.options.Image()) && l.LocalStart() < committedEnd(l)
}

func committedEnd(l *storage.Log) record.Offset { return min(l.KnownHighWatermark(), l.End()) }

// isObsolete reports whether the replica was dropped, has another leader epoch, or leads because an
// operator has accepted the loss. The log must not be changed then.
func (r *leaderRecovery) isObsolete() bool {
	return r.manager.stopped || r.partition.Recovery() != r.wait
}

func (r *leaderRecovery) run(t *task.Task) {
	m := r.manager
	for backoff := minRecoveryBackoff; ; backoff = min(2*backoff, maxRecoveryBackoff) {
		m.recoveries.acquire(t, 1)
		err := r.attempt(t)
		m.recoveries.release(1)
		switch {
		case r.isObsolete():
			return
		case err == nil:
			r.wait.Finish()
			return
		case r.err == nil && !isStoreFailure(err): // the store client logs its own failures
			event.TierRecoveryDelayed.Logf(m.env.Log,
				"%s is unavailable until it has recovered from the object store: %v; see barnabas cluster status",
				r.partition.Log.Name, err)
		}
		r.err = err
		t.Sleep(m.after(backoff))
	}
}

func (r *leaderRecovery) attempt(t *task.Task) (err error) {
	m, l := r.manager, r.partition.Log
	if r.isObsolete() {
		return errObsolete
	}
	if errors.Is(r.err, errStoreDoesNotContinue) && r.mustKeepLog() {
		return r.err // another attempt would download the log's records again
	}
	m.followGeneration(m.stateOf(r.partition))
	r.catalog, err = m.loadCatalog(t, r.partition, true)
	if err != nil {
		return err
	}
	r.catalog.isListed = false // the leader makes its own listing, which applies the start markers
	// The writers are listed last, so that they cover all listed objects (rule R9).
	if err := cmp.Or(m.listWriters(t), m.writerError()); err != nil {
		return err
	}
	if err := r.extendLog(t); err != nil {
		return err
	}
	if err := r.completeTransactions(t); err != nil {
		return err
	}
	for !r.isObsolete() && (l.DurableEnd() < l.End() || l.DurableStart() < l.Start()) {
		t.Sleep(m.after(journalPoll))
	}
	return nil
}

// isAhead reports whether a history with this last leader epoch and end is newer than the log.
func isAhead(l *storage.Log, epoch record.LeaderEpoch, end record.Offset) bool {
	if mutant.On(mutant.RecoveryComparesOffsets) {
		return end > l.End()
	}
	own := max(l.Epochs().Latest(), l.Epochs().Before())
	return end > l.Start() && cmp.Or(cmp.Compare(epoch, own), cmp.Compare(end, l.End())) > 0
}

// extendLog restarts the log at the end of the store's newest history, if that is ahead.
func (r *leaderRecovery) extendLog(t *task.Task) error {
	l, formerEnd := r.partition.Log, r.partition.Log.End()
	s, start, err := r.readStoreEnd(t)
	if err == nil && s != nil {
		err = r.replaceLog(t, s, start)
	}
	if err != nil || r.isObsolete() {
		return cmp.Or(err, errObsolete)
	}
	// If all records were deleted, only a start marker shows which offsets are used.
	for _, k := range r.catalog.markers {
		if k.Offset > l.End() && isAhead(l, k.Epoch, k.Offset) {
			if r.mustKeepLog() {
				return errStoreDoesNotContinue
			}
			l.Reset(k.Offset)
			r.wait.OnLogChanged()
		}
	}
	if s != nil || l.End() != formerEnd {
		event.TierLeaderRecovered.Logf(r.manager.env.Log,
			"%s continues at offset %d, the end of the object store; its local log ended at offset %d",
			l.Name, l.End(), formerEnd)
	}
	return nil
}

// readStoreEnd returns the snapshot at the end of the store's newest history, and the log start
// offset of that history. The snapshot is nil unless it is ahead of the log.
func (r *leaderRecovery) readStoreEnd(t *task.Task) (*storage.Snapshot, record.Offset, error) {
	c, l := r.catalog, r.partition.Log
	newest, exists := c.newest()
	if !exists || !isAhead(l, newest.Epoch, newest.End) {
		return nil, 0, nil
	}
	if epoch := leaderEpochOf(r.partition); newest.Epoch >= epoch {
		return nil, 0, fmt.Errorf("object %s%s is from a leader that this broker's metadata, at leader epoch %d, does not know yet",
			c.prefix, newest.Name(), epoch)
	}
	builder := snapshotBuilder{manager: r.manager, catalog: c, start: l.Start()}
	s, err := builder.build(t, newest.End, newest.Epoch)
	if err != nil {
		return nil, 0, err
	}
	h, start := replicaHistory{s.Epochs().All(), s.End()}, max(l.Start(), s.Start())
	for _, k := range c.markers {
		start = max(start, min(k.StartIn(h.epochs), s.End()))
	}
	end := c.endBeforeInterruption(h, max(start, l.LocalStart()))
	// Ending at a leading gap would keep nothing at all, whereas an operator can trim it.
	if end >= s.End() || end == start && l.End() <= start {
		return s, start, nil
	}
	epoch, _ := h.epochAt(end - 1)
	if end == start || !isAhead(l, epoch, end) {
		return nil, 0, nil
	}
	builder.start = start
	s, err = builder.build(t, end, epoch)
	return s, start, err
}

// replaceLog restarts the log at the snapshot. The local records that the store does not have intact
// in that history are set aside first (rules R3, S26).
func (r *leaderRecovery) replaceLog(t *task.Task, s *storage.Snapshot, start record.Offset) error {
	l := r.partition.Log
	stored, err := r.readBack(t, replicaHistory{s.Epochs().All(), s.End()}, max(start, l.LocalStart()))
	continuesLog := start < committedEnd(l) && committedEnd(l) <= stored
	if err == nil && !continuesLog && r.mustKeepLog() {
		return errStoreDoesNotContinue
	}
	for err == nil && !r.isObsolete() && stored < l.End() {
		storage.MatcherOf(l).MarkOtherHistory() // they may be committed, so they must not expire as a tail
		copying := l.TryTruncate(stored)
		if copying == nil {
			r.wait.OnLogChanged()
			break
		}
		copied := task.NewPending[task.Done](r.manager.env.Loop) // an obsolete attempt may wait for it too
		copying.Then(copied.Complete)
		_, err = copied.Wait(t)
	}
	if err == nil {
		err = r.write(t, func() error { return l.Bootstrap(max(start, s.Start()), s) })
	}
	if err == nil {
		r.wait.OnLogChanged()
	}
	return err
}

// readBack returns the offset up to which the store has the local records intact in the history.
func (r *leaderRecovery) readBack(t *task.Task, h replicaHistory, from record.Offset) (record.Offset, error) {
	m, p, c := r.manager, r.partition, r.catalog
	var unusable []Object
	for from < p.Log.End() && !r.isObsolete() {
		epoch, epochEnd := h.epochAt(from)
		extents := slices.DeleteFunc(c.covering(p, from), func(e extent) bool {
			return e.Epoch != epoch || slices.Contains(unusable, e.Object)
		})
		if len(extents) == 0 {
			break
		}
		e, end := extents[0], min(extents[0].validEnd, epochEnd)
		matches, err := true, m.readObject(t, c, e.Object, from, end)
		if err == nil && isComparable(p, e.Object) {
			matches, err = m.matchesLocal(t, p, e.Object)
		}
		switch {
		case isStoreFailure(err):
			return from, err
		case err != nil || !matches:
			unusable = append(unusable, e.Object)
		default:
			from = end
		}
	}
	return from, nil
}

// completeTransactions appends the markers of the open transactions that have uploaded records. Those
// had ended before the upload (rule R2), so no coordinator will send their markers again.
func (r *leaderRecovery) completeTransactions(t *task.Task) error {
	m, p, l := r.manager, r.partition, r.partition.Log
	for _, producer := range slices.Collect(l.ActiveProducers) {
		first := l.TransactionStart(producer.ID)
		if first < 0 {
			continue
		}
		first = max(first, l.Start())
		extents := r.catalog.covering(p, first)
		if len(extents) == 0 {
			continue
		}
		trailer, err := m.readTrailer(t, r.catalog, extents[0].Object)
		if err != nil {
			return err
		}
		isAborted := slices.ContainsFunc(trailer.Aborted, func(a storage.AbortedTransaction) bool {
			return a.Producer == producer.ID && a.First <= first && first < a.Marker
		})
		batch := record.AppendMarker(nil, record.Marker{Committed: !isAborted}, producer.ID, producer.Epoch, int64(m.env.Clock.Wall()))
		err = r.write(t, func() error {
			h, err := record.ParseHeader(batch)
			if err == nil {
				_, err = l.AppendAsLeader(batch, h, leaderEpochOf(p))
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("cannot end the transaction of producer %d: %w", producer.ID, err)
		}
	}
	return nil
}

// write repeats a change of the log while the journal is busy.
func (r *leaderRecovery) write(t *task.Task, change func() error) error {
	for !r.isObsolete() {
		err := change()
		if !errors.Is(err, storage.ErrBusy) {
			return err
		}
		t.Sleep(r.manager.after(journalPoll))
	}
	return errObsolete
}
