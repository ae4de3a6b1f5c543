package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// The operations that lose records work on a copy of the disk, so the run continues with an exact model.
// A log may lose only the offsets that it reports, and only because of damage. The other records keep
// the outcomes of their transactions, unless a rebuild reports that it has aborted them.

// diskCopy is a stopped copy of the fuzzer's machine, with the models of its topics' logs.
type diskCopy struct {
	*harness
	fuzzer *fuzzer
	logs   []*fuzzedLog // each embeds the original Log

	checkpointedEnds []record.Offset // by partition
	intact           []intactBatch   // those that no compaction or deletion may remove
}

// intactBatch is a batch whose CRC is still valid after the damage.
type intactBatch struct {
	log    string
	offset record.Offset // the real one
	crc    uint32
}

// cloneMachine returns a copy of the machine, without faults and compaction.
func (f *fuzzer) cloneMachine() *harness {
	disk := f.machine.Clone()
	disk.OnCrash, disk.Intercept, disk.OnProgress = nil, nil, nil
	disk.ProcessDied()
	r := newModelHarnessOn(disk, f.seed, f.options).harness
	disk.EndFaults()
	r.options.Compaction.Enabled = false
	return r
}

// withDamagedCopy calls check with a copy in which some synced batches are damaged. Only its journal
// may have the last batches of the given log.
func (f *fuzzer) withDamagedCopy(t *task.Task, appended *fuzzedLog, check func(*diskCopy)) {
	topics := f.logs[:len(f.logs)-1]
	for _, l := range topics {
		f.repair(t, l)
		defer l.PauseCompaction()()
	}
	c := &diskCopy{fuzzer: f}
	for _, l := range topics {
		f.commit(t, l)
		f.flush(t, l)
		c.checkpointedEnds = append(c.checkpointedEnds, l.End())
	}
	if f.random.IntN(2) == 0 {
		f.append(t, appended)
	}
	if !f.waitUntil(t, "a durable log", func() bool { return appended.DurableEnd() == appended.End() }) {
		return
	}
	c.harness = f.cloneMachine()
	defer c.kernel.End()
	syncs := newSyncChecker()
	c.limits, c.machine.OnProgress = f.limits, syncs.observe
	for _, l := range topics {
		c.logs = append(c.logs, &fuzzedLog{Log: l.Log, model: l.model, damaged: c.damageBatches(l.Log)})
	}
	check(c)
}

// leaderEpochAt is the position of the leader epoch in a batch, which damageBatches leaves intact. No
// checksum covers it, and a rebuild cannot tell a corrupt epoch from one that began in a lost commit.
const leaderEpochAt = 12

// restoreLastBlock undoes earlier damage to a log's last block if a wrong batch there has a valid CRC,
// as after a misdirected write or a flip in a leader epoch. No repair has found it, because readers take
// that block from memory. With a damaged journal it would be the stated limit unchecked-place.
func (c *diskCopy) restoreLastBlock(l *Log) {
	s, end := l.positionOf(l.offsets.SyncedEnd())
	if s == nil {
		return
	}
	path, block := l.dir.segmentPath(s), l.lastBlock.Synced()
	content, _ := c.machine.Bytes(path)
	start := int(end) - len(block)
	for at := 0; at < int(end); {
		h, err := record.Check(content[at:])
		if err != nil {
			return
		}
		from, to := max(at, start), min(at+h.Length, int(end))
		if from < to && !bytes.Equal(content[from:to], block[from-start:to-start]) {
			c.machine.Rewrite(path, func(p []byte) []byte {
				return slices.Concat(p[:start], block, p[min(int(end), len(p)):])
			})
			return
		}
		at += h.Length
	}
}

// damageBatches damages some synced batches, and markers more often. It returns the offsets from the
// first damaged batch of each segment to the segment's end.
func (c *diskCopy) damageBatches(l *Log) (damaged corrupt.Ranges) {
	r := c.fuzzer.random
	oneIn := oneOf(r, 6, 12, 40)
	c.restoreLastBlock(l)
	for _, s := range l.segments {
		path := l.dir.segmentPath(s)
		content, _ := c.machine.Bytes(path)
		content, hasShift := slices.Clone(content), false
		for at, next := 0, s.base; next < s.end && s.end <= l.offsets.SyncedEnd(); {
			h, err := record.Check(content[at:])
			if err != nil { // a torn last block, which the journal has
				break
			}
			if n := r.IntN(oneIn); n == 0 || n < 4 && h.Attributes.IsControl() {
				kind, position := 1+r.IntN(8), at+r.IntN(h.Length)
				// No CRC covers a base offset. Two that change alike beside further damage are a stated limit.
				if !hasShift && r.IntN(3) == 0 {
					kind, position, hasShift = 2, at+7, true
				}
				if position-at >= leaderEpochAt && position-at < leaderEpochAt+4 {
					position += 4
				}
				c.fuzzer.logf("copy: damage of kind %d in %s, at byte %d of offset %d", kind, path, position-at, next)
				c.damageFile(path, kind, position)
				damaged = damaged.Union(corrupt.Ranges{{Base: next, End: s.end}})
			}
			at, next = at+h.Length, h.EndOffset()
		}
		c.noteIntact(l, path, content)
	}
	return damaged
}

