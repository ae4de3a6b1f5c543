// Package lastblock owns the partly filled block at the end of a log's segment files.
//
// Segment files are written in whole blocks, so each write starts with the block in which the
// previous one ended. A power loss can tear that block, including bytes that were acknowledged long
// ago. So a block that holds synced bytes is rewritten only if recovery could restore them from a
// durable checkpoint or journal entry (rule J10).
//
// A Block keeps a copy of those bytes, and two states. The first says whether recovery would have
// the copy:
//
//	           AwaitCheckpoint; TruncateSynced, if the copy is lost
//	restorable ───────────────────────────────────────────────► awaitingCheckpoint
//	  ▲    │                                                       ▲    │     │
//	  │    │ Release              Reclaim                          │    │     │
//	  │    └────────► unsaved ─────────────────────────────────────┘    │     │
//	  │                │   ▲                                            │     │
//	  │                │   └────────────────────────────────────────────┘     │
//	  │                │          BeginBlock, DropSynced, AllowRewrite        │
//	  └────────────────┴──────────────────────────────────────────────────────┘
//	                              MarkCheckpointed
//
// The second says whether the file has the bytes of the copy. The file is suspect after a crash or
// a read that differs, and trusted again once the block has been rewritten. Until then, readers get
// the block from the copy.
//
// The package does no I/O. A position is a byte position in a segment file.
package lastblock

import (
	"bytes"

	"barnabas/core/env"
)

// copyState says whether recovery could restore the synced bytes of the block.
type copyState uint8

const (
	// restorable: a checkpoint or the journal has the bytes, or there are none. Any write may start.
	restorable copyState = iota
	// unsaved: recovery would read the bytes from the file, and writeback is not about to rewrite
	// them: it has yet to load the block, or has continued in another one. Large appends wait.
	unsaved
	// awaitingCheckpoint: the next write would rewrite bytes that only the file has. All writes wait
	// until the block has been loaded and a checkpoint has stored it.
	awaitingCheckpoint
)

// fileState says what is known of the block in the file.
type fileState uint8

const (
	trusted fileState = iota // the file has the bytes of the copy, and may have padding after them
	trimmed                  // trusted, and without padding, so neither a seal nor an export touches the block
	suspect                  // a crash or corruption may have damaged the block
)

// Block is the last block of one log. The zero value is that of an empty log.
type Block struct {
	// Each copy has all bytes from the start of its block up to its end, or none if it is not loaded.
	// The two may share memory.
	written []byte // ends at the log's file end; the next write begins with it
	synced  []byte // ends at the log's synced end; checkpoints store it

	state copyState
	file  fileState

	// isReleased is set from the release of the copies until the block is next loaded. It outlasts
	// writes to other blocks, because a truncation can return to the released one.
	isReleased bool
	isShared   bool // a sync in progress refers to the memory of written
}

// Length returns the number of bytes in the partly filled block that ends at a position.
func Length(position uint32) int { return int(position % env.BlockBytes) }

// Written returns the copy that ends at the file end. It is valid until the next transition.
func (b *Block) Written() []byte { return b.written }

// Synced returns the copy that ends at the synced end. It is valid until the next transition, or
// for as long as the transitions are told that it is pinned.
func (b *Block) Synced() []byte { return b.synced }

// HasSynced reports whether the synced copy is complete, given the position of the synced end.
func (b *Block) HasSynced(position uint32) bool { return len(b.synced) == Length(position) }

// AwaitsCheckpoint reports whether the block must not be rewritten before a checkpoint has it.
func (b *Block) AwaitsCheckpoint() bool { return b.state == awaitingCheckpoint }

// AllowsLargeAppend reports whether a large append may rewrite the block.
func (b *Block) AllowsLargeAppend() bool { return b.state == restorable }

// IsSavedByCheckpoint reports whether a checkpoint that is encoded now makes the block restorable,
// given the position of the synced end.
func (b *Block) IsSavedByCheckpoint(position uint32) bool {
	return b.state == awaitingCheckpoint && b.synced != nil || b.state != restorable && b.HasSynced(position)
}

// IsSuspect reports whether the file may lack the bytes of the written copy.
func (b *Block) IsSuspect() bool { return b.file == suspect }

// IsReleased reports whether a block that is loaded from the file must be reclaimed.
func (b *Block) IsReleased() bool { return b.isReleased }

// MayRelease reports whether there is a copy that only a further append would need. Requires: the
// whole log is synced.
func (b *Block) MayRelease() bool { return len(b.synced) > 0 && b.file == trimmed }

// Restore takes p, from a checkpoint or an imported file, as both copies.
func (b *Block) Restore(p []byte) { b.written, b.synced = p, p }

// Rewind records that writeback restarts at the synced end.
func (b *Block) Rewind() { b.written = b.synced }

// Replay is Rewind for a journal entry that has advanced the synced end. isComplete tells whether
// the entry had an intact copy of the block.
func (b *Block) Replay(isComplete bool) {
	b.Rewind()
	b.awaitCheckpointIf(!isComplete)
}

