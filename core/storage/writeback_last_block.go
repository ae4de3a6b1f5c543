package storage

import (
	"sort"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Files are written in whole blocks, so a write begins with the block in which the one before it ended. If the power goes meanwhile, that
// block may be lost, with bytes that were promised long ago. So nothing rewrites it unless a redo would know what it held: from the state
// of a checkpoint, or from an entry of the kind Filed. After a crash it is written anew before the log's files are extended or closed, and
// until then readers get it from memory (scanner.overlay).

// lastBlock holds copies of the partly filled block at the end of a log's segment file.
//
// Invariant: a block that holds synced bytes is rewritten only if recovery could restore them from a
// durable checkpoint or journal entry.
type lastBlock struct {
	written []byte // as of fileEnd; the next write begins with it
	synced  []byte // as of syncedEnd; checkpoints store it

	blocksWriteback    bool // no durable checkpoint has the block yet, so it must not be rewritten
	blocksLargeAppends bool // likewise for a block that recovery would read from the file
	maybeTorn          bool // the last crash may have torn the block, see repairTornBlock
}

// setWritten makes a copy of p the block that the next write begins with. What it was is written over, unless the checkpoint
// knows the same memory.
func (b *lastBlock) setWritten(p []byte) {
	if len(b.written) > 0 && len(b.synced) > 0 && &b.written[0] == &b.synced[0] {
		b.written = nil
	}
	b.written = append(b.written[:0], p...)
}

// positionOf returns where the batches below an offset end: in which segment, and where in its file. The segment is nil when there are none.
func (l *Log) positionOf(end record.Offset) (*logSegment, uint32) {
	n := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].base >= end })
	if n == 0 {
		return nil, 0
	}
	s := l.segments[n-1]
	if i := l.tail.search(end); s.end > end && i < len(l.tail) {
		return s, l.tail[i].position
	}
	return s, s.size
}

// hasSyncedBlock says whether the state has what the file holds of the block in which the saved end lies.
func (l *Log) hasSyncedBlock() bool {
	_, at := l.positionOf(l.writeback.syncedEnd)
	return int(at%env.BlockBytes) == len(l.lastBlock.synced)
}

// truncatedBlock returns what a cut leaves of the unfinished block behind an offset: nothing, unless the border falls into it.
func (l *Log) truncatedBlock(block []byte, end, cutoff record.Offset, position uint32) []byte {
	if mutant.On(mutant.BlockForgottenAtCut) {
		return nil
	}
	s, at := l.positionOf(end)
	if s == nil || s.base >= cutoff || cutoff > end || position > at {
		return nil
	}
	if left := int(position) - int(at) + len(block); left > 0 {
		return block[:left:left]
	}
	return nil
}

// repairTornBlock writes the block anew that a crash may have torn. Requires: the caller has claimed the log. Errors: the disk's.
func (l *Log) repairTornBlock(t *task.Task) error {
	if mutant.On(mutant.TornBlockLeft) {
		return nil
	}
	if !l.lastBlock.maybeTorn {
		return nil
	}
	s, at := l.positionOf(l.writeback.fileEnd)
	if s == nil || s.sealed || len(l.lastBlock.written) == 0 { // who closed it has seen to that
		l.lastBlock.maybeTorn = false
		return nil
	}
	d, version := l.directory, l.version
	p := d.env.Disk.Buffer(env.BlockBytes)
	defer d.env.Disk.FreeBuffer(p)
	clear(p[copy(p, l.lastBlock.written):])
	file, err := d.files.acquire(t, l.path(s), env.OpenExisting)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	if _, err := file.WriteSync(p, int64(at)-int64(len(l.lastBlock.written))).Take(t); err != nil {
		return err
	}
	if l.version != version {
		return errStale
	}
	l.lastBlock.maybeTorn = false
	d.env.Probe.Sometimes(env.ProbeBlockRepaired)
	return nil
}
