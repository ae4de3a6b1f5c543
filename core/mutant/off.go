//go:build !mutants

package mutant

// Available says whether mutants are compiled in.
const Available = false

// On says whether the mutant is switched on. Without the build tag it never is.
func On(ID) bool { return false }

// Switch does nothing without the build tag.
func Switch(ID) {}

// One returns 0.
//
// Deprecated: write the mutant as a statement of its own, if mutant.On(id) { ... }.
func One(ID) int { return 0 }