// Open ends the recovery, given the position of the synced end. Recovery has written a checkpoint
// of the copy that it found. The previous process may have torn that block.
func (b *Block) Open(position uint32) {
	b.isReleased = !b.HasSynced(position)
	if b.state != awaitingCheckpoint {
		b.state = restorable
		if b.isReleased {
			b.state = unsaved
		}
	}
	b.file = trusted
	if len(b.synced) > 0 {
		b.file = suspect
	}
}

// Load takes a copy of p, which was read from the file, as the written copy. isPinned tells whether
// a checkpoint in progress may refer to the memory of earlier copies.
func (b *Block) Load(p []byte, isPinned bool) {
	isAliased := len(b.written) > 0 && len(b.synced) > 0 && &b.written[0] == &b.synced[0]
	if isPinned || isAliased || b.isShared {
		b.written, b.isShared = nil, false
	}
	b.written = append(b.written[:0], p...)
}

// MarkWritten records a write that has ended with the partial block p. That write has also replaced
// a suspect block. isPinned is as for Load.
func (b *Block) MarkWritten(p []byte, isPinned bool) {
	b.Load(p, isPinned)
	b.file = trusted
}

// MarkTrimmed records that the latest write has left the file at its exact size.
func (b *Block) MarkTrimmed() { b.file = trimmed }

// ForgetTrim records that the file may have padding again.
func (b *Block) ForgetTrim() {
	if b.file == trimmed {
		b.file = trusted
	}
}

// MarkSuspect records that the file may lack the bytes of the written copy.
func (b *Block) MarkSuspect() { b.file = suspect }

// MarkIntact ends a suspicion: the block was rewritten, has no bytes, or was left by a clean stop.
func (b *Block) MarkIntact() {
	if b.file == suspect {
		b.file = trusted
	}
}

// BeginBlock records that the next write starts at a block boundary, and so rewrites nothing.
func (b *Block) BeginBlock() {
	b.written = nil
	b.awaitCheckpointIf(false)
}

// AllowRewrite ends the wait for a checkpoint without one. Recovery calls it before it repeats
// writes of the previous process, which have put the block at the same risk already.
func (b *Block) AllowRewrite() { b.awaitCheckpointIf(false) }

// Share returns the written copy for a sync that begins now. Later writes leave it unchanged.
func (b *Block) Share() []byte {
	b.isShared = true
	return b.written
}

// MarkSynced records that the synced end has advanced to the end of the partial block p, which it
// retains. The state stays: the journal has the newly synced bytes until a checkpoint has p.
func (b *Block) MarkSynced(p []byte) { b.synced = p }

// AwaitCheckpoint makes writes wait, because the synced end has advanced into a block without a copy.
func (b *Block) AwaitCheckpoint() { b.state = awaitingCheckpoint }

// MarkCheckpointed records that a checkpoint is durable for which IsSavedByCheckpoint held. Requires:
// the log was not truncated or replaced since then.
func (b *Block) MarkCheckpointed() { b.state = restorable }

// TruncateWritten keeps the first n bytes of the written copy.
func (b *Block) TruncateWritten(n int) { b.written = prefix(b.written, n) }

// TruncateSynced keeps the first n bytes of the synced copy, for a truncation that moves the synced
// end back to a position. If that is in an earlier block, only the file has the block's bytes.
func (b *Block) TruncateSynced(n int, position uint32) {
	b.synced = prefix(b.synced, n)
	// A copy that was loaded after an earlier truncation may still await its checkpoint.
	b.awaitCheckpointIf(!b.HasSynced(position) || b.AwaitsCheckpoint() && n > 0)
}

// DropWritten records that the file with the written copy was deleted or replaced.
func (b *Block) DropWritten() { b.written = nil }

// DropSynced records that the file with the synced copy was deleted or replaced.
func (b *Block) DropSynced() {
	b.synced = nil
	b.awaitCheckpointIf(false)
}

// Patch applies a repair of the file to the copies. Each function changes its argument in place,
// and is nil if that copy belongs to another file.
func (b *Block) Patch(written, synced func(block []byte)) {
	b.written, b.synced = patched(b.written, written), patched(b.synced, synced)
}

// Release drops the copies of a block that is synced, and intact in a file without padding.
func (b *Block) Release() { *b = Block{state: unsaved, isReleased: true} }

// Reclaim makes writes wait for a checkpoint of a released block, which has been loaded again.
func (b *Block) Reclaim() { b.state, b.isReleased = awaitingCheckpoint, false }

// Reset records that the log is empty.
func (b *Block) Reset() { *b = Block{} }

// awaitCheckpointIf begins or ends the wait of writeback. Only a checkpoint ends that of large appends.
func (b *Block) awaitCheckpointIf(mustWait bool) {
	if mustWait {
		b.state = awaitingCheckpoint
	} else if b.state == awaitingCheckpoint {
		b.state = unsaved
	}
}

// prefix returns the first n bytes of p, without capacity to overwrite the rest.
func prefix(p []byte, n int) []byte {
	if n == 0 {
		return nil
	}
	return p[:n:n]
}

func patched(block []byte, patch func([]byte)) []byte {
	if patch != nil {
		block = bytes.Clone(block) // a checkpoint in progress may refer to it
		patch(block)
	}
	return block
}
