package ordered

// This file keeps former exported names compiling.

// Deprecated: Use Drain.
func (q *Queue[T]) Rest() []T { return q.Drain() }
