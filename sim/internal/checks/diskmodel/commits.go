package diskmodel

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/simdisk"
)

// journalState is what the process has written to the journal.
type journalState struct {
	commits []*commit // those that the next checkpoint may not include, without a gap
	last    *commit   // the last one that was submitted
	first   uint64    // the sequence of the first one

	// All commits up to these are written, and durable.
	writtenSequence, durableSequence uint64
	written                          map[uint64]*writtenLog // by log number
	replacedAt                       map[string]uint64      // the commit that has replaced each file

	lastNonEmpty  uint64 // the last commit with entries
	syncsInFlight int
	syncedAt      task.Instant // when a sync last ended
	activeAt      task.Instant // when an operation last ended
	hasFailed     bool
	hasDurability bool // see checkDurabilityEntry
}

// commit is a commit of the process.
type commit struct {
	diskformat.CommitHeader
	entries             []entry
	write               uint64 // the number of its operation
	file                any    // see simdisk.Progress.File
	sync                uint64 // the number of the first sync of that file that began after the write, or 0
	isWritten, isSynced bool
	writtenAt           task.Instant
}

// entry is a journal entry with the parts of its body and payload that the models need.
type entry struct {
	diskformat.Entry
	batch       diskformat.BatchHeader // of an Append
	large       diskformat.LargeAppend
	replacement diskformat.Replacement
	block       []byte // of a Filed or Synced entry
}

// at returns a commit by its sequence, or nil.
func (j *journalState) at(sequence uint64) *commit {
	if len(j.commits) == 0 || sequence < j.commits[0].Sequence || sequence > j.last.Sequence {
		return nil
	}
	return j.commits[sequence-j.commits[0].Sequence]
}

// onJournalWrite checks a commit when it is submitted, because any part of it may be durable from then on.
func (m *Monitor) onJournalWrite(p *simdisk.Progress) {
	j := &m.journal
	h, isCommit := diskformat.ParseCommitHeader(p.Memory)
	if !isCommit {
		return
	}
	if retried := j.at(h.Sequence); retried != nil && retried.Hash == h.Hash {
		retried.write = p.Number
		return
	}
	c := &commit{CommitHeader: h, write: p.Number, file: p.File}
	if problem := c.parse(p, j.last); problem != "" {
		m.reportf(Inconsistent, "journal commit %d %s", h.Sequence, problem)
		j.commits, j.last, m.submitted, m.durable = nil, nil, nil, nil
		return
	}
	m.checkDurabilityEntry(c)
	if j.last == nil {
		j.first, j.writtenSequence, j.durableSequence = h.Sequence, h.Sequence-1, h.Sequence-1
		m.adoptIfCurrent()
	}
	j.commits, j.last = append(j.commits, c), c
	if !m.IsActive() {
		return
	}
	for i := range c.entries {
		j.lastNonEmpty = h.Sequence
		m.submit(&c.entries[i])
	}
}

// parse reads the entries of a commit, or returns how the commit breaks rule J2. previous may be nil.
func (c *commit) parse(p *simdisk.Progress, previous *commit) (problem string) {
	table, hasTable := c.Table(p.Memory)
	_, hasCopy := c.PreviousTable(p.Memory)
	switch {
	case int64(c.Position) != p.Offset || c.Size != len(p.Memory):
		return "is written at another position or with another size than it names"
	case !hasTable || !hasCopy:
		return "has a table with a wrong checksum"
	case previous == nil:
	case c.Sequence != previous.Sequence+1 || c.PreviousHash != previous.Hash:
		return "does not name the previous commit"
	case !c.follows(previous):
		return "does not begin where the previous commit ends"
	case c.PreviousTableBytes != previous.TableBytes || c.PreviousTableCRC != previous.TableCRC:
		return "lacks the copy of the previous commit's table"
	}
	entries, err := diskformat.ParseTable(bytes.Clone(table), c.Sequence)
	c.entries = make([]entry, len(entries))
	for i := 0; i < len(entries) && err == nil; i++ {
		e := &c.entries[i]
		switch e.Entry = entries[i]; e.Kind {
		case diskformat.Append:
			e.batch = diskformat.ParseBatchHeader(e.Payload(p.Memory))
		case diskformat.Filed, diskformat.Written:
			e.large, err = e.LargeAppend()
			e.block = bytes.Clone(e.Payload(p.Memory))
		case diskformat.Synced:
			e.block = bytes.Clone(e.Payload(p.Memory))
		case diskformat.Replaced:
			e.replacement, err = e.Replacement()
		}
	}
	if err != nil {
		return "is malformed: " + err.Error()
	}
	return ""
}

func (c *commit) follows(previous *commit) bool {
	return c.Segment == previous.Segment && c.Position == previous.Position+previous.Size ||
		c.Segment == previous.Segment+1 && c.Position == diskformat.BlockBytes
}

// submit checks an entry, and applies it to the model of the submitted commits.
func (m *Monitor) submit(e *entry) {
	if m.submitted.isIncluded(e) {
		return
	}
	l := m.submitted.logs[e.Log]
	if l != nil {
		m.OnEntry(l, &e.Entry)
		m.checkBefore(l, e)
	}
	if err := m.submitted.apply(e); err != nil {
		m.reportf(Inconsistent, "journal commit %d cannot be replayed: %v", e.Moment.LastCommit(), err)
	} else if l != nil {
		m.checkAfter(l, e)
	}
}

