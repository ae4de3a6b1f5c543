package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
	"barnabas/core/mutant"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// Replayer receives the contents of an existing journal, in order, and rebuilds the state from
// them.
type Replayer interface {
	// State loads the state of the checkpoint that replay starts at. It is called first, and not at
	// all for a new journal.
	State(p []byte) error
	// Entry replays one entry. after is the moment just after the entry, so state captured at or
	// after that moment already includes it. payload is nil if the entry has none, and is valid
	// only during the call.
	Entry(e Entry, after Moment, at Location, payload []byte) error
	// CorruptEntry replays an append from a commit that was corrupted after it became durable. The
	// payload may hold anything. why is a message for the operator (rule J5).
	CorruptEntry(e Entry, after Moment, at Location, payload []byte, why string) error
	// Unsynced returns, in journal order, the batches at or after a location that are not durable
	// in a segment file. Relocated reports that one of them has been copied to a new location.
	Unsynced(from Location) []BatchRef
	Relocated(p BatchRef, at Location)
	// VerifyEnd checks the last commit against how far the journal has once reached. It is called
	// after the replay, and before the journal is changed.
	VerifyEnd(journalID [16]byte, sequence uint64) error
	// Salvage copies what is intact in the commits that recovery drops. A corrupt commit that nothing
	// declares durable looks like a torn write, so they may have been acknowledged (rule J3). It is
	// called after VerifyEnd, and before those commits are overwritten. The entries are in journal
	// order. Their payloads may hold anything, and j serves only reads.
	Salvage(t *task.Task, j *Journal, entries []DroppedEntry) error
	// Snapshot returns the current state, which is as of the given moment, and the oldest segment
	// that it refers to.
	Snapshot(now Moment, position Location) (state [][]byte, oldest uint32)
}

// Recovered describes what Open found.
type Recovered struct {
	Fresh    bool     // there was no journal
	Commits  uint64   // number of commits replayed
	Bytes    int64    // size of the commits replayed
	TornTail bool     // a torn write followed the last commit and was dropped
	Clean    bool     // the journal ends with a clean shutdown
	Fallback string   // if not empty, which checkpoint was invalid and which one recovery used instead
	Damaged  []string // the corrupt commits that had been durable, with their locations
}

// Open opens or creates the journal of a log directory and replays it, which may take long. It
// fails on an I/O error, on a journal of another directory or a newer version, and on a corrupt
// commit whose entries cannot be determined, which is never skipped silently (rule J5).
func Open(t *task.Task, e env.Env, o Options, directory [16]byte, redo Replayer) (*Journal, Recovered, error) {
	j, recovered, err := open(t, e, o, directory, redo)
	if o.IsExported && isDamage(err) {
		err = fmt.Errorf("%w. The last stop was clean, so the partition logs have all records: to start a single broker "+
			"from them, move all journal-* files out of the directory. If that start fails, move them back and run "+
			"barnabas rebuild-journal", err)
		err = damage.Mark(damage.ExportedJournal, err)
	}
	return j, recovered, err
}

func open(t *task.Task, e env.Env, o Options, directory [16]byte, redo Replayer) (*Journal, Recovered, error) {
	j := &Journal{
		env: e, options: o, arena: newArena(e.Disk, o.ArenaBytesMax),
		checkpointFiles: newCheckpointFiles(e, o.Dir), files: segmentFiles{first: 1},
	}
	j.syncer.thresholdBytes, j.eagerCommitBytes = e.Knobs.Of(simhook.KnobUnsyncedJournal), e.Knobs.Of(simhook.KnobEagerCommit)
	j.witness.onDue, j.files.onPrepare = j.writeWitness, j.runPrepareSegment
	j.files.spareAdded = task.NewSignal(j.env.Loop)
	j.id.directory = directory
	found, err := j.checkpointFiles.readCheckpoints(t)
	if err != nil {
		return nil, Recovered{}, err
	}
	if found.intact == 0 && o.Existing {
		return nil, Recovered{}, fmt.Errorf(
			"%s had a journal, but neither %s nor %s is present and intact: files were removed or corrupted. Nothing was changed; %w",
			o.Dir, checkpointName(0), checkpointName(1), damage.ErrRestore)
	}
	last := found.newest
	if found.intact > 0 {
		j.files.first = max(last.oldest, 1)
	}
	if err := j.openSegments(t, found.intact > 0, last.id); err != nil {
		return nil, Recovered{}, found.annotate(err)
	}
	if found.intact == 0 {
		err := j.createFresh(t, redo)
		return j, Recovered{Fresh: true}, err
	}
	if last.id.directory != directory {
		return nil, Recovered{}, errOtherDirectory
	}
	if found.fallbackMessage() != "" {
		e.Probe.Hit(simhook.ProbeCheckpointFallback)
	}
	if err := redo.State(last.joinedState()); err != nil {
		return nil, Recovered{}, err
	}
	j.id, j.format = last.id, last.format
	j.generation, j.sequence, j.sealed.hash, j.position = last.generation+1, last.sequence, last.hash, last.next
	c, err := j.replay(t, last, redo)
	c.result.Fallback = found.fallbackMessage()
	if err == nil {
		err = redo.VerifyEnd(j.id.journal, j.sequence)
	}
	if err == nil {
		err = c.salvage(t, redo)
	}
	if err == nil {
		err = j.resume(t, c, found, redo)
	}
	if err != nil {
		j.failure = err
		return nil, c.result, found.annotate(err)
	}
	return j, c.result, nil
}

