package ledger

import (
	"bytes"
	"fmt"

	"barnabas/sim/internal/checks/diskformat"
)

// partialBlock is the journal's copy of the partial last block of a segment file. The broker
// rewrites that block with the next append. After a power loss during the rewrite, the bytes may
// exist only in the journal.
type partialBlock struct {
	segmentBase int64
	position    int // byte position of the block in the file
	bytes       []byte
}

// addPartialBlock records the block in which a segment file's first size bytes end.
func (l *Log) addPartialBlock(segmentBase, size int64, block []byte) {
	if len(block) > 0 {
		l.partialBlocks = append(l.partialBlocks, partialBlock{segmentBase, int(size) - len(block), block})
	}
}

// addPartialBlockFromState records the partial block of a checkpoint state, which ends at the
// synced end.
func (l *Log) addPartialBlockFromState(state *diskformat.LogState) {
	for _, s := range state.Segments {
		if s.Base < state.SyncedEnd && state.SyncedEnd <= s.End {
			l.addPartialBlock(s.Base, state.SyncedSize(&s), state.LastBlock)
		}
	}
}

// appendPartialBlockRuns appends the records of batches that are valid only once the journal's
// partial blocks are restored.
func (l *Log) appendPartialBlockRuns(runs []Run, image Image, name string) []Run {
	var p []byte // the file, read at most once
	for _, u := range l.partialBlocks {
		if name != fmt.Sprintf("%s/%020d.log", l.Name, u.segmentBase) {
			continue
		}
		if p == nil {
			p, _ = image.Read(name)
		}
		if p == nil || u.position < 0 || u.position > len(p) || bytes.HasPrefix(p[u.position:], u.bytes) {
			continue
		}
		whole := append(bytes.Clone(p[:u.position]), u.bytes...)
		runs = scanAfterGap(runs, whole, 0)
	}
	return runs
}

// filesWithPartialBlocks returns, by base offset, the segment files of which the journal has a
// partial block, with those blocks restored.
func (l *Log) filesWithPartialBlocks(image Image) map[int64][]byte {
	files := make(map[int64][]byte)
	for _, u := range l.partialBlocks {
		p, ok := files[u.segmentBase]
		if !ok {
			p, _ = image.Read(fmt.Sprintf("%s/%020d.log", l.Name, u.segmentBase))
			p = bytes.Clone(p)
		}
		if u.position >= 0 && u.position <= len(p) {
			n := copy(p[u.position:], u.bytes)
			p = append(p, u.bytes[n:]...)
		}
		files[u.segmentBase] = p
	}
	return files
}
