package precondition

import (
	"encoding/binary"
	"slices"
	"strings"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/simdisk"
)

// The parts of the journal's format that these checks read. See the documentation of package journal.
const (
	commitMagic       = 0x4a434d54
	commitHeaderBytes = 128
	entryHeaderBytes  = 12
	entryFixedBytes   = 28
	entryDrop         = 7
	entryCorruptRange = 8
	entryVote         = 9
	entryProgress     = 19
)

// journalState follows the commits that a process writes.
type journalState struct {
	sequence    uint64 // of the newest commit
	writtenVote vote   // the newest one
	vote        vote   // the newest one that is synced
	unsynced    []unsyncedVote
}

// unsyncedVote is a commit with a vote that a power loss could still drop.
type unsyncedVote struct {
	vote
	sequence uint64
	path     string
	write    uint64   // the operation in flight, or 0 once it is complete
	syncs    []uint64 // the operations that began after that
}

// OnDiskProgress must be called for each stage of the process's disk operations.
func (p *Process) OnDiskProgress(op simdisk.Progress) {
	j := &p.journal
	isWrite := op.Kind == simdisk.OpWriteAt || op.Kind == simdisk.OpWriteSync
	if p.isOpen && isWrite && op.Stage == simdisk.Submitted {
		p.readCommit(op)
	}
	hasSucceeded := op.Stage == simdisk.Done && op.Err == nil
	for i := len(j.unsynced) - 1; i >= 0; i-- {
		u := &j.unsynced[i]
		if hasSucceeded && (op.Kind == simdisk.OpWriteSync && op.Number == u.write || slices.Contains(u.syncs, op.Number)) {
			j.vote, j.unsynced = u.vote, j.unsynced[i+1:]
			return
		}
		if hasSucceeded && op.Number == u.write {
			u.write = 0
		}
		if op.Kind == simdisk.OpSync && op.Stage == simdisk.Submitted && op.Path == u.path && u.write == 0 {
			u.syncs = append(u.syncs, op.Number)
		}
	}
}

// readCommit checks the entries of a write, if it is a journal commit.
func (p *Process) readCommit(op simdisk.Progress) {
	j, be, commit := &p.journal, binary.BigEndian, op.Memory
	if len(commit) < commitHeaderBytes || be.Uint32(commit) != commitMagic || !strings.HasSuffix(op.Path, ".segment") {
		return
	}
	sequence := be.Uint64(commit[32:])
	if sequence <= j.sequence { // a failed write is retried
		for i := range j.unsynced {
			if u := &j.unsynced[i]; u.sequence == sequence && u.write != 0 {
				u.write = op.Number
			}
		}
		return
	}
	j.sequence = sequence
	table := commit[commitHeaderBytes+be.Uint32(commit[60:]):][:be.Uint32(commit[64:])]
	for len(table) > 0 {
		entry := table[:entryHeaderBytes+int(be.Uint16(table[2:]))]
		table = table[len(entry):]
		switch isStray := be.Uint64(entry[entryHeaderBytes:]) == 1; {
		case entry[0] == entryVote:
			next := parseVote(entry[entryHeaderBytes+entryFixedBytes:])
			p.checkVoteChange(j.writtenVote, next)
			j.writtenVote = next
			j.unsynced = append(j.unsynced, unsyncedVote{vote: next, sequence: sequence, path: op.Path, write: op.Number})
		case entry[0] == entryCorruptRange:
			p.beginCorruption(p.broker.Process.Directory().Logs().At(storage.LogNumber(be.Uint64(entry[4:]))))
		case entry[0] == entryProgress:
			floor, epoch := record.Offset(be.Uint64(entry[20:])), record.LeaderEpoch(be.Uint32(entry[28:]))
			p.checkProgressEntry(storage.LogNumber(be.Uint64(entry[4:])), floor, epoch)
		case entry[0] == entryDrop && !isStray:
			p.checkRemoval(storage.LogNumber(be.Uint64(entry[4:])))
		}
	}
}
