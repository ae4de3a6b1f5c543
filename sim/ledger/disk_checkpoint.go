package ledger

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
)

// checkpointHeaderBytes is the size of a checkpoint's header.
const checkpointHeaderBytes = 108

// checkpoint is a parsed checkpoint file.
type checkpoint struct {
	number          uint64
	journalID       [16]byte
	generation      uint64
	durableSequence uint64 // the highest commit known to be durable at the time
	// Replay continues after this commit, at the segment and position below.
	sequence, hash    uint64
	segment, position uint32
	state             []byte
}

// newestCheckpoint returns the newer of the valid checkpoints.
func newestCheckpoint(image Image) (newest checkpoint, found bool) {
	for which := range 2 {
		p, ok := image.Read(fmt.Sprintf("journal-%d.checkpoint", which))
		if !ok {
			continue
		}
		if c, ok := parseCheckpoint(p); ok && (!found || c.number > newest.number) {
			newest, found = c, true
		}
	}
	return newest, found
}

// IntactCheckpoints returns copies of the checkpoint files that are valid.
func IntactCheckpoints(image Image) (whole [][]byte) {
	for which := range 2 {
		if p, ok := image.Read(fmt.Sprintf("journal-%d.checkpoint", which)); ok {
			if _, ok := parseCheckpoint(p); ok {
				whole = append(whole, slices.Clone(p))
			}
		}
	}
	return whole
}

func parseCheckpoint(p []byte) (c checkpoint, ok bool) {
	be := binary.BigEndian
	if len(p) < checkpointHeaderBytes || string(p[:8]) != "BARNJCHK" {
		return c, false
	}
	end := checkpointHeaderBytes + int(be.Uint32(p[100:]))
	if end > len(p) || crc32.Update(checksum(p[:104]), castagnoli, p[checkpointHeaderBytes:end]) != be.Uint32(p[104:]) {
		return c, false
	}
	return checkpoint{
		number: be.Uint64(p[16:]), journalID: [16]byte(p[28:44]), generation: be.Uint64(p[60:]), durableSequence: be.Uint64(p[68:]),
		sequence: be.Uint64(p[76:]), hash: be.Uint64(p[84:]), segment: be.Uint32(p[92:]), position: be.Uint32(p[96:]),
		state: p[checkpointHeaderBytes:end],
	}, true
}
