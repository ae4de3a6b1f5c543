//go:build !linux

package disk

import "errors"

// Only Linux uses direct I/O, huge pages and queries of the page cache.

func supportsDirectIO(string) bool { return false }

func honorsSyncFlag(string) bool { return false }

func deviceOf(string) (uint64, bool) { return 0, false }

func reopen(int, ioMode) (int, error) { return noDescriptor, errors.ErrUnsupported }

func writeDirectly(int, [][]byte, int64, bool) (int, error) { return 0, errors.ErrUnsupported }

func preferHugePages([]byte) {}

func isCached(int, int64, int) bool { return false }

func disableReadAhead(int) {}

func hasIOAccounting() bool { return false }

func measureDeviceReads(size int, read func()) int64 {
	read()
	return int64(size)
}
