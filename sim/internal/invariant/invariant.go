// Package invariant declares the simulator's invariants. docs/INVARIANTS.md is generated from it.
package invariant

import (
	"cmp"
	"slices"
	"strings"
)

// Entry describes one invariant.
type Entry struct {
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
	inCheck        = "sim/internal/check"
	inPhase        = "sim" // in a phase, which drives the run
	inLedger       = "sim/ledger"
	inClient       = "sim/client" // or a workload, which reports through its client
	inScenario     = "sim/scenario"
	inDisaster     = "sim/internal/disaster"
	inRestart      = "sim/internal/restart"
	inPrecondition = "sim/internal/precondition"
	inHistory      = "linearizability"
	inBroker       = "core" // the broker detects the failure itself, in any package
)

// All returns all invariants.
func All() []Entry {
	all := slices.Clone(table)
	for i := range all {
		all[i].PreferredName = cmp.Or(all[i].PreferredName, all[i].Name)
	}
	return all
}

// Find returns the invariant with the released name, or the zero Entry.
func Find(name string) Entry {
	if i := slices.IndexFunc(table, func(e Entry) bool { return e.Name == name }); i >= 0 {
		return table[i]
	}
	return Entry{}
}

// Preferred replaces the released name at the start of the text with the preferred one. The name
// may be followed by a slash or a colon, as in the name of a check or in a finding.
func Preferred(text string) string {
	end := strings.IndexAny(text+":", "/:")
	return cmp.Or(Find(text[:end]).PreferredName, text[:end]) + text[end:]
}

// Released returns the released name for a preferred one. It returns any other name unchanged.
func Released(name string) string {
	if i := slices.IndexFunc(table, func(e Entry) bool { return e.PreferredName == name }); i >= 0 && name != "" {
		return table[i].Name
	}
	return name
}
