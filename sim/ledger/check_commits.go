package ledger

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// Commits follows the commits that one process writes to its journal, until they are synced. Operations of the disk are known by their numbers.
type Commits struct {
	unsynced []unsynced
	newest   uint64 // the greatest sequence so far
}

// unsynced is a commit that a power loss may still take.
type unsynced struct {
	sequence uint64
	path     string
	write    uint64   // that is on its way; 0: it is done
	syncs    []uint64 // that began after the write was done
}

// BeginWrite is told of a write to any file. It says what is wrong if that is a commit which calls an unsynced one durable.
func (c *Commits) BeginWrite(number uint64, path string, p []byte) (early string) {
	be := binary.BigEndian
	if len(p) < commitHeader || be.Uint32(p) != commitMagic || !strings.HasSuffix(path, ".segment") {
		return ""
	}
	sequence, durable := be.Uint64(p[32:]), be.Uint64(p[80:])
	if sequence <= c.newest { // an old commit is written anew
		return ""
	}
	if len(c.unsynced) > 0 && c.unsynced[0].sequence <= durable {
		early = fmt.Sprintf("commit %d of the journal says that all up to %d are durable, and commit %d is not synced", sequence, durable, c.unsynced[0].sequence)
	}
	c.newest, c.unsynced = sequence, append(c.unsynced, unsynced{sequence: sequence, path: path, write: number})
	return early
}

// EndWrite is told that a write is done, and whether it went to the device.
func (c *Commits) EndWrite(number uint64, synced bool) {
	switch at := slices.IndexFunc(c.unsynced, func(u unsynced) bool { return u.write == number }); {
	case at < 0:
	case synced:
		c.unsynced = slices.Delete(c.unsynced, at, at+1)
	default:
		c.unsynced[at].write = 0
	}
}

// BeginSync is told of a sync. It covers the writes to its file that are done by now.
func (c *Commits) BeginSync(number uint64, path string) {
	for i := range c.unsynced {
		if u := &c.unsynced[i]; u.write == 0 && u.path == path {
			u.syncs = append(u.syncs, number)
		}
	}
}

// EndSync is told that a sync has succeeded.
func (c *Commits) EndSync(number uint64) {
	c.unsynced = slices.DeleteFunc(c.unsynced, func(u unsynced) bool { return slices.Contains(u.syncs, number) })
}
