package storage

import (
	"bytes"
	"io"

	"barnabas/core/compress"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// This file holds the bodies of deliberate bugs, which run only under mutant.On.

// bootstrapInTwoEntries journals the producers only once the offsets are durable.
func bootstrapInTwoEntries(l *Log, start record.Offset, s *Snapshot) {
	offsets := &Snapshot{start: s.start, end: s.end}
	offsets.epochs.History = s.epochs.Clone()
	l.journalBootstrap(start, offsets, offsets.AppendTo(nil))
	g, commit := l.guard(), l.directory.currentCommit()
	commit.callbacks = append(commit.callbacks, func() {
		if !g.isChanged() && l.End() == s.end && !l.directory.isDone() {
			l.journalBootstrap(l.Start(), s, s.AppendTo(nil))
		}
	})
}

// reuseLogByName makes a new log inherit the contents of a dropped log with the same name.
func (d *Directory) reuseLogByName(l *Log) *Log {
	for _, old := range d.logs.All {
		if old.Name == l.Name {
			d.logs.Delete(old.Number)
			delete(d.byName, old.Name)
			old.Number, old.TopicID = l.Number, l.TopicID
			return old
		}
	}
	return l
}

// claimSynced journals that the files are synced, before they are.
func claimSynced(l *Log) {
	l.syncer.advanceSyncedEnd(l.offsets.FileEnd(), append([]byte(nil), l.lastBlock.Written()...))
	l.large.journalSynced()
}

// appendBeforePending lets an entry overtake the log's pending large appends.
func appendBeforePending(l *Log, e journal.Entry) {
	l.directory.journal.Append(e, nil, l.alwaysSync)
	l.directory.trackAdvance(l)
}

// bufferBatch implements the mutant CompactionBuffersBatch.
func (w *filterScratch) bufferBatch(p []byte, h *record.Header) {
	records, _ := compress.Decompress(h.Attributes.Codec(), p[record.HeaderBytes:h.Length])
	w.buffered = append(w.buffered[:0], records...)
}

// withClearedValues implements the mutant CompactionClearsValues.
func withClearedValues(records io.Reader, count int32) io.Reader {
	p, _ := io.ReadAll(records)
	_ = record.Walk(p, count, func(r *record.Record) error { clear(r.Value); return nil })
	return bytes.NewReader(p)
}
