// Package simtest runs three registries on a simulated cluster with random faults, and checks with
// Porcupine that their responses are linearizable. Its tests need the build tag synctests.
package simtest
