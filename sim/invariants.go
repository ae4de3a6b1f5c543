package sim

import (
	"strings"

	"barnabas/linearizability"
	"barnabas/sim/internal/checks/violation"
)

// InvariantInfo describes a built-in invariant, with the string fields Name, PreferredName, Class,
// Package and Guarantee.
type InvariantInfo = violation.Invariant

// Invariants returns the built-in invariants, which docs/INVARIANTS.md lists.
func Invariants() []InvariantInfo { return violation.Invariants() }

// PreferredName returns the name to show to people for a Violation.Invariant or a CheckCount.Check,
// such as "ResourceLeak" for "KeptForNobody". Results, signatures and plans have the released name.
func PreferredName(released string) string { return violation.PreferredName(released) }

// ReleasedName returns the name that results have for an invariant, given either of its names.
func ReleasedName(name string) string { return violation.ReleasedName(name) }

// ClassOf returns the class of the invariant, or "" if there is no such invariant.
func ClassOf(name string) Class {
	if name == BadOptions {
		return Harness
	}
	return Class(violation.FindInvariant(name).Class)
}

// CheckerPackage returns the directory of the package that checks the invariant, or "" if there is no
// such invariant.
func CheckerPackage(name string) string { return violation.FindInvariant(name).Package }

// SeenByClients reports whether the invariant is checked from client observations alone: a single
// response, or the history of all operations.
func SeenByClients(invariant string) bool {
	if invariant == linearizability.IllegalReplicationStep.String() || invariant == linearizability.ISRNotLinearizable.String() {
		return false
	}
	in := CheckerPackage(invariant)
	return in == "linearizability" || in == "sim/internal/clients/client" || in == "sim/scenario"
}

// IsCheckedOutside reports whether the invariant is checked outside the package in dir, its
// ancestors and its descendants.
func IsCheckedOutside(invariant, dir string) bool {
	in := CheckerPackage(invariant)
	return in != "" && !strings.HasPrefix(dir+"/", in+"/") && !strings.HasPrefix(in+"/", dir+"/")
}