// resume prepares the journal for appends after the recovered chain. It makes the recovered state
// durable before that state is exposed.
func (j *Journal) resume(t *task.Task, c *recovery, found loadedCheckpoints, redo Replayer) error {
	j.startup.resuming = true
	defer func() { j.startup.resuming = false }()
	if err := j.resyncNewestCheckpoint(t, found); err != nil {
		return err
	}
	if err := j.removeUnusedSegments(t); err != nil {
		return err
	}
	if !c.lastIntact || c.durable < j.sequence { // also if that is the checkpoint's own last commit
		j.startup.lastUnsynced = j.sequence
	}
	j.writtenEnd = j.position
	if len(c.unsynced) > 0 && !c.sawClosingCommit { // a closing commit is written only after everything else is durable
		knownDurable := c.unsynced[0].sequence - 1
		j.marks, j.startup.limitsDurable, j.startup.knownDurable = Marks{j.sequence, knownDurable}, true, knownDurable
		if err := j.rewriteUnsynced(t, c.unsynced[0].at, redo); err != nil {
			return err
		}
	}
	j.marks = Marks{j.sequence, j.sequence}
	return j.writeStartupCheckpoint(t, found, redo)
}

// resyncNewestCheckpoint makes the newer checkpoint durable by rewriting it in place. Recovery may
// have read it from the page cache. A power loss would then leave only the older one, so until this
// is done, that file must not be overwritten and its segments must not be recycled.
func (j *Journal) resyncNewestCheckpoint(t *task.Task, found loadedCheckpoints) error {
	if mutant.On(mutant.CheckpointInCache) {
		return nil
	}
	if found.intact < 2 {
		return nil
	}
	return j.checkpointFiles.writeOne(t, &found.newest, j.checkpointFiles.sumOf(t, &found.newest))
}

// writeStartupCheckpoint checkpoints the recovered state. If the disk is too full for that, it
// rewrites the previous checkpoint with the new generation, which always fits.
func (j *Journal) writeStartupCheckpoint(t *task.Task, found loadedCheckpoints, redo Replayer) error {
	last := found.newest
	if found.unreadable != "" { // a partial block write may need to read the block
		if _, err := j.remover().Remove(removal.UnusedJournal, j.options.Dir+"/"+found.unreadable).Wait(t); err != nil {
			return err
		}
	}
	// The rewritten commits may have gained a witness commit meanwhile (rule J4). The checkpoint
	// covers it, so it must be durable too.
	if err := j.flushAndWait(t); err != nil {
		return err
	}
	now := Moment{Sequence: j.sequence}
	if mutant.On(mutant.RecoveryNotIdempotent) {
		now.Sequence = last.sequence
	}
	state, oldest := redo.Snapshot(now, j.position)
	c := checkpoint{
		format: j.format, number: last.number + 1, id: j.id, generation: j.generation,
		durable:  j.checkpointDurable(j.sequence),
		sequence: j.sequence, hash: j.sealed.hash, next: j.position, oldest: min(oldest, j.position.Segment), state: state,
	}
	if mutant.On(mutant.RecoveryNotIdempotent) {
		c.sequence, c.hash, c.next, c.oldest = last.sequence, last.hash, last.next, min(c.oldest, last.next.Segment)
	}
	err := j.checkpointFiles.write(t, c)
	if errors.Is(err, env.ErrNoSpace) {
		c = last
		c.number, c.generation = last.number+1, j.generation
		if j.sequence > c.sequence {
			// The next replay passes through the recovered commits, which may be only in the page cache.
			if err := j.syncFrom(t, c.next); err != nil {
				return err
			}
			c.durable = j.sequence
		}
		err = j.checkpointFiles.write(t, c)
	}
	if err != nil {
		return err
	}
	if j.startup.limitsDurable && c.sequence >= j.startup.lastUnsynced {
		j.startup.limitsDurable = false
		if err := j.replaceOlderCheckpoint(t, &c); err != nil {
			return err
		}
	}
	c.state = nil
	j.lastCheckpoint = c
	j.recycle(min(c.oldest, max(last.oldest, 1)))
	j.replenish()
	return nil
}

