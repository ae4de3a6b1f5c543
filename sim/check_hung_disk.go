package sim

import (
	"slices"
	"strings"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A controller resigns when a journal write takes longer than controller.quorum.fetch.timeout.ms (rule S14).
// A slow disk has such outliers without any fault in the plan, so they are measured.

// journalWrite is a write or sync of the journal that is in flight.
type journalWrite struct {
	number uint64
	began  task.Instant
}

// watchJournalLatency tracks the journal writes of a voter.
func (b *broker) watchJournalLatency(p simdisk.Progress) {
	if b.world.cluster == nil || !strings.HasSuffix(p.Path, ".segment") {
		return
	}
	if p.Stage == simdisk.Begun {
		b.journalWrites = append(b.journalWrites, journalWrite{p.Number, b.world.kernel.Now()})
		return
	}
	b.noteHungDisk()
	b.journalWrites = slices.DeleteFunc(b.journalWrites, func(w journalWrite) bool { return w.number == p.Number })
}

// noteHungDisk counts a voter as hindered while one of its journal writes is overdue.
func (b *broker) noteHungDisk() {
	w := b.world
	if len(b.journalWrites) == 0 {
		return
	}
	overdue := w.kernel.Now().Sub(b.journalWrites[0].began) > b.settings.Duration("controller.quorum.fetch.timeout.ms")
	if overdue && w.cluster.votes(b) {
		w.hinderUntil(b, w.kernel.Now())
	}
}
