package sim

import (
	"barnabas/core/env"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// Brokers load state from disk while they run: a new coordinator loads its groups, a reader an
// index, a replica a snapshot. These loads are brief, so randomly timed errors rarely hit them. A
// failed load must be retried, and must never be treated as missing state.

// failLoad makes the next loads of one kind of state fail. For groups, the fault is armed when the
// broker begins to load them.
func (b *broker) failLoad(f *plan.Fault) {
	switch f.How {
	case plan.LoadGroups:
		b.failGroupLoad = f
	case plan.LoadIndexes:
		b.failReads(f, "*index")
	case plan.LoadSnapshots:
		b.failReads(f, view.DataDir+"/__cluster_metadata-0/*.checkpoint")
	}
}

// failReads makes the next reads of the matching files fail or, if f.Flag is set, the next opens.
func (b *broker) failReads(f *plan.Fault, files string) {
	if b.sim.Healed {
		return
	}
	until := b.sim.kernel.Now().Add(f.For)
	b.recordCause(excuse.DiskError, until)
	rule := simdisk.Rule{Kinds: simdisk.Of(simdisk.OpReadAt), Files: files, Times: f.Number, Until: until, Effect: simdisk.FailBefore}
	if f.Flag {
		rule.Kinds, rule.Error = simdisk.Of(simdisk.OpOpen), env.ErrTooManyFiles
	}
	b.diskFaults.errors = append(b.diskFaults.errors, diskError{Injection: b.disk.Inject(rule)})
	b.sim.probe("load-failed")
}
