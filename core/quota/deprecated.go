package quota

import (
	"time"

	"barnabas/core/task"
)

// This file keeps former exported names compiling.

// Deprecated: Use Tracker.
type Book = Tracker

// Deprecated: Use Mutations.
const Changes = Mutations

// Deprecated: Use NumKinds.
const Kinds = NumKinds

// Deprecated: Use Remaining.
func (b *Tracker) Left(l *Limits, now task.Instant, kind Kind, user, client string) (left Amount, wait time.Duration) {
	return b.Remaining(l, now, kind, user, client)
}

// Deprecated: Use Record.
func (b *Tracker) Use(l *Limits, now task.Instant, kind Kind, user, client string, n Amount) time.Duration {
	return b.Record(l, now, kind, user, client, n)
}
