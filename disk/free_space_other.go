//go:build unix && !linux && !darwin && !freebsd

package disk

// freeBytes returns -1: free space is unknown on this platform.
func freeBytes(string) int64 { return -1 }
