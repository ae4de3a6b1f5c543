package storage

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// A checkpoint must cost what has changed, however large the state is (rule J20). It therefore
// writes back and syncs only the logs that are listed as changed. A large state is also not
// rewritten: the changed logs are appended to the older checkpoint file as an increment, with only
// their changed producers. Each file is complete without the other, so a change is written twice,
// once to each.
//
// Every journal entry of a log marks it as changed, and it stays so while it has unsynced batches.
// The record of an unmarked log is therefore a valid checkpoint of that log, and needs no journal
// segment. Changes without a journal entry must call markChanged themselves, as Audit verifies.

// changeTracker tracks how the state differs from the checkpoint files.
type changeTracker struct {
	logs            []LogNumber // those that are listed, and possibly dropped ones
	dropped         []LogNumber // since the last snapshot began
	previousDropped []LogNumber // in the interval before
	size            stateSize   // the sum over all logs
	// hasProducerAges is set if a log may know since when a producer is idle. Only a packed checkpoint
	// stores that, and without it, frequent restarts would keep producers from expiring.
	hasProducerAges bool

	// The last extensibleFiles checkpoints succeeded and were packed, with this version.
	extensibleFiles int
	version         uint16
}

// logChanges tracks how a log differs from the checkpoint files.
//
// Invariant: a log with staleFiles > 0 is listed.
type logChanges struct {
	log *Log

	listed      bool   // in changeTracker.logs
	staleFiles  uint8  // how many of the next checkpoints must encode the log
	fingerprint uint32 // as of the last packed checkpoint, if the log has not changed since
	size        stateSize
}

// stateSize estimates the size of a state in its two encodings.
type stateSize struct {
	plain  int // up to version 4, not counting tails, which writeback keeps short
	packed int // version 5, without increments
}

// markChanged makes the next two checkpoints encode the log.
func (l *Log) markChanged() {
	l.changes.staleFiles = checkpointFiles
	if !l.changes.listed {
		l.changes.listed = true
		l.directory.changes.logs = append(l.directory.changes.logs, l.Number)
	}
}

// isSettled reports whether writeback has nothing left to do for the log.
func (wb *logWriteback) isSettled() bool {
	l := wb.log
	return l.syncer.firstUnsynced() == len(l.tail) && wb.log.offsets.SyncedEnd() >= wb.log.offsets.FileEnd() &&
		!l.syncer.needsSeal && !l.lastBlock.AwaitsCheckpoint()
}

// onEncoded records that a snapshot has the current state of the log.
func (ch *logChanges) onEncoded(s *stateSnapshot) {
	l := ch.log
	l.producers.Checkpointed()
	ch.setStateSize(l.encoder().estimateStateSize())
	if !l.writeback.isSettled() {
		l.markChanged()
		return
	}
	if ch.staleFiles > 0 {
		ch.staleFiles--
	}
	if mutant.On(mutant.IncrementInOneFile) {
		ch.staleFiles = 0
	}
	if s.packed {
		ch.fingerprint, s.scratch = l.encoder().fingerprint(s.scratch)
	}
}

// Upper estimates of encoded sizes.
const (
	logStateBytes      = 160
	segmentStateBytes  = 89
	rangeStateBytes    = 32 // a leader epoch, a corrupt range or an aborted transaction
	producerStateBytes = 183
)

func (en logEncoder) estimateStateSize() stateSize {
	l := en.log
	common := logStateBytes + len(l.Name) + len(l.lastBlock.Synced()) + segmentStateBytes*len(l.segments) +
		rangeStateBytes*(len(l.epochs.All())+len(l.corrupt)+len(l.producers.AnchorTxns.Aborted())) + l.checksummer().stateBytes()
	return stateSize{
		plain:  common + producerStateBytes*l.producers.Len(),
		packed: common + l.producers.PackedBytes() + batchInfoBytes*len(l.tailFromAnchor()),
	}
}

func (ch *logChanges) setStateSize(size stateSize) {
	total, old := &ch.log.directory.changes.size, ch.size
	total.plain, total.packed = total.plain+size.plain-old.plain, total.packed+size.packed-old.packed
	ch.size = size
}

