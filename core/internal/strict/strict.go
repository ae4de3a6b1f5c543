// Package strict keeps the assertions of package assert on while a mutant is enabled. Mutants
// normally run without them, because they test the checkers. The test of this package runs the same
// plans with them, and so tests the assertions.
//
// "go test -tags mutants" requires the assertions to stop the mutants in testdata/stopped.txt
// before any checker reports. Add -v -survey to see what detects each mutant first.
package strict

var isOn bool

// IsOn reports whether assertions apply to mutants.
func IsOn() bool { return isOn }

// Switch sets whether assertions apply to mutants. Requires: no broker is running.
func Switch(on bool) { isOn = on } //core:variable only tests of mutants call it
