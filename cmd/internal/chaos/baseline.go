package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/delivery"
)

// runBaseline runs the service without faults. If some inputs are filtered or fanned out, and a
// second run agrees, that run's outputs become what the seeds must have.
func (e *experiment) runBaseline(ctx context.Context) *seedRun {
	first := e.runWithoutFaults(ctx)
	if first.err != nil {
		return first
	}
	e.baseline = first.found
	if n := countUnmatched(first.found); n > 0 && e.checkCommand == "" {
		e.p.Logf("warning: %s without an input's ID will not be checked", cli.Pluralize(n, "output"))
	}
	isOneToOne := !e.matchesIDs() || !slices.ContainsFunc(first.found.entries, isIrregular)
	if isOneToOne && e.checkCommand == "" { // a check is repeated, because leftover state would fail it
		return first
	}
	second := e.runWithoutFaults(ctx)
	if second.result == nil || isOneToOne {
		return second
	}
	switch difference := describeDifference(first.found, second.found); {
	case difference == "":
	case e.trustsBaseline:
		second.err = errors.New("inconclusive: " + difference + "; --trust-baseline needs outputs that depend only on their input")
	default:
		e.p.Logf("warning: %s, so only one output of each input is required", difference)
		e.baseline = nil
		if second.result.count(failedCheck) == 0 {
			return first
		}
	}
	return second
}

// isIrregular reports whether an input was filtered or fanned out.
func isIrregular(x *entry) bool { return len(x.inputs) > 0 && len(x.outputs) != len(x.inputs) }

func (e *experiment) runWithoutFaults(ctx context.Context) *seedRun {
	r := e.runSeed(ctx, runPlan{seed: e.firstSeed, isBaseline: true, label: "baseline"})
	hadCopies := r.result != nil && e.matchesIDs() && !e.trustsBaseline && dropCopies(r.found)
	switch {
	case r.err == nil:
		e.hasWorked, e.baselineDelay = true, max(e.baselineDelay, r.longestPause)
		e.p.Logf("baseline: %s without faults in %.0fs", r.result.summary(), r.took.Seconds())
		if hadCopies {
			e.p.Logf("warning: some inputs have identical outputs; only --trust-baseline requires all of them")
		}
	case r.isChecked() && r.result.Verdict == inconclusive:
		others := *r.result
		others.Notes = slices.DeleteFunc(slices.Clone(others.Notes), func(note string) bool { return note == others.doubt })
		details := strings.TrimSpace(r.result.summary() + "\n" + others.Error())
		r.err = fmt.Errorf("inconclusive: even without faults, %s\n%s%s", r.result.doubt, indent(details), r.suggestSetup())
	case r.isChecked():
		r.err = fmt.Errorf("inconclusive: the service does not meet %s even without faults: %s\n%s%s",
			e.guarantees(), r.result.summary(), indent(r.result.Error()), r.suggestSetup())
	}
	return r
}

// suggestSetup names the flags that may describe the service better, as the end of a message.
func (r *seedRun) suggestSetup() string {
	switch {
	case r.hasWorked:
		return "\nThe first run passed; " + freshStateAdvice + "."
	case r.result.count(delivery.Lost) > 0:
		return "\nIf it also writes to other topics, such as a dead-letter topic, add an --output for each. " +
			"If it filters records, add --trust-baseline. If it delays them, add --max-delay."
	case r.result.count(delivery.Duplicated) > 0:
		return "\nIf it writes several outputs for an input, add --trust-baseline."
	}
	return ""
}

// dropCopies removes the outputs that repeat another one of their input, and reports whether there
// were any. They are more likely duplicates than a fan-out, so a seed need not have them.
func dropCopies(found *snapshot) (hadCopies bool) {
	for _, e := range found.entries {
		spare := len(e.outputs) - len(e.inputs)
		if spare <= 0 || len(e.inputs) == 0 {
			continue
		}
		seen := make(map[uint64]bool)
		e.outputs = slices.DeleteFunc(e.outputs, func(o output) bool {
			isCopy := seen[o.digest] && spare > 0
			if isCopy {
				spare, hadCopies = spare-1, true
			}
			seen[o.digest] = true
			return isCopy
		})
	}
	return hadCopies
}

func countUnmatched(found *snapshot) (outputs int) {
	for _, e := range found.entries {
		if len(e.inputs)+e.unconfirmed == 0 {
			outputs += len(e.outputs)
		}
	}
	return outputs
}

// describeDifference names an input on which two runs disagree, or returns "".
func describeDifference(first, second *snapshot) string {
	for _, a := range first.entries {
		b := second.byID[a.id]
		if b == nil || !hasSameInputs(a, b) {
			continue
		}
		if !maps.Equal(countBy(a, topicOf), countBy(b, topicOf)) {
			return fmt.Sprintf("two runs without faults differ in the number or the topics of the outputs of input %q", a.id)
		}
	}
	return ""
}