const (
	// A state is large if it exceeds the checkpoint interval divided by this. A smaller one is cheap
	// to rewrite, and keeps the format that older versions read.
	largeStateDivisor = 4
	// A file is rewritten once it holds this fraction more than the state, which bounds the time
	// that recovery takes to read it.
	obsoleteStateDivisor = 2
	// A file is also rewritten after checkpoint intervals of this many times the state's size, so
	// that undetected corruption does not stay in it.
	refreshFactor = 32
)

// stateScale returns the checkpoint interval against which the state's size is measured.
func (d *Directory) stateScale() int { return min(d.options.CheckpointBytes, d.knobs.largeStateBytes) }

// nextEncoding returns how the next checkpoint is encoded.
func (d *Directory) nextEncoding() stateEncoding {
	c := &d.changes
	isLarge := c.size.plain > d.stateScale()/largeStateDivisor
	e := stateEncoding{packed: isLarge || c.hasProducerAges && d.producerEntries > 0}
	if !isLarge || c.extensibleFiles < checkpointFiles || c.version != d.stateVersion() {
		return e
	}
	bytes, increments := d.journal.Extensible()
	e.increment = bytes-c.size.packed < c.size.packed/obsoleteStateDivisor &&
		increments*d.stateScale() <= refreshFactor*c.size.packed
	return e
}

// onCheckpoint records the outcome of a checkpoint. A failed one has consumed the record of what
// changed, so both files must then be rewritten.
func (c *changeTracker) onCheckpoint(version uint16, extensible bool) {
	if !extensible || version != c.version {
		c.extensibleFiles, c.version = 0, version
	}
	if extensible {
		c.extensibleFiles = min(c.extensibleFiles+1, checkpointFiles)
	}
}

// iterateChangedLogs is iterateLogs for the logs that are now listed as changed.
func (d *Directory) iterateChangedLogs(t *task.Task) *logIterator {
	slices.Sort(d.changes.logs)
	w := d.iterateLogs(t)
	w.only, w.isFiltered = slices.Clone(d.changes.logs), true
	return w
}

// forEachChangedLog is forEachLog for the logs that are listed as changed. They include all logs
// that are not settled.
func (d *Directory) forEachChangedLog(t *task.Task, visit func(l *Log)) {
	w := d.iterateChangedLogs(t)
	for l := w.next(); l != nil; l = w.next() {
		visit(l)
	}
}

// trimChangedLogs trims the tails after a checkpoint, and unlists the logs that need no more work.
func (d *Directory) trimChangedLogs(t *task.Task) {
	w := d.iterateChangedLogs(t)
	d.changes.logs = nil
	for l := w.next(); l != nil; l = w.next() {
		l.trimTail()
		awaitsRecycling := len(l.tail) > 0 && l.tail[0].end <= l.offsets.Anchor()
		if l.changes.listed = l.changes.staleFiles > 0 || awaitsRecycling; l.changes.listed {
			d.changes.logs = append(d.changes.logs, l.Number)
		}
	}
}

// fingerprint returns a checksum of the log's checkpointed fields, apart from its producers. It
// encodes them into the scratch buffer, and returns that for reuse.
func (en logEncoder) fingerprint(scratch []byte) (uint32, []byte) {
	p := en.encodeOffsets(scratch[:0], journal.Moment{})
	p = en.encodeSegments(en.encodeRanges(p), len(en.log.tailFromAnchor()))
	return record.Checksum(p), p
}

// audit checks that a log that is not marked as changed is as the last checkpoint has it.
func (ch *logChanges) audit(a *assert.Audit) {
	l := ch.log
	if ch.staleFiles == checkpointFiles {
		return
	}
	if !l.writeback.isSettled() || l.producers.ChangedSinceCheckpoint() {
		a.Failf("%s has unsynced batches or changed producers, but is not marked as changed", l.Name)
	}
	if l.directory.changes.extensibleFiles == 0 || l.directory.checkpointer.current != nil {
		return
	}
	if now, _ := l.encoder().fingerprint(nil); now != ch.fingerprint {
		a.Failf("%s differs from its checkpoint, but is not marked as changed", l.Name)
	}
}
