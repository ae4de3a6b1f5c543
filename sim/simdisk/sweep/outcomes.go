package sweep

import (
	"barnabas/core/env"
	"barnabas/sim/simdisk"
)

// Outcome is the fault to inject at a site.
type Outcome struct {
	Effect simdisk.Effect
	Error  error         // for Fail effects
	Crash  simdisk.Crash // for Crash effects
}

func (o Outcome) String() string {
	if o.Effect.Crashes() {
		return o.Effect.String() + " (" + o.Crash.String() + ")"
	}
	if o.Error == nil {
		return o.Effect.String()
	}
	return o.Effect.String() + " (" + o.Error.Error() + ")"
}

// Legal returns every outcome that core/env allows for an operation kind, except fake syncs and
// misdirected I/O.
func Legal(k simdisk.Kind) []Outcome { return append(Failing(k), Crashing(k)...) }

// Failing returns the outcomes in which the operation returns an error.
func Failing(k simdisk.Kind) (all []Outcome) {
	for _, effect := range []simdisk.Effect{simdisk.FailBefore, simdisk.FailPartly, simdisk.FailAfter} {
		for _, err := range []error{env.ErrIO, env.ErrNoSpace, env.ErrReadOnly, env.ErrTooManyFiles} {
			if isLegal(k, effect, err) {
				all = append(all, Outcome{Effect: effect, Error: err})
			}
		}
	}
	return all
}

// Crashing returns the outcomes in which the process or the machine crashes.
func Crashing(k simdisk.Kind) (all []Outcome) {
	for _, effect := range []simdisk.Effect{simdisk.CrashBefore, simdisk.CrashDuring, simdisk.CrashAfter} {
		if effect != simdisk.CrashBefore && readOnlyKinds.Has(k) {
			continue // a read-only operation changes nothing, so the crash point makes no difference
		}
		for _, crash := range []simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss} {
			all = append(all, Outcome{Effect: effect, Crash: crash})
		}
	}
	return all
}

var (
	readOnlyKinds = simdisk.Of(simdisk.OpList, simdisk.OpSize, simdisk.OpReadAt, simdisk.OpLock)
	// partialKinds are the operations that can take partial effect.
	partialKinds = simdisk.Of(
		simdisk.OpReadAt, simdisk.OpWriteAt, simdisk.OpWriteSync, simdisk.OpSync, simdisk.OpSyncDir, simdisk.OpSyncAll)
	// allocatingKinds are the operations that can run out of space.
	allocatingKinds = simdisk.Of(
		simdisk.OpOpen, simdisk.OpMakeDir, simdisk.OpRename, simdisk.OpLock, simdisk.OpWriteAt, simdisk.OpWriteSync,
		simdisk.OpTruncate, simdisk.OpSync)
	flushKinds = simdisk.Of(simdisk.OpSync, simdisk.OpSyncDir, simdisk.OpSyncAll)
	writeKinds = simdisk.Of(simdisk.OpWriteAt, simdisk.OpWriteSync, simdisk.OpSync)
)

// isLegal reports whether core/env allows an operation of kind k to fail with this effect and
// error.
func isLegal(k simdisk.Kind, effect simdisk.Effect, err error) bool {
	if effect == simdisk.FailPartly && !partialKinds.Has(k) || effect == simdisk.FailAfter && readOnlyKinds.Has(k) {
		return false
	}
	before := effect == simdisk.FailBefore
	switch err {
	case env.ErrNoSpace:
		return allocatingKinds.Has(k) && (before || writeKinds.Has(k))
	case env.ErrReadOnly:
		return simdisk.Kinds.Has(simdisk.Changes, k) && (before || flushKinds.Has(k))
	case env.ErrTooManyFiles:
		return simdisk.Kinds.Has(simdisk.Descriptors, k) && before
	}
	return true
}
