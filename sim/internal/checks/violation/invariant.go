// Package violation declares the simulator's invariants, and helps checks to describe a violation:
// how a value differs from the expected one, and which record, group or node it is about.
// docs/INVARIANTS.md is generated from it.
package violation

import (
	"cmp"
	"slices"
	"strings"
)

// Invariant describes one invariant.
type Invariant struct {
	Name          string // as released: checks, JSON, signatures and plans use it
	PreferredName string // shown to people; it equals Name unless the invariant has been renamed
	Class         string // a sim.Class
	Package       string // the directory of the package that checks it, relative to the module root
	Guarantee     string // one sentence
}

// The classes. Only the checks of progress and suspicion may take excuses.
const (
	safety    = "safety"
	progress  = "progress"
	suspicion = "suspicion"
)

// The packages that check invariants.
const (
	inCheck        = "sim/internal/checks/check"
	inPhase        = "sim" // in a phase, which drives the run
	inLedger       = "sim/internal/checks/ledger"
	inClient       = "sim/internal/clients/client" // or a workload, which reports through its client
	inScenario     = "sim/scenario"
	inDisaster     = "sim/internal/faults/disaster"
	inRestart      = "sim/internal/checks/restart"
	inPrecondition = "sim/internal/checks/precondition"
	inHistory      = "linearizability"
	inBroker       = "core" // the broker detects the failure itself, in any package
)

// Invariants returns all invariants.
func Invariants() []Invariant {
	all := slices.Clone(invariants)
	for i := range all {
		all[i].PreferredName = cmp.Or(all[i].PreferredName, all[i].Name)
	}
	return all
}

// FindInvariant returns the invariant with the released name, or the zero Entry.
func FindInvariant(name string) Invariant {
	if i := slices.IndexFunc(invariants, func(e Invariant) bool { return e.Name == name }); i >= 0 {
		return invariants[i]
	}
	return Invariant{}
}

// PreferredName replaces the released name at the start of the text with the preferred one. The name
// may be followed by a slash or a colon, as in the name of a check or in a finding.
func PreferredName(text string) string {
	end := strings.IndexAny(text+":", "/:")
	return cmp.Or(FindInvariant(text[:end]).PreferredName, text[:end]) + text[end:]
}

// ReleasedName returns the released name for a preferred one. It returns any other name unchanged.
func ReleasedName(name string) string {
	if i := slices.IndexFunc(invariants, func(e Invariant) bool { return e.PreferredName == name }); i >= 0 && name != "" {
		return invariants[i].Name
	}
	return name
}
