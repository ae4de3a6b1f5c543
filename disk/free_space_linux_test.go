package disk

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestSpaceIsCountedInFragments(t *testing.T) {
	for _, status := range []unix.Statfs_t{
		{Bsize: 1 << 20, Frsize: 4096, Blocks: 10, Bavail: 3},
		{Bsize: 4096, Blocks: 10, Bavail: 3},
	} {
		if total, usable := spaceOf(&status); total != 10*4096 || usable != 3*4096 {
			t.Errorf("%+v: got %d and %d bytes, want 10 and 3 blocks of 4 KiB", status, total, usable)
		}
	}
}
