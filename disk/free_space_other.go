//go:build unix && !linux && !darwin && !freebsd

package disk

// Space returns -1 for the size and the usable space, which are unknown on this system.
func Space(string) (total, usable int64) { return -1, -1 }
