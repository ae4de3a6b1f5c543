package archive

import (
	"os"

	"golang.org/x/sys/unix"
)

// dropFromPageCache releases the pages of a synced file, which would otherwise displace those of a
// broker on the same machine. It is only advice, so errors are ignored.
func dropFromPageCache(name string) {
	if f, err := os.Open(name); err == nil {
		_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
		_ = f.Close()
	}
}
