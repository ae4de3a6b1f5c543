package storage

import (
	"bytes"
	"maps"
	"path"
	"strings"

	"barnabas/core/env"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/sim/simdisk"
)

// A power loss reveals a missing sync only if it comes before the next sync. These checks need none.

// syncChecker follows the writes and syncs of one process.
type syncChecker struct {
	lastSubmitted uint64              // the number of the latest disk operation
	unsynced      map[string]uint64   // by path: lastSubmitted when the file's last write completed
	checkedBytes  map[*logSegment]int // the prefix that checkSegments has last compared
}

func newSyncChecker() syncChecker {
	return syncChecker{unsynced: map[string]uint64{}, checkedBytes: map[*logSegment]int{}}
}

// observe checks that a file is synced before it is renamed into place.
func (c *syncChecker) observe(p simdisk.Progress) {
	c.lastSubmitted = max(c.lastSubmitted, p.Number)
	if p.Stage != simdisk.Done || p.Err != nil {
		return
	}
	switch p.Kind {
	case simdisk.OpWriteAt:
		c.unsynced[p.Path] = c.lastSubmitted
	case simdisk.OpSync, simdisk.OpSyncAll:
		maps.DeleteFunc(c.unsynced, func(file string, writtenAt uint64) bool {
			return writtenAt < p.Number && (file == p.Path || p.Kind == simdisk.OpSyncAll)
		})
	case simdisk.OpRemove:
		delete(c.unsynced, p.Path)
	case simdisk.OpRename:
		_, isUnsynced := c.unsynced[p.Path]
		mustHold(!isUnsynced || isInPlace(path.Base(p.Path)), "%s is renamed into place with unsynced writes", p.Path)
		delete(c.unsynced, p.Path)
	}
}

// isInPlace reports whether a file has its final name, so that a rename deletes or recycles it.
func isInPlace(name string) bool {
	switch path.Ext(name) {
	case ".log", ".index", ".timeindex", ".segment":
		return !strings.HasPrefix(name, QuarantinePartialPrefix)
	}
	return false
}

// checkSegments checks that the names and bytes below the log's synced end are durable. It omits the
// files that may be damaged, which recovery recreates or extends without a sync.
func (c *syncChecker) checkSegments(disk *simdisk.Machine, l *Log, damaged corrupt.Ranges) {
	last, position := l.positionOf(l.offsets.SyncedEnd())
	for _, s := range l.segments {
		size := int(s.size)
		if s == last {
			size = int(position) &^ (env.BlockBytes - 1) // the journal has a copy of the partial block
		}
		if s.base >= l.offsets.SyncedEnd() || size == c.checkedBytes[s] || damaged.Overlaps(s.base, s.end) {
			continue
		}
		c.checkedBytes[s] = size
		file := l.dir.segmentPath(s)
		live, _ := disk.Bytes(file)
		durable, _ := disk.DurableBytes(file)
		mustHold(bytes.HasPrefix(durable, live[:min(size, len(live))]),
			"%s: the first %d bytes count as synced, but are not durable", file, size)
	}
}
