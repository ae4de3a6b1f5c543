package machine

import (
	"slices"
	"strings"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/simdisk"
)

// A controller resigns when a journal write takes longer than controller.quorum.fetch.timeout.ms
// (rule S14). A slow disk has such outliers without any fault in the plan, so they are measured.

// journalWrite is a write or sync of the journal that is in flight.
type journalWrite struct {
	number    uint64
	startedAt task.Instant
}

// trackJournalLatency tracks the journal writes of a voter.
func (b *Broker) trackJournalLatency(p simdisk.Progress) {
	if !b.cluster.IsCluster() || !strings.HasSuffix(p.Path, ".segment") {
		return
	}
	if p.Stage == simdisk.Submitted {
		b.journalWrites = append(b.journalWrites, journalWrite{p.Number, b.cluster.Now()})
		return
	}
	b.markIfDiskHung()
	b.journalWrites = slices.DeleteFunc(b.journalWrites, func(write journalWrite) bool { return write.number == p.Number })
}

// markIfDiskHung marks a node as disrupted while one of its journal writes is overdue.
func (b *Broker) markIfDiskHung() {
	c := b.cluster
	if len(b.journalWrites) == 0 {
		return
	}
	// A commit may wait for the previous write and then for its own (rule S20).
	if c.Now().Sub(b.journalWrites[0].startedAt) > b.Config.Duration("broker.session.timeout.ms")/2 {
		b.RecordCause(excuse.HungWrite, c.Now())
	}
	overdue := c.Now().Sub(b.journalWrites[0].startedAt) > b.Config.Duration("controller.quorum.fetch.timeout.ms")
	if overdue && c.IsVoter(b.ID) {
		b.RecordCause(excuse.SlowDisk, c.Now())
	}
}
