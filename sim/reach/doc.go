// Package reach counts how many simulator runs execute each branch of core. It is the engine of
// "barnabas sim reach", and gives package campaign its coverage; its Go API may still change.
//
// A branch is a block of Go's statement coverage (go build -cover). Generated code, audits and the
// branches of mutants are excluded. The simulator seldom finds a bug in a branch that only a few
// runs execute, so the report lists those.
//
// The binary is built in the mode "set", because package runtime/coverage reads counters only in the
// slower mode "atomic". In "set", a process writes its counters once, at its exit. Each run
// therefore has a process of its own.
package reach
