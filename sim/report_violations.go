package sim

import (
	"cmp"
	"fmt"
	"strings"

	"barnabas/core/task"
)

// maxViolationsPerInvariant limits the violations kept per invariant. The first one matters most.
const maxViolationsPerInvariant = 5

// newViolation classifies a violation. names are omitted from its signature.
func newViolation(invariant, detail string, at task.Instant, names []string) Violation {
	return Violation{
		Invariant: invariant, Detail: detail, At: at,
		Class: cmp.Or(ClassOf(invariant), Safety), Signature: signature(invariant, detail, names), Check: reportingCheck(),
	}
}

// reportViolation reports a violation that is observable from outside the cluster.
func (s *simulation) reportViolation(invariant, detail string) {
	s.addViolation(invariant, detail, func() Violation { return newViolation(invariant, detail, s.kernel.Now(), s.planNames()) })
}

// addViolation records a violation. It calls build only if the violation is kept.
func (s *simulation) addViolation(invariant, detail string, build func() Violation) {
	if !s.weakness.detects(invariant) || s.variant.givesUp(invariant) {
		return
	}
	s.aborted = s.aborted || invariant == "Panic"
	if only := s.options.onlyInvariant(); only != "" && invariant != only {
		s.result.addIgnored(invariant)
		return
	}
	kept := 0
	for _, v := range s.result.Violations {
		if v.Invariant == invariant {
			kept++
		}
	}
	if kept < maxViolationsPerInvariant {
		v := build()
		v.Subject, v.Detail = s.subjectOf(invariant, detail), s.withWaits(invariant, v.Detail)
		s.result.Violations = append(s.result.Violations, v)
	}
	s.recordViolation(invariant, detail)
	s.trace(func() string { return "VIOLATED " + PreferredName(invariant) + ": " + detail })
	if kept == 0 && ClassOf(invariant) == Suspicion {
		s.trace(func() string { return "latest causes: " + s.causes.String() })
	}
	// LastCopyRemoved says only that a record is gone. A later check may name the broken rule, or show
	// the harm of the wrong state that RestartChangesState has found, or of an unjustified step.
	isEarlySign := invariant == "LastCopyRemoved" || invariant == "RestartChangesState" || CheckerPackage(invariant) == preconditionPackage
	s.checkerFailed = s.checkerFailed || CheckerPackage(invariant) != "core" && !isEarlySign
	if s.options.UntilViolation {
		s.aborted = true
		s.kernel.Halt()
	}
}

// reportInternalViolation reports a violation that only a white-box check can see, using the
// ledger, disk contents or broker internals. It does nothing if Options.BlackBox is set.
func (s *simulation) reportInternalViolation(invariant, detail string) {
	if !s.options.BlackBox {
		s.reportViolation(invariant, detail)
	}
}

// reportPanic reports a failed assertion or other panic. The stack goes only to the trace, because
// it contains addresses and results must be identical in every process. The panic is the
// broker's only if it began in broker code on a broker's node.
func (s *simulation) reportPanic(who string, cause any, stack string) {
	text := fmt.Sprint(cause)
	message := text
	if p, ok := cause.(*task.Panic); ok {
		text, stack = fmt.Sprintf("task %q: %v", p.Task, p.Cause), p.Stack
		message = fmt.Sprint(p.Cause)
	}
	v := newViolation("Panic", message, s.kernel.Now(), s.planNames())
	v.Detail, v.Check = who+": "+text, panickingFunc(stack)
	if s.scenario != nil && !strings.Contains(who, "broker") {
		v.Detail += panicLocation(s.scenario.play, stack)
	}
	v.Signature += " (in " + v.Check + ")"
	if !strings.Contains(who, "broker") || strings.HasPrefix(v.Check, "sim") || strings.HasPrefix(v.Check, "linearizability") {
		v.Class = Harness
	}
	for _, b := range s.machines.Brokers {
		if b.Lane() == who {
			s.subjects.About(Subject{Node: b.ID}, v.Detail)
		}
	}
	s.addViolation(v.Invariant, v.Detail, func() Violation { return v })
	s.trace(func() string { return "panic: " + text + "\n" + stack })
}
