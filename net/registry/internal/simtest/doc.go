// Package simtest runs three registries on a simulated cluster with random faults, and checks with
// Porcupine that their responses are linearizable. Its tests need the build tag synctests.
//
// A seed repeats the faults and the clients' choices, but not the run: the registry and franz-go are
// ordinary goroutines, whose schedule and select statements Go randomizes. A failure therefore prints
// its whole history, which is all that the check has used.
package simtest
