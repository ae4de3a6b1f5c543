package sim

import (
	"fmt"
	"strings"

	"barnabas/core/task"
)

// violationsMax is how many violations of one kind are kept; the first is what matters.
const violationsMax = 5

// violate reports a broken promise that somebody outside the cluster can see.
func (w *world) violate(invariant, detail string) {
	if !w.weak.sees(invariant) {
		return
	}
	kept := 0
	for _, v := range w.result.Violations {
		if v.Invariant == invariant {
			kept++
		}
	}
	if kept < violationsMax {
		w.result.Violations = append(w.result.Violations, Violation{invariant, detail, w.kernel.Now()})
	}
	w.tellBroken(invariant, detail)
	w.trace(func() string { return "VIOLATED " + invariant + ": " + detail })
	w.broken = w.broken || invariant == "Panic"
	w.told = w.told || OracleIn(invariant) != "core"
	if w.options.UntilViolation {
		w.broken = true
		w.kernel.Halt()
	}
}

// judge reports a broken promise that takes more than clients to see: the ledger's knowledge, a disk's bytes, a look into
// brokers. With the ledger off there is no such knowledge.
func (w *world) judge(invariant, detail string) {
	if !w.options.LedgerOff {
		w.violate(invariant, detail)
	}
}

// panicked reports a broken assertion, or worse. The stack goes to the trace only: it holds addresses, and what a run
// finds is the same in every process.
func (w *world) panicked(who string, cause any, stack string) {
	text := fmt.Sprint(cause)
	if p, ok := cause.(*task.Panic); ok {
		text, stack = fmt.Sprintf("task %q: %v", p.Task, p.Cause), p.Stack
	}
	w.violate("Panic", who+": "+text)
	w.trace(func() string { return "panic: " + text + "\n" + stack })
}

// describe says where every replica stands, for a violation's detail.
func (w *world) describe() string {
	var text strings.Builder
	for _, b := range w.brokers {
		if b.process == nil || b.process.Replicas() == nil {
			continue
		}
		if q := b.process.Quorum(); w.cluster != nil && q != nil {
			fmt.Fprintf(&text, "; broker %d has metadata up to %d, led by %d in epoch %d, of %d voters", b.id, b.process.Image().End, q.Leader(), q.Epoch(), q.Voters())
		}
		for p := range b.process.Replicas().All {
			leader, epoch := p.Leader()
			fmt.Fprintf(&text, "; broker %d %s: leader %d in epoch %d, stable %d of %d, high watermark %d, followers",
				b.id, p.Log.Name, leader, epoch, p.Log.StableEnd(), p.Log.End(), p.HighWatermark())
			for _, id := range p.ISR() {
				_, end := p.FollowerHolds(id)
				fmt.Fprintf(&text, " %d:%d", id, end)
			}
		}
	}
	return text.String()
}