// checkBefore checks what must hold in the log that an entry is about to change.
func (m *Monitor) checkBefore(l *Log, e *entry) {
	m.checkOwnership()
	m.trackSyncRequirement(l, e)
	switch {
	case e.Kind == diskformat.CorruptRange:
		m.Exempt(l.Name)
	case !m.isIntact(l.Name):
	case e.Kind == diskformat.Truncate && !deletesUpTo(m.journal.last.entries, e.Log, l.End):
		m.checkSetAside(l, e.End)
	case e.Kind == diskformat.Replaced && e.replacement.Replaced > 0:
		m.checkCompaction(l, &e.replacement)
	case e.Kind == diskformat.Drop && e.Base == 1 && len(l.segments) > 0: // a stray keeps all its records (rule S26)
		last := &l.segments[len(l.segments)-1]
		l.trust(last, l.End, last.Size, nil)
		m.verify(l, "the entry that sets a log aside")
	}
}

// checkAfter checks what the log relies on once an entry has applied.
func (m *Monitor) checkAfter(l *Log, e *entry) {
	files := m.filesOf(l)
	switch e.Kind {
	case diskformat.Append:
		files.appended[e.Base] = e.batch
		m.trackBacklog(l, e)
	case diskformat.Filed, diskformat.Written:
		for _, row := range e.large.Rows {
			delete(files.appended, row.Base)
		}
		if e.Kind == diskformat.Filed {
			m.verify(l, "the entry of a large append")
		} else {
			m.verifyWritten(l, &e.large)
		}
	case diskformat.Synced:
		m.verify(l, "the entry of a sync")
	case diskformat.Replaced:
		for _, name := range l.replaced[len(l.replaced)-e.replacement.Replaced:] {
			m.journal.replacedAt[l.Name+"/"+name] = e.Moment.LastCommit()
		}
		m.verify(l, "the entry of a compaction")
	case diskformat.Truncate, diskformat.Reset, diskformat.Bootstrapped:
		clear(files.segments)
		delete(m.backlogs.oldest, l.Name)
		m.forgetReplaced(l)
	case diskformat.Drop:
		m.forgetReplaced(l)
		delete(m.files, l.Number)
	}
}

// forgetReplaced must be called when new segments may take the names of the log's replaced files.
func (m *Monitor) forgetReplaced(l *Log) {
	maps.DeleteFunc(m.journal.replacedAt, func(name string, _ uint64) bool { return strings.HasPrefix(name, l.Name+"/") })
}

// onJournalSync notes the commits that a sync covers.
func (j *journalState) onJournalSync(p *simdisk.Progress) {
	j.syncsInFlight++
	for c := j.at(j.durableSequence + 1); c != nil; c = j.at(c.Sequence + 1) {
		if c.isWritten && c.sync == 0 && c.file == p.File {
			c.sync = p.Number
		}
	}
}

// onJournalDone advances the written and the durable commits after a successful operation.
func (m *Monitor) onJournalDone(p *simdisk.Progress) {
	j := &m.journal
	j.activeAt = m.Now()
	if p.Kind == simdisk.OpSync {
		j.syncsInFlight, j.syncedAt = j.syncsInFlight-1, m.Now()
		for c := j.at(j.durableSequence + 1); c != nil; c = j.at(c.Sequence + 1) {
			c.isSynced = c.isSynced || c.sync == p.Number
		}
	}
	for c := j.at(j.writtenSequence + 1); c != nil; c = j.at(c.Sequence + 1) {
		if c.write == p.Number {
			c.isWritten, c.writtenAt, c.isSynced = true, m.Now(), p.Kind == simdisk.OpWriteSync
		}
		if c.isWritten && c.Sequence == j.writtenSequence+1 {
			j.writtenSequence++
			j.trackWritten(c)
		}
	}
	for c := j.at(j.durableSequence + 1); c != nil && c.isSynced; c = j.at(c.Sequence + 1) {
		j.durableSequence++
		for i := 0; i < len(c.entries) && m.IsActive(); i++ {
			_ = m.durable.apply(&c.entries[i]) // submit has reported any error
		}
	}
}

// forgetThrough drops the commits up to the sequence, which are durable and in a checkpoint.
func (j *journalState) forgetThrough(sequence uint64) {
	j.commits = slices.DeleteFunc(j.commits, func(c *commit) bool { return c.Sequence <= min(sequence, j.durableSequence) })
}

// The rules allow 10 ms for a witness and a second for a sync. These add the slack of a slow process.
const (
	maxWitnessDelay = 500 * time.Millisecond
	maxSyncDelay    = 2 * time.Second
)

// CheckDeadlines checks that a written commit is synced (rule J6), and that the last commit with
// entries gets a successor that declares it durable (rule J4). The process has run without a pause
// since the given time. A slow disk needs no excuse, because no deadline runs during its operations.
func (m *Monitor) CheckDeadlines(since task.Instant) {
	j, now := &m.journal, m.Now()
	if !m.IsActive() || j.hasFailed || j.syncsInFlight > 0 || j.last == nil {
		return
	}
	m.checkBacklogs(since)
	if j.durableSequence < j.writtenSequence {
		if c := j.at(j.durableSequence + 1); now.Sub(max(since, c.writtenAt, j.syncedAt)) > maxSyncDelay {
			m.reportf(Overdue, "no sync of journal commit %d has begun within %v", c.Sequence, maxSyncDelay)
		}
		return
	}
	if j.last.DurableSequence < j.lastNonEmpty && len(m.inFlight) == 0 && now.Sub(max(since, j.activeAt)) > maxWitnessDelay {
		m.reportf(Overdue, "no commit has declared journal commit %d durable within %v", j.lastNonEmpty, maxWitnessDelay)
	}
}
