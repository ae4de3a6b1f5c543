package disk

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// The kernel's read-ahead would bypass the broker's I/O scheduler, and the ranges that it has read
// would pass for cache hits (rule A12). It starts in two ways, and neither is allowed to happen:
//
//   - At a missing page. Descriptors and mappings are advised that access is random.
//   - At a cached page that an earlier read-ahead has marked, whatever the advice. The kernel marks
//     each huge page that it reads for a mapping. So sendfile is used only if nothing is left to read
//     after the range; see isCachedAhead.

// assumedReadAheadBytes stands for the read-ahead of a device that sysfs does not show.
const assumedReadAheadBytes = 8 << 20

// readAheadOf returns the read_ahead_kb of a block device or a partition, in bytes.
func readAheadOf(device uint64) int64 {
	dir := fmt.Sprintf("/sys/dev/block/%d:%d/", unix.Major(device), unix.Minor(device))
	for _, name := range []string{"bdi/read_ahead_kb", "../bdi/read_ahead_kb"} {
		text, _ := os.ReadFile(dir + name) // a missing file fails to parse
		if kib, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 32); err == nil {
			return kib << 10
		}
	}
	return assumedReadAheadBytes
}

// disableReadAhead makes reads through the descriptor fetch only the requested pages.
func disableReadAhead(descriptor int) { _ = unix.Fadvise(descriptor, 0, 0, unix.FADV_RANDOM) }

// isCachedAhead reports whether a read of the range cannot start a read-ahead, because the page cache
// has all that one would fetch. That starts after a marked huge page, and is no smaller than it. The
// file's last block is exempt, since direct writes keep evicting it.
func isCachedAhead(descriptor int, r fileRange, readAheadBytes int64) bool {
	hugePagesEnd := (r.offset + int64(r.size) + hugePageBytes - 1) &^ (hugePageBytes - 1)
	end := min(hugePagesEnd+max(readAheadBytes, hugePageBytes), blockStart(r.fileSize-1))
	return end > r.offset && isCached(descriptor, r.offset, int(end-r.offset))
}

// requestPages starts to read the missing pages of a range. A mapping without read-ahead would
// otherwise wait for each page in turn.
func requestPages(descriptor int, offset int64, size int) {
	const step = 128 << 10 // the kernel ignores the rest of a request above the device's limit
	for at := 0; at < size; at += step {
		_ = unix.Fadvise(descriptor, offset+int64(at), int64(min(step, size-at)), unix.FADV_WILLNEED)
	}
}

// hasIOAccounting reports whether the kernel counts the reads of each thread.
var hasIOAccounting = sync.OnceValue(func() bool {
	_, err := os.Stat("/proc/self/io")
	return err == nil
})

// measureDeviceReads calls a function that reads size bytes through the page cache, and returns the
// bytes that it has requested from the device.
func measureDeviceReads(size int, read func()) int64 {
	if !hasIOAccounting() {
		read()
		return int64(size)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	const sectorBytes = 512
	var before, after unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_THREAD, &before) // it fails only for invalid arguments
	read()
	_ = unix.Getrusage(unix.RUSAGE_THREAD, &after)
	return int64(after.Inblock-before.Inblock) * sectorBytes
}
