// Package offsets owns the offsets of a log, and their order:
//
//	log start ≤ local start ≤ end
//	durable end ≤ end
//	synced end ≤ file end ≤ end
//
// After Open, every transition asserts that order. Before it, recovery replays what the disk holds,
// which must not fail an assertion, so Open returns an error instead.
package offsets

import (
	"fmt"

	"barnabas/core/assert"
	"barnabas/core/record"
)

// Offsets are the offsets of one log. The zero value is an empty log that is not open.
type Offsets struct {
	logStart, localStart, end record.Offset
	durableStart, durableEnd  record.Offset
	fileEnd, syncedEnd        record.Offset
	highWatermark, anchor     record.Offset

	name *string // of the log, or nil before Open
}

// LogStart returns the log start offset.
func (o *Offsets) LogStart() record.Offset { return o.logStart }

// LocalStart returns the first offset that is not only in the object store.
func (o *Offsets) LocalStart() record.Offset { return o.localStart }

// End returns the log end offset.
func (o *Offsets) End() record.Offset { return o.end }

// DurableStart returns the log start offset that a crash would leave.
func (o *Offsets) DurableStart() record.Offset { return o.durableStart }

// DurableEnd returns the offset below which batches may be acknowledged (rule S1).
func (o *Offsets) DurableEnd() record.Offset { return o.durableEnd }

// FileEnd returns the offset below which the segment files hold every batch.
func (o *Offsets) FileEnd() record.Offset { return o.fileEnd }

// SyncedEnd returns the offset below which the segment files hold every batch durably.
func (o *Offsets) SyncedEnd() record.Offset { return o.syncedEnd }

// HighWatermark returns the offset below which no truncation is expected.
func (o *Offsets) HighWatermark() record.Offset { return o.highWatermark }

// Anchor returns the oldest offset to which the log can be truncated exactly. Every batch from it on
// is in the log's tail, so applying those batches to the producer state at the anchor yields the
// state at any later offset.
func (o *Offsets) Anchor() record.Offset { return o.anchor }

// Stored are the offsets that a checkpoint or Kafka's files give.
type Stored struct{ LogStart, LocalStart, End, SyncedEnd, HighWatermark, Anchor record.Offset }

// Load sets the offsets of a log that is not open yet.
func (o *Offsets) Load(s Stored) {
	assert.That(!o.isOpen(), "only recovery loads a log's offsets")
	*o = Offsets{
		logStart: s.LogStart, localStart: s.LocalStart, end: s.End, fileEnd: s.SyncedEnd, syncedEnd: s.SyncedEnd,
		highWatermark: s.HighWatermark, anchor: s.Anchor,
	}
}

// Open ends the recovery, which has made the whole log durable. It returns the error of Validate.
func (o *Offsets) Open(name *string) error {
	o.durableStart, o.durableEnd, o.name = o.logStart, o.end, name
	return o.Validate()
}

func (o *Offsets) isOpen() bool { return o.name != nil }

// Validate returns an error if the offsets of an open log are out of order.
func (o *Offsets) Validate() error {
	if o.logStart <= o.localStart && o.syncedEnd <= o.fileEnd && max(o.localStart, o.durableEnd, o.fileEnd) <= o.end {
		return nil
	}
	return fmt.Errorf("%s: offsets out of order: log start %d, local start %d, end %d, durable end %d, file end %d, synced end %d",
		*o.name, o.logStart, o.localStart, o.end, o.durableEnd, o.fileEnd, o.syncedEnd)
}

func (o *Offsets) assertOrder() {
	if !o.isOpen() {
		return
	}
	if err := o.Validate(); err != nil {
		assert.Failf("%v", err)
	}
}

// advance moves an offset forward.
func (o *Offsets) advance(offset *record.Offset, to record.Offset, text string) {
	if o.isOpen() {
		assert.AtLeast(to, *offset, *o.name, text)
	}
	*offset = to
	o.assertOrder()
}

// Append moves the end past a new batch.
func (o *Offsets) Append(end record.Offset) {
	o.advance(&o.end, end, "an append advances the log end offset")
}

// MarkWritten records that the files hold every batch below the offset.
func (o *Offsets) MarkWritten(end record.Offset) {
	o.advance(&o.fileEnd, end, "a write advances the file end")
}

// MarkSynced records that the files hold every batch below the offset durably.
func (o *Offsets) MarkSynced(end record.Offset) {
	o.advance(&o.syncedEnd, end, "a sync advances the synced end")
}

// Evict advances the local start offset.
func (o *Offsets) Evict(to record.Offset) {
	o.advance(&o.localStart, to, "an eviction advances the local start offset")
}

// AdvanceStart advances the log start offset, and the local start offset if that is lower.
func (o *Offsets) AdvanceStart(to record.Offset) {
	o.localStart = max(o.localStart, to)
	o.advance(&o.logStart, to, "a deletion advances the log start offset")
}

// MarkDurable records the offsets of a completed commit. It never lowers an offset.
func (o *Offsets) MarkDurable(start, end record.Offset) {
	o.durableStart, o.durableEnd = max(o.durableStart, start), max(o.durableEnd, end)
	o.assertOrder()
}

// AdvanceHighWatermark ignores an offset below the high watermark.
func (o *Offsets) AdvanceHighWatermark(to record.Offset) { o.highWatermark = max(o.highWatermark, to) }

// AdvanceAnchor ignores an offset below the anchor.
func (o *Offsets) AdvanceAnchor(to record.Offset) { o.anchor = max(o.anchor, to) }

// RestartFiles makes writeback continue at the offset, below which the files are durable.
func (o *Offsets) RestartFiles(at record.Offset) {
	o.fileEnd, o.syncedEnd = at, at
	o.assertOrder()
}

// Truncate ends the log at the offset.
func (o *Offsets) Truncate(end record.Offset) {
	if o.isOpen() {
		assert.AtMost(end, o.end, *o.name, "a truncation does not extend the log")
	}
	o.end, o.durableEnd, o.highWatermark = end, min(o.durableEnd, end), min(o.highWatermark, end)
	o.fileEnd, o.syncedEnd, o.anchor = min(o.fileEnd, end), min(o.syncedEnd, end), min(o.anchor, end)
	o.assertOrder()
}

// Reset empties the log at the offset.
func (o *Offsets) Reset(at record.Offset) {
	o.logStart, o.localStart, o.end, o.durableEnd = at, at, at, at
	o.fileEnd, o.syncedEnd, o.anchor = at, at, at
	o.durableStart, o.highWatermark = min(o.durableStart, at), min(o.highWatermark, at)
}

// AttachRemote gives a log that was just reset the remote records from logStart on, which are committed.
func (o *Offsets) AttachRemote(logStart, durableEnd record.Offset) {
	o.logStart, o.durableStart = logStart, min(o.durableStart, logStart)
	o.durableEnd, o.highWatermark = durableEnd, o.end
	o.assertOrder()
}
