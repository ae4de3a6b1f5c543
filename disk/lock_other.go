//go:build unix && !linux

package disk

// ownerIsDead returns false: without io_uring, a lock is released as soon as its process exits.
func ownerIsDead(int) bool { return false }