// replaceOlderCheckpoint writes the startup checkpoint to the other file too, with the next number,
// because replay from that file would pass through unsynced commits (rule S15).
func (j *Journal) replaceOlderCheckpoint(t *task.Task, c *checkpoint) error {
	c.number++
	err := j.checkpointFiles.write(t, *c)
	if errors.Is(err, env.ErrNoSpace) && retryable(err) {
		c.number-- // the next checkpoint must not overwrite the only intact file
		return nil
	}
	return err
}

// checkpointDurable returns the sequence that a checkpoint covering the given sequence may declare
// durable. A recovered commit that is corrupt or not known to be durable may be missing at the next
// recovery.
func (j *Journal) checkpointDurable(sequence uint64) uint64 {
	if j.startup.lastUnsynced > 0 && sequence <= j.startup.lastUnsynced {
		return sequence - 1
	}
	return max(sequence, j.marks.Durable)
}

// IsBlank reports whether the given files, which must be all journal files in the directory, were
// left by an interrupted first start, so that nothing was ever appended. It fails on an I/O error
// or a newer format.
func IsBlank(t *task.Task, disk env.Disk, dir string, names []string) (bool, error) {
	files := newCheckpointFiles(env.Env{Disk: disk}, dir)
	found, err := files.readCheckpoints(t)
	if err != nil || found.newest.number > 0 || found.newest.sequence > 0 {
		return false, err
	}
	for _, name := range names {
		number, ok := segmentNumber(name)
		if !ok || number == spareNumber {
			continue
		}
		if number > 1 {
			return false, nil
		}
		p, err := readFirstCommit(t, disk, dir+"/"+name)
		if err != nil {
			return false, err
		}
		// After a power loss, unwritten parts of a file may hold anything, so check only whether a
		// commit starts here.
		if len(p) >= 4 && binary.BigEndian.Uint32(p) == commitMagic {
			return false, nil
		}
	}
	return true, nil
}

// DirectoryID returns the ID of the directory that the journal in dir belongs to, and reports whether
// an intact checkpoint has it.
func DirectoryID(t *task.Task, disk env.Disk, dir string) ([16]byte, bool) {
	files := newCheckpointFiles(env.Env{Disk: disk}, dir)
	found, err := files.readCheckpoints(t)
	return found.newest.id.directory, err == nil && found.intact > 0
}

// readFirstCommit reads the block of a segment's first commit.
func readFirstCommit(t *task.Task, disk env.Disk, path string) ([]byte, error) {
	file, err := disk.Open(path, env.OpenExisting).Wait(t)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	p := make([]byte, env.BlockBytes)
	n, err := file.ReadAt(p, segmentHeaderBytes).Wait(t)
	return p[:n], err
}

// createFresh creates the first segment and then the first checkpoint, which marks the journal as
// existing.
func (j *Journal) createFresh(t *task.Task, redo Replayer) error {
	if err := j.removeUnusedSegments(t); err != nil {
		return err
	}
	j.id.journal = j.env.Random.UUID(env.StreamJournalID)
	j.format, j.generation, j.position = formatBase, 1, Location{1, segmentHeaderBytes}
	s := &segment{number: 1, bytes: uint32(j.options.SegmentBytes)}
	if err := j.createSegment(t, s); err != nil {
		return err
	}
	j.files.segments, j.writtenEnd = []*segment{s}, j.position
	state, _ := redo.Snapshot(Moment{}, j.position)
	c := checkpoint{format: formatBase, number: 0, id: j.id, generation: 1, next: j.position, oldest: 1, state: state}
	if err := j.checkpointFiles.write(t, c); err != nil {
		return err
	}
	c.state = nil
	j.lastCheckpoint = c
	j.replenish()
	return nil
}

// openSegments opens the existing segments and checks their headers. Without a checkpoint, a
// segment can only be left from an interrupted first start. With a checkpoint, only the last
// segment may be unfinished, and those below the oldest in use are spares.
func (j *Journal) openSegments(t *task.Task, found bool, id identity) error {
	names, err := j.env.Disk.List(j.options.Dir).Wait(t)
	if err != nil {
		return err
	}
	for _, name := range names {
		number, ok := segmentNumber(name)
		if !ok {
			continue
		}
		file, err := j.env.Disk.Open(j.options.Dir+"/"+name, env.OpenExisting).Wait(t)
		if err != nil {
			return err
		}
		if number == spareNumber {
			file.Close() // the spare's creation may have stopped anywhere, so recreate it in the space it has
			continue
		}
		if number < j.files.first && found {
			if err := j.adoptSpare(t, file, number, names); err != nil {
				return err
			}
			continue
		}
		if err := j.openSegment(t, file, number, found, id); err != nil {
			return err
		}
	}
	if found && len(j.files.segments) == 0 {
		return fmt.Errorf("the journal has a checkpoint, but %s is missing: files were removed from the directory; %w",
			segmentName(j.files.first), damage.ErrRestore)
	}
	return nil
}

