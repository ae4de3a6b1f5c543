package diskformat

import (
	"fmt"
	"hash/crc32"
)

// CheckpointHeaderBytes is the size of a checkpoint's header.
const CheckpointHeaderBytes = 108

// CheckpointName returns the name of checkpoint file 0 or 1.
func CheckpointName(which int) string { return fmt.Sprintf("journal-%d.checkpoint", which) }

// Checkpoint is a parsed checkpoint file.
type Checkpoint struct {
	Number          uint64
	JournalID       [16]byte
	Generation      uint64
	DurableSequence uint64 // the highest commit known to be durable at the time
	OldestSegment   uint32 // earlier journal segments may be reused
	// Replay continues after this commit, at the segment and position below.
	Sequence, Hash    uint64
	Segment, Position uint32
	State             []byte
}

// CheckpointSize returns the size of the checkpoint that begins with p, or 0 if p has no header.
func CheckpointSize(p []byte) int {
	if len(p) < CheckpointHeaderBytes || string(p[:8]) != "BARNJCHK" {
		return 0
	}
	return CheckpointHeaderBytes + int(be.Uint32(p[100:]))
}

// CheckpointNumber returns the number in a checkpoint's header.
func CheckpointNumber(header []byte) uint64 { return be.Uint64(header[16:]) }

// ParseCheckpoint parses a checkpoint file, and reports whether it is intact.
func ParseCheckpoint(p []byte) (Checkpoint, bool) {
	end := CheckpointSize(p)
	if end == 0 || end > len(p) || crc32.Update(checksum(p[:104]), castagnoli, p[CheckpointHeaderBytes:end]) != be.Uint32(p[104:]) {
		return Checkpoint{}, false
	}
	return Checkpoint{
		Number: CheckpointNumber(p), OldestSegment: be.Uint32(p[24:]), JournalID: [16]byte(p[28:44]), Generation: be.Uint64(p[60:]),
		DurableSequence: be.Uint64(p[68:]), Sequence: be.Uint64(p[76:]), Hash: be.Uint64(p[84:]),
		Segment: be.Uint32(p[92:]), Position: be.Uint32(p[96:]), State: p[CheckpointHeaderBytes:end],
	}, true
}
