//go:build mutants

package mutant

// Available reports whether mutants are compiled in.
const Available = true

// active is the enabled mutant. It is written only while no broker runs.
var active ID

// On reports whether the mutant is enabled.
func On(id ID) bool { return active == id && id != None }

// AnyOn reports whether a mutant is enabled.
func AnyOn() bool { return active != None }

// Switch enables id and disables every other mutant. Requires: no broker is running.
func Switch(id ID) { active = id } //core:variable the active mutant; compiled only with the mutants build tag
