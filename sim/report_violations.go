package sim

import (
	"fmt"
	"strings"

	"barnabas/core/task"
)

// maxViolationsPerInvariant is how many violations of one kind are kept; the first is what matters.
const maxViolationsPerInvariant = 5

// reportViolation reports a broken promise that somebody outside the cluster can see.
func (s *simulation) reportViolation(invariant, detail string) {
	if !s.weakness.detects(invariant) {
		return
	}
	kept := 0
	for _, v := range s.result.Violations {
		if v.Invariant == invariant {
			kept++
		}
	}
	if kept < maxViolationsPerInvariant {
		s.result.Violations = append(s.result.Violations, Violation{invariant, detail, s.kernel.Now()})
	}
	s.recordViolation(invariant, detail)
	s.trace(func() string { return "VIOLATED " + invariant + ": " + detail })
	s.aborted = s.aborted || invariant == "Panic"
	s.checkerFailed = s.checkerFailed || OracleIn(invariant) != "core"
	if s.options.UntilViolation {
		s.aborted = true
		s.kernel.Halt()
	}
}

// reportInternalViolation reports a broken promise that takes more than clients to see: the ledger's knowledge, a disk's bytes, a look into
// brokers. With the ledger off there is no such knowledge.
func (s *simulation) reportInternalViolation(invariant, detail string) {
	if !s.options.LedgerOff {
		s.reportViolation(invariant, detail)
	}
}

// reportPanic reports a broken assertion, or worse. The stack goes to the trace only: it holds addresses, and what a run
// finds is the same in every process.
func (s *simulation) reportPanic(who string, cause any, stack string) {
	text := fmt.Sprint(cause)
	if p, ok := cause.(*task.Panic); ok {
		text, stack = fmt.Sprintf("task %q: %v", p.Task, p.Cause), p.Stack
	}
	s.reportViolation("Panic", who+": "+text)
	s.trace(func() string { return "panic: " + text + "\n" + stack })
}

// describeReplicas says where every replica stands, for a violation's detail.
func (s *simulation) describeReplicas() string {
	var text strings.Builder
	for _, b := range s.brokers {
		if b.process == nil || b.process.Replicas() == nil {
			continue
		}
		if q := b.process.Quorum(); s.cluster != nil && q != nil {
			fmt.Fprintf(&text, "; broker %d has metadata up to %d, led by %d in epoch %d, of %d voters", b.id, b.process.Image().End, q.Leader(), q.Epoch(), q.VoterCount())
		}
		for p := range b.process.Replicas().All {
			leader, epoch := p.Leader()
			fmt.Fprintf(&text, "; broker %d %s: leader %d in epoch %d, stable %d of %d, high watermark %d, followers",
				b.id, p.Log.Name, leader, epoch, p.Log.DurableEnd(), p.Log.End(), p.HighWatermark())
			for _, id := range p.ISR() {
				_, end := p.FollowerOffsets(id)
				fmt.Fprintf(&text, " %d:%d", id, end)
			}
		}
	}
	return text.String()
}
