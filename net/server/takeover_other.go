//go:build !unix

package server

// hasRecordLock returns false: without POSIX record locks, Kafka's lock conflicts with this broker's.
func hasRecordLock(string) bool { return false }
