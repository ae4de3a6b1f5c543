package journal

import (
	"errors"

	"barnabas/core/env"
)

// ErrFull is returned when data may not enter the journal until somebody makes room on the disk (rule J14).
var ErrFull = errors.New("the journal is full")

// ErrBusy is returned when data may not enter the journal yet: partition logs have to catch up, and OnCapacity tells when.
var ErrBusy = errors.New("the journal is full until partition logs have caught up")

// ErrOffline is returned when the journal failed: its directory is offline until a restart (rules S5, S14).
var ErrOffline = errors.New("the log directory is offline")

// ErrSync is a failed sync: whatever else it says, it is never tried again. Another one would succeed and prove nothing.
var ErrSync = errors.New("a sync failed")

// retryable says whether an error tells of a want that may go away: nothing happened then, and the same may be tried again
// (rule S5).
func retryable(err error) bool {
	return !errors.Is(err, ErrSync) && (errors.Is(err, env.ErrNoSpace) || errors.Is(err, env.ErrTooManyFiles))
}

// Advice says what is wanted where an error tells of a want, and what to do.
func Advice(want error) string {
	if errors.Is(want, env.ErrTooManyFiles) {
		return "the process may open no more files: raise its limit (ulimit -n)"
	}
	return "the disk is full: free some space, or let retention"
}