// noteIntact records the batches of a file's original content whose CRCs the damage has left valid.
func (c *diskCopy) noteIntact(l *Log, path string, original []byte) {
	damaged, _ := c.machine.Bytes(path)
	for at := 0; !l.config.Compact && at < len(damaged); {
		h, err := record.Check(original[at:])
		if err != nil {
			return
		}
		if _, err := record.Check(damaged[at:]); err == nil && h.EndOffset() > l.LocalStart() && h.EndOffset() <= l.offsets.SyncedEnd() {
			c.intact = append(c.intact, intactBatch{l.Name, h.BaseOffset, h.CRC})
		}
		at += h.Length
	}
}

// checkIntactKept checks that each intact batch is still in a segment, or was set aside (rule J43).
func (c *diskCopy) checkIntactKept(l *Log) {
	kept := map[uint32]bool{}
	paths := slices.DeleteFunc(c.machine.Files(), func(path string) bool { return !strings.HasPrefix(path, "data/quarantine-") })
	for _, s := range l.segments {
		paths = append(paths, l.dir.segmentPath(s))
	}
	for _, path := range paths {
		p, _ := c.machine.Bytes(path)
		for at := range p {
			if len(p)-at >= record.HeaderBytes && p[at+16] == 2 {
				if h, err := record.Check(p[at:]); err == nil {
					kept[h.CRC] = true
				}
			}
		}
	}
	for _, b := range c.intact {
		mustHold(b.log != l.Name || kept[b.crc], "%s: the intact batch of offset %d is in no file", b.log, b.offset)
	}
}

// eachLog calls visit in a task of the copy's process, with the copy of each log that has records.
func (c *diskCopy) eachLog(visit func(t *task.Task, l *Log, want *fuzzedLog)) {
	c.runTask(func(t *task.Task) {
		for _, want := range c.logs {
			if want.LocalStart() < c.checkpointedEnds[want.Partition] {
				l := c.directory.Find(want.TopicID, want.Partition)
				mustHold(l != nil, "%s is missing from the copy", want.Name)
				visit(t, l, want)
			}
		}
	})
}

// verify compares the logs with their models, sometimes after a power loss.
func (c *diskCopy) verify() {
	if c.fuzzer.random.IntN(4) == 0 {
		c.fuzzer.logf("copy: power loss")
		c.eachLog(func(t *task.Task, l *Log, _ *fuzzedLog) {
			err := (&repair{guard: l.guard()}).checkpoint(t)
			mustHold(err == nil, "checkpoint: %v", err)
		})
		c.crash(simdisk.PowerLoss)
		c.mustOpen()
	}
	syncs := newSyncChecker()
	c.eachLog(func(t *task.Task, l *Log, want *fuzzedLog) {
		syncs.checkSegments(c.machine, l, nil)
		c.checkIntactKept(l)
		err := want.model.checkContents(t, l)
		mustHold(err == nil && len(l.corrupt) == 0, "%s: got %v and the corrupt ranges %v", l.Name, err, l.corrupt)
	})
	var a assert.Audit
	c.directory.Audit(&a)
	mustHold(len(a.Found) == 0, "audit of the copy: %v", a.Found)
}

// acceptLoss repairs the logs, alone or from a replica that may lag, and accepts the losses (rule S32).
func (f *fuzzer) acceptLoss(t *task.Task, l *fuzzedLog) {
	f.withDamagedCopy(t, l, func(c *diskCopy) {
		c.logs = slices.DeleteFunc(c.logs, func(l *fuzzedLog) bool { return len(l.damaged) == 0 })
		if len(c.logs) > 0 {
			c.mustOpen()
			c.eachLog(c.repair)
			c.verify()
		}
	})
}

