package disk

import (
	"cmp"

	"golang.org/x/sys/unix"
)

// blockUnit returns the bytes of the blocks that statfs counts. Bsize is only the preferred size of a
// transfer, which is 256 times as large on virtiofs.
func blockUnit(status *unix.Statfs_t) int64 { return int64(cmp.Or(status.Frsize, status.Bsize)) }
