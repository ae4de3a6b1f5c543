package storage

import (
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/journal"
)

// A Bootstrapped entry has the log start offset in Base, the local start offset in End, and the
// leader epoch of the last remote record in Epoch. Its payload is the snapshot, and its body is the
// payload's CRC (uint32).
const bootstrapBodyBytes = 4

// Bootstrap empties the log and restarts it with the given log start offset, and with the
// snapshot's leader epochs and producers at the snapshot's end, which becomes the local start
// offset. That is one journal entry (rule R7), and the durable end offset follows with its commit.
// The log takes the snapshot's contents, so s must not be used after a success.
//
// Errors: ErrBusy, after which AwaitCapacity signals when to retry; ErrFull; ErrStopping;
// journal.ErrOffline; MESSAGE_TOO_LARGE if the journal is too small for the snapshot.
func (l *Log) Bootstrap(start record.Offset, s *Snapshot) error {
	d := l.directory
	if start < s.start || start > s.end {
		return fmt.Errorf("log start offset %d is outside the snapshot's range [%d, %d]", start, s.start, s.end)
	}
	if d.isDone() {
		return l.checkCapacity(0, false)
	}
	hasFormat := d.admitsTieredEntries()
	if !d.admitsTransactions(record.TransactionalBatch) || !hasFormat {
		return ErrBusy
	}
	payload := s.AppendTo(nil)
	if err := l.checkCapacity(len(payload), false); errors.Is(err, ErrBusy) {
		return err
	} else if err != nil {
		return fmt.Errorf("cannot journal the state of %d producers: %w", s.producerCount(), err)
	}
	if mutant.On(mutant.BootstrapInTwoEntries) {
		bootstrapInTwoEntries(l, start, s)
		return nil
	}
	l.journalBootstrap(start, s, payload)
	return nil
}

func (l *Log) journalBootstrap(start record.Offset, s *Snapshot, payload []byte) {
	d := l.directory
	e := journal.Entry{
		Kind: journal.Bootstrapped, Flags: journal.FlagRequired, Log: uint64(l.Number),
		Base: int64(start), End: int64(s.end), Epoch: int32(s.epochs.Latest()),
		Body: binary.BigEndian.AppendUint32(nil, record.Checksum(payload)),
	}
	l.guardRemoval(byUpload, l.LocalStart(), l.End())
	l.bootstrap(start, s)
	d.journal.Append(e, payload, true)
	d.trackAdvance(l)
	d.commits.capAtEnd(l)
	l.writeback.setBarrier()
}

func (l *Log) bootstrap(start record.Offset, s *Snapshot) {
	s.advanceStart(start)
	// A follower must not report the new end before it is durable (rule S2).
	durableEnd := min(max(l.DurableEnd(), start), s.end)
	l.reset(s.end)
	l.offsets.AttachRemote(start, durableEnd)
	l.epochs, l.producers = s.epochs, s.producers
	l.rebuildProducers()
	*s = Snapshot{}
}

// replayBootstrap replays a Bootstrapped entry. If its payload is corrupt, the log lacks the leader
// epochs and producers of its remote records. Those offsets are then a corrupt range, which makes a
// follower bootstrap again.
func (rp logReplayer) replayBootstrap(e *journal.Entry, payload []byte) error {
	l, start, end := rp.log, record.Offset(e.Base), record.Offset(e.End)
	if len(e.Body) != bootstrapBodyBytes || start > end {
		return fmt.Errorf("%w: log %d (%s) has a malformed bootstrap entry", errInconsistentJournal, l.Number, l.Name)
	}
	l.directory.useTransactionFormat()
	if record.Checksum(payload) != binary.BigEndian.Uint32(e.Body) {
		l.bootstrap(start, &Snapshot{start: start, end: end})
		if start < end {
			l.epochs.Begin(record.LeaderEpoch(e.Epoch), end-1)
			l.addCorruptRange(corrupt.Range{Base: start, End: end, Reason: "the journal's copy of their leader epochs and producers is corrupt"})
		}
		return nil
	}
	s, err := DecodeSnapshot(payload)
	if err != nil {
		return fmt.Errorf("%w: log %d (%s): %w", errInconsistentJournal, l.Number, l.Name, err)
	}
	l.bootstrap(start, s)
	return nil
}
