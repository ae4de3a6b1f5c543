package witness

import (
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
)

// This file keeps former exported names compiling.

// Deprecated: Use TopicChanged.
func (w *Witness) Changed(kind linearizability.Kind, client uint32, call task.Instant, name string, id [16]byte, outcome linearizability.Outcome) {
	w.TopicChanged(kind, client, call, name, id, outcome)
}

// Deprecated: Use MarkFinalPoll.
func (w *Witness) Ends(r Reader) { w.MarkFinalPoll(r) }

// Deprecated: Use MarkExpiring.
func (w *Witness) Expires(p ledger.Partition) { w.MarkExpiring(p) }

// Deprecated: Use Earliest.
func (w *Witness) Starts(r Reader, call task.Instant, offset int64) { w.Earliest(r, call, offset) }
