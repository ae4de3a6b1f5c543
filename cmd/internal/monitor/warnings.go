package monitor

import (
	"maps"
	"sync"

	"barnabas/core/event"
)

// WarningCounter is an event.Logger that counts the events of level WARN on their way to another.
type WarningCounter struct {
	to event.Logger // may be nil

	mu     sync.Mutex
	counts map[string]int64
}

// NewWarningCounter returns a counter that passes all events on.
func NewWarningCounter(to event.Logger) *WarningCounter {
	return &WarningCounter{to: to, counts: make(map[string]int64)}
}

// Enabled implements event.Logger.
func (w *WarningCounter) Enabled(e *event.Event) bool { return e.Enabled(w.to) }

// Log implements event.Logger.
func (w *WarningCounter) Log(entry event.Entry) {
	if entry.Event.Level == event.Warn {
		w.mu.Lock()
		w.counts[entry.Event.Name]++
		w.mu.Unlock()
	}
	entry.Forward(w.to)
}

// Warnings implements part of Broker.
func (w *WarningCounter) Warnings() map[string]int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.counts)
}
