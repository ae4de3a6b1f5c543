package journal

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
)

// ErrFull is returned when the journal accepts no data until disk space is freed (rule J14).
var ErrFull = errors.New("the journal is full")

// ErrBusy is returned when the journal accepts no data until writeback catches up. OnCapacity
// signals when to retry.
var ErrBusy = errors.New("the journal is full until writeback catches up")

// ErrOffline is returned after the journal has failed. Its directory is offline until a restart
// (rules S5, S14).
var ErrOffline = errors.New("the log directory is offline")

// ErrSync marks a failed sync. It is never retried, whatever the cause, because a second sync would
// succeed without making the data durable.
var ErrSync = errors.New("a sync failed")

// RestoreAdvice tells an operator what to do with a directory that cannot be opened because of corrupt
// or missing files.
const RestoreAdvice = damage.RestoreAdvice

var errOtherDirectory = damage.Mark(damage.Identity, fmt.Errorf(
	"the journal belongs to another log directory (directory.id differs): "+
		"the directory's files were mixed up, or meta.properties is wrong. If the file is corrupt, move it aside, "+
		"and the next start explains how to rebuild it; or %w", damage.ErrRestore))

// isDamage reports whether Open has failed because the journal's own files are corrupt or missing.
func isDamage(err error) bool {
	isDamaged := errors.Is(err, env.ErrIO) || errors.Is(err, damage.ErrRestore)
	return isDamaged && damage.KindOf(err) == damage.Unspecified
}

// retryable reports whether the error is a temporary resource shortage. The operation then had no
// effect and may be retried (rule S5).
func retryable(err error) bool {
	return !errors.Is(err, ErrSync) && (errors.Is(err, env.ErrNoSpace) || errors.Is(err, env.ErrTooManyFiles))
}

// isNoSpace reports whether the error is a retryable lack of disk space.
func isNoSpace(err error) bool { return retryable(err) && errors.Is(err, env.ErrNoSpace) }

// Advice names the resource that a shortage error is about, and what the operator can do.
func Advice(want error) string {
	if errors.Is(want, env.ErrTooManyFiles) {
		return "too many open files: raise the process's limit (ulimit -n)"
	}
	return "the disk is full: free some space, or let retention delete old records"
}
