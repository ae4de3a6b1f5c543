package sim

import (
	"barnabas/core/env"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// Brokers read back state while they live: a new coordinator its groups, a reader an index, a replica a snapshot. That takes a moment, which
// errors at any time seldom meet. What can't be read at first must be read later, and never counts as not being there.

// failLoad has the next reads of such state fail, or those from the moment on when the broker begins to read it back.
func (b *broker) failLoad(f *plan.Fault) {
	switch f.How {
	case plan.LoadGroups:
		b.failGroupLoad = f
	case plan.LoadIndexes:
		b.failReads(f, "*index")
	case plan.LoadSnapshots:
		b.failReads(f, dataDir+"/__cluster_metadata-0/*.checkpoint")
	}
}

// failReads has the next reads of the files fail, or the next times that one is opened.
func (b *broker) failReads(f *plan.Fault, files string) {
	if b.sim.healed {
		return
	}
	until := b.sim.kernel.Now().Add(f.For)
	b.sim.markDisrupted(b, until)
	rule := simdisk.Rule{Kinds: simdisk.Of(simdisk.OpReadAt), Files: files, Times: f.Number, Until: until, Effect: simdisk.FailBefore}
	if f.Flag {
		rule.Kinds, rule.Error = simdisk.Of(simdisk.OpOpen), env.ErrTooManyFiles
	}
	b.diskFaults.errors = append(b.diskFaults.errors, diskError{Injection: b.disk.Inject(rule)})
	b.sim.probe("load-failed")
}
