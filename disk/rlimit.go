package disk

import (
	"math"

	"golang.org/x/sys/unix"
)

// DescriptorsMax returns the process's limit on open files and sockets. That is the hard limit,
// because the Go runtime raises the soft limit to it at startup.
func DescriptorsMax() int {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return math.MaxInt32
	}
	return int(min(limit.Cur, math.MaxInt32))
}
