package nemesis

import (
	"bytes"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// fileTarget is the place that a FileDamage hits.
type fileTarget struct {
	broker        *machine.Broker
	how           string
	dir, file     string // the name of the directory, and the path of the file
	content       []byte
	position, end int    // the bytes that are hit, unless the file is removed
	foreign       []byte // the block of another log that a misdirected write leaves there, or nil
}

// chooseTarget chooses a directory, a file and a position. ok is false if the file has nothing to damage.
func chooseTarget(b *machine.Broker, how string, byDir map[string][]string, choose func(int, uint64) int) (t *fileTarget, ok bool) {
	dir := slices.Sorted(maps.Keys(byDir))[choose(len(byDir), 0)]
	t = &fileTarget{broker: b, how: how, dir: dir, file: byDir[dir][choose(len(byDir[dir]), 1)]}
	t.content, _ = b.Disk.Bytes(t.file)
	used := len(bytes.TrimRight(t.content, "\x00")) // the journal is preallocated
	if used == 0 {
		return t, t.isRemoved()
	}
	t.position = choose(used, 2)
	if view.KindOfFile(t.file) == "journal" { // most of a small commit's block is padding
		t.position = skipPadding(t.content, t.position, choose)
	}
	switch how {
	case plan.FlipBit:
		t.end = t.position + 1
	case plan.Unreadable:
		return t, t.extendToBlocks(1, used)
	case plan.MisdirectedWrite:
		if !t.extendToBlocks(2, used) {
			return t, false
		}
		t.chooseForeignBlock(choose)
	default:
		t.end = math.MaxInt
	}
	return t, true
}

// extendToBlocks makes the target whole blocks, and reports whether the file has that many. A later
// append to the last block of a segment would extend the damage, so that block is spared.
func (t *fileTarget) extendToBlocks(count, used int) bool {
	blocks := (used + env.BlockBytes - 1) / env.BlockBytes
	if view.KindOfFile(t.file) == "segment" {
		blocks = used / env.BlockBytes
	}
	t.position = min(t.position/env.BlockBytes, blocks-count) * env.BlockBytes
	t.end = min(t.position+count*env.BlockBytes, len(t.content))
	return t.position >= 0
}

// chooseForeignBlock makes half of the misdirected writes to a segment come from the same position
// of another log's segment, where the offsets are most likely to fit.
func (t *fileTarget) chooseForeignBlock(choose func(n int, which uint64) int) {
	if view.KindOfFile(t.file) != "segment" || choose(2, 4) == 0 {
		return
	}
	var blocks [][]byte
	end := t.position + env.BlockBytes
	for _, file := range t.broker.Disk.Files() {
		if view.KindOfFile(file) != "segment" || path.Dir(file) == path.Dir(t.file) {
			continue
		}
		if other, _ := t.broker.Disk.Bytes(file); len(other) >= end && !bytes.Equal(other[t.position:end], t.content[t.position:end]) {
			blocks = append(blocks, other[t.position:end])
		}
	}
	if len(blocks) > 0 {
		t.foreign, t.end = blocks[choose(len(blocks), 5)], end
	}
}

func (t *fileTarget) isRemoved() bool {
	return t.how == plan.RemoveFile || t.how == plan.RemoveDirectory
}

// skipPadding returns the position of a random byte that is not zero, in the block of the position
// or the first later one that has any.
func skipPadding(content []byte, position int, choose func(n int, which uint64) int) int {
	var candidates []int
	for at := position / env.BlockBytes * env.BlockBytes; at < len(content) && (len(candidates) == 0 || at%env.BlockBytes > 0); at++ {
		if content[at] != 0 {
			candidates = append(candidates, at)
		}
	}
	if len(candidates) == 0 {
		return position
	}
	return candidates[choose(len(candidates), 3)]
}

// destroys returns the batches and the snapshot that the damage would destroy, or nil if the node needs
// none of them. ok is false for a target that is spared.
func (t *fileTarget) destroys(n *Nemesis) (d *budget.Damage, ok bool) {
	b := t.broker
	from, to, hasBatches := t.affectedOffsets()
	hitsSnapshot := t.dir == view.MetadataLogName && (t.how == plan.RemoveDirectory || view.IsCheckpoint(t.file))
	if !hasBatches && !hitsSnapshot || strings.HasSuffix(t.dir, "-stray") || strings.HasSuffix(t.dir, "-delete") {
		return nil, true
	}
	held := n.checks.Recovery.ReadDisk(b.Broker, false)
	for number, log := range held.Logs { // at most one matches
		key := view.LogKey{Topic: log.Topic, Partition: log.Partition}
		d = &budget.Damage{
			Broker: b.Broker, Key: key, Log: number, Name: t.dir,
			From: max(from, record.Offset(log.LocalStart)), To: min(to, record.Offset(log.End)),
		}
		if t.foreign != nil {
			d.Foreign = &budget.ForeignBlock{File: t.file, Position: t.position, Bytes: t.foreign}
		}
		if b.Alive() && to == math.MaxInt64 && t.isRemoved() {
			d.GrowsInStart = b.Starts
		}
		if key == view.MetadataKey && t.dir == view.MetadataLogName {
			d.CommittedTo = d.To // the budget spares the others
			if hitsSnapshot {
				d.Snapshot = b.NewestSnapshot()
			}
			return d, d.From < d.To || d.Snapshot != nil
		}
		// An administrator's model depends on its own reassignments, so they cannot be vetoed.
		if p := n.Partition(key); log.Name == t.dir && p != nil && !client.IsAdministered(p.Topic) {
			_, isPlain := n.checks.Ledger.PartitionOf(p.Topic, p.TopicID, p.ID)
			d.MayBeCompacted, d.CommittedTo = !isPlain, t.committedEnd(n.obligations, d)
			// Recovery takes a damaged large append that is not declared synced for torn (rule J13).
			return d, d.From < d.To && int64(d.To) <= held.SyncedEnd(number, held)
		}
	}
	return nil, false
}

// committedEnd returns the offset in the damaged range from which the replica's batches are not
// committed. A divergent batch has the offsets of committed records, but another leader epoch.
func (t *fileTarget) committedEnd(m *budget.Obligations, d *budget.Damage) record.Offset {
	end, image := min(d.To, m.Committed(d.Key)), t.broker.PeekDisk()
	for _, name := range t.broker.Disk.Names(path.Dir(t.file)) {
		if base, ok := view.SegmentBase(name); !ok || base >= end {
			continue
		}
		content, _ := image.Read(path.Join(t.dir, name))
		for batch := range ledger.IntactBatches(content) {
			if last := record.Offset(batch.End - 1); last >= d.From && !m.IsCommitted(d.Key, last, record.LeaderEpoch(batch.Epoch)) {
				end = min(end, record.Offset(batch.Base))
			}
		}
	}
	return max(end, d.From)
}

// affectedOffsets returns a range that includes every batch that the damage would destroy.
func (t *fileTarget) affectedOffsets() (from, to record.Offset, hasBatches bool) {
	to = math.MaxInt64
	if t.how == plan.RemoveDirectory {
		return 0, to, true
	}
	from, hasBatches = view.SegmentBase(t.file)
	if !hasBatches {
		return 0, 0, false
	}
	for _, other := range t.broker.Disk.Names(path.Dir(t.file)) {
		if base, ok := view.SegmentBase(other); ok && base > from {
			to = min(to, base)
		}
	}
	next := from // the offset after the batches so far, which must have no gap
	for batch := range ledger.IntactBatches(t.content) {
		if t.how == plan.RemoveFile || record.Offset(batch.Base) != next {
			break
		}
		next = record.Offset(batch.End)
		if batchEnd := batch.Position + batch.Size; batchEnd <= t.position {
			from = next
		} else if batchEnd >= t.end {
			return from, next, true
		}
	}
	return from, to, true
}

// apply does the damage, and reports whether it could. Only synced bits flip.
func (t *fileTarget) apply(n *Nemesis) bool {
	b, file := t.broker, t.file
	switch t.how {
	case plan.FlipBit:
		return b.Disk.Flip(file, int64(t.position))
	case plan.Unreadable: // the block is also zeroed, so that no checker takes it for a copy
		block := simdisk.Target{Path: file, Block: t.position / env.BlockBytes}
		return b.Disk.Flip(file, int64(t.position)) && b.Disk.Rot(block, simdisk.ZeroBlock) && b.Disk.Unreadable(block)
	case plan.MisdirectedWrite:
		return b.Disk.Rewrite(file, func(p []byte) []byte {
			if t.foreign != nil {
				copy(p[t.position:], t.foreign)
				return p
			}
			// The write of the second block has gone to the first.
			copy(p[t.position:], p[t.position+env.BlockBytes:t.end])
			clear(p[t.position+env.BlockBytes : t.end])
			return p
		})
	case plan.TruncateFile:
		return b.Disk.Rewrite(file, func(p []byte) []byte { return p[:t.position] })
	case plan.RemoveDirectory:
		file = path.Dir(file)
		for _, name := range b.Disk.Names(file) {
			b.RemoveFile(path.Join(file, name))
		}
	}
	n.CountFault("FileRemoved")
	return b.RemoveFile(file)
}

// record records damage that was applied.
func (t *fileTarget) record(n *Nemesis) {
	b := t.broker
	if path.Base(t.file) == "partition.metadata" {
		b.DamagedTopicIDs = append(b.DamagedTopicIDs, t.dir)
	}
	n.obligations.ReleaseSetAside(b.Broker)
	n.Probe("replica-damage-" + t.how)
	n.Probe("damaged-" + view.KindOfFile(t.file))
	if b.Up {
		n.Probe("running-damage-" + t.how)
	}
	n.Tracef("broker %d: damage (%s) to %s at position %d of %d", b.ID, t.how, t.file, t.position, len(t.content))
}
