package disk

import (
	"math"

	"golang.org/x/sys/unix"
)

// DescriptorsMax returns how many files and sockets this process may have open at once. That is the hard limit: Go's runtime
// raises the soft one to it when a process starts.
func DescriptorsMax() int {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return math.MaxInt32
	}
	return int(min(limit.Cur, math.MaxInt32))
}
