//go:build !mutants

package mutant

// Available reports whether mutants are compiled in.
const Available = false

// On reports whether the mutant is enabled. Without the build tag it is always false.
func On(ID) bool { return false }

// AnyOn reports whether a mutant is enabled. Without the build tag it is always false.
func AnyOn() bool { return false }

// Switch does nothing without the build tag.
func Switch(ID) {}
