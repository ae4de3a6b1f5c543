// Package mutant holds the switches for mutation testing: known bugs that can be put back. Each is
// a statement of its own, and deleting the statement leaves the correct code (core/architecture
// checks the form):
//
//	if mutant.On(mutant.X) { ... }
//	if mutant.On(mutant.X) && more { ... }
//
// Without the build tag `mutants`, On is constant false and the compiler removes every mutant. With
// the tag, the simulator can enable one mutant for the whole process before any broker runs. All
// returns the catalog, and docs/CLAIMS.md shows what each mutant breaks and how it is detected.
//
// A mutant is declared once, in the file that is named after the area of the mutated package.
package mutant

import "slices"

// ID identifies a mutant within one build. Only names are stable between builds.
type ID uint16

// None means that no mutant is enabled.
const None ID = 0

// Entry describes one mutant.
type Entry struct {
	ID        ID
	Name      string // the value for --mutant
	Origin    string // the historical bug or hazard that it models
	Claim     string // the claim in docs/CLAIMS.md that it violates
	Invariant string // the invariant that should detect it
	// Package is the module-relative path of the mutated package. The checker that detects the
	// mutant must be in another one.
	Package string
	// Loss means that acknowledged or consumed data can be lost or changed, so black-box checks
	// must detect the mutant.
	Loss bool
	// Test names the test that detects the mutant if the simulator triggers it too rarely, and is
	// otherwise empty.
	Test string
	// Profile is the simulator profile that triggers the mutant often enough, or "" for the
	// default.
	Profile string
}

// declared is indexed by ID-1. The entries of unlisted mutants have no name.
var declared []Entry //core:variable written only while the package is initialized

// declare adds a mutant to the catalog, and assigns its ID.
func declare(e Entry) ID {
	e.ID = ID(len(declared) + 1)
	declared = append(declared, e)
	return e.ID
}

// declareUnlisted assigns an ID to a mutant that only tests can enable.
func declareUnlisted() ID { return declare(Entry{}) }

// All returns the catalog, by area and then in the order of declaration.
func All() []Entry {
	return slices.DeleteFunc(slices.Clone(declared), func(e Entry) bool { return e.Name == "" })
}

// Find returns the mutant with the given name.
func Find(name string) (Entry, bool) {
	for _, e := range declared {
		if e.Name == name && name != "" {
			return e, true
		}
	}
	return Entry{}, false
}
