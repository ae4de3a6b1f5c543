// Package explore is an explicit-state model checker for tests of state machines. It visits every
// reachable state of a small model, in all orders of events.
//
// A test implements World: the possible next events (Moves), their results (After), and a hash that
// is equal for equivalent states (Key). Walk searches breadth-first, visits each state once, and
// reports the shortest trace that ends in an error.
//
// Copy and FingerprintOf help to write models. They work on any plain struct by reflection, so a
// new field is copied and hashed automatically.
package explore
