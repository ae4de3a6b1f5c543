//go:build darwin || freebsd

package disk

import "golang.org/x/sys/unix"

// blockUnit returns the bytes of the blocks that statfs counts.
func blockUnit(status *unix.Statfs_t) int64 { return int64(status.Bsize) }