func (c *diskCopy) repair(t *task.Task, l *Log, want *fuzzedLog) {
	f, m := c.fuzzer, &want.model
	(&fuzzedLog{Log: l, model: *m}).configure()
	l.AdvanceHighWatermark(m.end) // a rewrite waits for it
	donor, donors := *m, []Donor(nil)
	donor.truncate(oneOf(f.random, m.localStart, m.localStart, offsetBetween(f.random, m.localStart, m.end), m.end))
	if donor.end > m.localStart {
		donors = append(donors, donor.donate)
	}
	scrubLog(t, l)
	// A donor's records may need tombstones that it lacks, and that this log has purged. Their offsets are
	// reported too, but no intact record there may disappear.
	reportable, stableEnd := want.damaged, donor.lastStableOffset(donor.end)
	if purgedEnd := l.compaction.purgedEnd(); want.damaged.Overlaps(m.localStart, donor.end) && stableEnd < purgedEnd {
		m.purged = corrupt.Ranges{{Base: stableEnd, End: purgedEnd}}
		reportable = reportable.Union(m.purged)
	}
	for attempt := 0; len(l.corrupt) > 0; attempt++ {
		f.logf("copy: repair of %v of %s from a replica that ends at %d", l.CorruptRanges(), l.Name, donor.end)
		err := l.Repair(t, donors, nil)
		mustHold(attempt < 5, "%s: the repair does not end: %v", l.Name, err)
		for _, loss := range c.directory.PendingLosses(l) {
			f.logf("copy: loss of %+v", loss)
			// A compacted log does not take the batches of a transaction whose outcome the donor lacks.
			hasCopy := loss.Base < donor.end && (!m.config.Compact || loss.Base < stableEnd)
			mustHold(reportable.Covers(loss.Base, loss.End) && (donors == nil || !hasCopy), "%s: needless loss %+v", l.Name, loss)
			c.directory.AcceptLoss(l, loss)
			m.hasAcceptedLoss = true
			for _, damaged := range want.damaged {
				if base, end := max(loss.Base, damaged.Base), min(loss.End, damaged.End); base < end {
					m.lost = m.lost.Union(corrupt.Ranges{{Base: base, End: end}})
				}
			}
			f.reached["accepted loss"]++
		}
		scrubLog(t, l)
	}
	m.checkState(l, m.end)
}

// rebuild also damages the journal, and rebuilds it (rule J40).
func (f *fuzzer) rebuild(t *task.Task, l *fuzzedLog) {
	for _, l := range f.logs { // a single broker leads all logs, so a new epoch follows each truncation
		f.elect(t, l)
		f.recordState()
	}
	f.withDamagedCopy(t, l, func(c *diskCopy) {
		c.logs = slices.DeleteFunc(c.logs, (*fuzzedLog).HasRemote) // a broker rejects their rebuild
		var losses []string
		c.options.RebuildMetadata = func(*task.Task, env.Env, *Directory) error { return nil }
		c.options.ValidateImport = func(_ *task.Task, d *Directory) error {
			losses = d.RebuildLosses()
			f.logf("copy: rebuild with the losses %q", losses)
			return nil
		}
		hasAllCommits := !c.damageJournal()
		err := c.machine.Create("data/"+rebuildFile, nil)
		mustHold(err == nil && c.mustOpen().IsRebuilt, "the journal was not rebuilt: %v", err)
		c.eachLog(func(_ *task.Task, l *Log, want *fuzzedLog) {
			m, safeEnd := &want.model, c.checkpointedEnds[l.Partition]
			if hasAllCommits {
				safeEnd = m.end
			}
			mustHold(l.Start() == m.start && l.End() >= safeEnd, "%s: rebuilt offsets: got [%d, %d), want [%d, %d)",
				l.Name, l.Start(), l.End(), m.start, safeEnd)
			m.truncate(l.End())
			m.applyRebuildLosses(l.Name, losses)
			for _, hole := range m.lost { // new markers may extend a hole beyond the damage
				mustHold(hole.Base >= safeEnd || want.damaged.Overlaps(hole.Base-3, hole.End), "%s: needless loss %+v", l.Name, hole)
				f.reached["rebuilt hole"]++
			}
		})
		c.verify()
	})
}

// damageJournal removes or corrupts some segments of the journal, and reports whether it did.
func (c *diskCopy) damageJournal() (isDamaged bool) {
	r := c.fuzzer.random
	kind := oneOf(r, -1, 0, 0, 1, 2)
	for _, path := range c.machine.Files() {
		if kind >= 0 && strings.HasSuffix(path, ".segment") {
			position := r.IntN(c.options.Journal.SegmentBytes)
			c.fuzzer.logf("copy: damage of kind %d in %s at position %d", kind, path, position)
			c.damageFile(path, kind, position)
		}
	}
	return kind >= 0
}

// applyRebuildLosses applies what a rebuild has told the operator about the named log.
func (m *logModel) applyRebuildLosses(name string, lines []string) {
	const aborted = "aborted, because its marker may be lost: the transaction of producer %d from offset %d of "
	for _, line := range lines {
		var producer int64
		var first, last record.Offset
		if _, err := fmt.Sscanf(line, "lost: offsets %d to %d of "+name, &first, &last); err == nil {
			m.lost = m.lost.Union(corrupt.Ranges{{Base: first, End: last + 1}})
		}
		if _, err := fmt.Sscanf(line, aborted+name, &producer, &first); err == nil {
			m.forcedAborts = append(m.forcedAborts, first)
		}
	}
}

// checkFiller checks a batch that replaces lost offsets. It is empty, or a marker, which
// checkTransactions checks.
func (m *logModel) checkFiller(l *Log, at record.Offset, h record.Header, p []byte) *appendedBatch {
	mustHold(h.Count == 0 || h.Attributes.IsMarker(), "%s: offset %d is reported as lost, but has records", l.Name, at)
	for ; at < h.EndOffset(); at++ {
		mustHold(m.lost.At(at) != nil || m.mayBeCompacted(at), "%s: offset %d is lost without a report", l.Name, at)
	}
	return &appendedBatch{Header: h, isAbort: isAbortMarker(&h, p)}
}