// adoptSpare keeps a segment file as a spare if it has the right size. A file whose header number
// differs from its name was being renumbered at a crash. If a file with the new name exists too,
// both names link to the same file, and the old name is removed.
func (j *Journal) adoptSpare(t *task.Task, file env.File, number uint32, names []string) error {
	size, err := file.Size().Wait(t)
	if err != nil {
		return err
	}
	head := j.env.Disk.Buffer(segmentHeaderBytes)
	defer j.env.Disk.FreeBuffer(head)
	clear(head)
	if _, err := file.ReadAt(head, 0).Wait(t); err != nil {
		return err
	}
	headerNumber := uint32(binary.BigEndian.Uint64(head[16:]))
	if size == int64(j.options.SegmentBytes) &&
		(headerNumber == number || !slices.Contains(names, segmentName(headerNumber))) {
		j.files.spares = append(j.files.spares, &segment{number, uint32(size), file, segmentPath(j.options.Dir, number)})
		return nil
	}
	file.Close()
	// the previous checkpoint may need it until the new one is durable
	j.files.unfinished = append(j.files.unfinished, segmentName(number))
	return nil
}

func (j *Journal) openSegment(t *task.Task, file env.File, number uint32, found bool, id identity) error {
	head := j.env.Disk.Buffer(segmentHeaderBytes)
	defer j.env.Disk.FreeBuffer(head)
	clear(head)
	if _, err := file.ReadAt(head, 0).Wait(t); err != nil {
		return err
	}
	fileID, bytes, intact, err := parseSegmentHeader(head, number)
	if err != nil {
		return err
	}
	if !intact || !found {
		return j.checkUnfinished(t, file, number, found)
	}
	if want := j.files.first + uint32(len(j.files.segments)); fileID != id || number != want {
		return fmt.Errorf("%s does not continue this journal: the directory's files were mixed up, or segment %d is missing; %w",
			segmentName(number), want, damage.ErrRestore)
	}
	// The header is written last when a segment is created, so the file once had its full size.
	if size, err := file.Size().Wait(t); err != nil || size < int64(bytes) {
		if err == nil {
			err = fmt.Errorf("%s has %d of %d bytes: it was truncated and commits were lost: %w",
				segmentName(number), size, bytes, damage.ErrRestore)
		}
		return err
	}
	j.files.segments = append(j.files.segments, &segment{number, bytes, file, segmentPath(j.options.Dir, number)})
	return nil
}

// checkUnfinished fails if a segment whose creation was interrupted nevertheless holds commits. If
// there is a checkpoint, those that a recycled file has from its earlier number are obsolete.
func (j *Journal) checkUnfinished(t *task.Task, file env.File, number uint32, hasCheckpoint bool) error {
	defer file.Close()
	p := j.env.Disk.Buffer(env.BlockBytes)
	defer j.env.Disk.FreeBuffer(p)
	clear(p)
	if _, err := file.ReadAt(p, segmentHeaderBytes).Wait(t); err != nil {
		return err
	}
	if h, _, ok := parseHeader(p, [16]byte(p[8:24])); ok && (!hasCheckpoint || h.at.Segment >= number) {
		return fmt.Errorf("%s holds commits, but its header or every checkpoint is corrupt: %w",
			segmentName(number), damage.ErrRestore)
	}
	j.files.unfinished = append(j.files.unfinished, segmentName(number))
	return nil
}

// Close waits until everything is durable and then writes a closing commit, which declares all
// earlier commits durable.
func (j *Journal) Close(t *task.Task) error {
	if j.commits.open != nil && j.failure == nil {
		j.seal()
		j.submit()
	}
	_, err := j.AwaitDurable(j.sequence).Wait(t)
	if err == nil {
		c := j.openFor(0, 0)
		c.header.flags |= flagClosing
		c.mustSync = true
		j.seal()
		j.submit()
		_, err = j.AwaitDurable(j.sequence).Wait(t)
	}
	j.closed = true
	for _, s := range j.files.segments {
		s.file.Close()
	}
	for _, s := range j.files.spares {
		s.file.Close()
	}
	j.files.spares = nil // a task that is still preparing a segment must not take one
	return err
}
