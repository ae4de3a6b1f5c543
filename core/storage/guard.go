package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// guard detects that a log has changed while a task waited. An operation takes one before its first
// wait, and checks it before it uses anything that it read earlier. An operation that changes the
// log itself then takes a new one.
//
// Only this file uses a log's version, as the architecture test checks.
type guard struct {
	log     *Log
	version uint64
}

// guard returns a guard for the log's current state.
func (l *Log) guard() guard { return guard{l, l.version} }

// invalidate makes all guards of the log stale, and drops what is cached about its files. It is
// called whenever batches are removed or moved: by truncation, retention, compaction, repair or
// deletion.
func (l *Log) invalidate() {
	l.version++
	l.markChanged()
	l.dir.exported, l.reads.gaps, l.reads.loaded = false, nil, nil
	l.lastBlock.ForgetTrim()
	l.directory.readCache.invalidate(l.Number)
}

// isChanged reports whether the log was invalidated since the guard was taken. Unlike isStale, it
// lets an operation finish that began after the log was dropped.
func (g guard) isChanged() bool { return g.log.version != g.version }

// isStale reports whether the log has changed, or is not in its directory.
func (g guard) isStale() bool { return g.isChanged() || g.log.isDropped() }

// checkStale returns errStale if the guard is stale.
func (g guard) checkStale() error {
	if g.isStale() {
		return errStale
	}
	return nil
}

// wait runs an operation that may block. It returns errStale if the guard is stale afterward,
// because even an error may then be due to the change. Otherwise it returns the operation's error.
func (g guard) wait(t *task.Task, operation func(*task.Task) error) error {
	if err := operation(t); !g.isStale() {
		return err
	}
	return errStale
}

// waitForWrite is wait for an operation that writes. It returns a failure of the disk even if the guard
// is stale, because a failed sync may have covered other files (rule S15).
func (g guard) waitForWrite(t *task.Task, operation func(*task.Task) error) error {
	err := operation(t)
	isDiskFailure := errors.Is(err, errSync) || errors.Is(err, env.ErrIO) || errors.Is(err, env.ErrReadOnly)
	if g.isStale() && !isDiskFailure {
		return errStale
	}
	return err
}

// stamp returns a number that lets another node detect a change of the log.
func (g guard) stamp() int64 { return int64(g.version) }

// isDropped reports whether the log has left its directory.
func (l *Log) isDropped() bool { return l.directory.logs.At(l.Number) != l }

// errStale aborts an operation that began before the log was truncated, reset or dropped.
var errStale = errors.New("the log was truncated, reset or dropped during the operation")

// ignoreStale drops errStale: the log changed during the operation, so the result is obsolete.
func ignoreStale(err error) error {
	if errors.Is(err, errStale) || errors.Is(err, journal.ErrRecycled) {
		return nil
	}
	return err
}
