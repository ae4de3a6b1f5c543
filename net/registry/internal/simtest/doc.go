// Package simtest runs three registries on a simulated cluster with random faults, and checks with
// Porcupine that their responses are linearizable. Its tests need the build tag synctests.
//
// A seed determines the planned faults and the random numbers of the clients and the registries, but
// not the run. Go randomizes select statements, simultaneous timers and the order of franz-go's maps,
// and preempts goroutines in real time. Ten runs of one seed gave ten different histories, whereas
// six runs gave the same one once those sources were disabled in the runtime.
//
// A failure therefore logs its history, which is all that the check has used, and saves it to a
// file. This command checks such a file, or the same lines from a log, without running a cluster:
//
//	go test -tags synctests ./net/registry/internal/simtest -run '^TestSavedHistory$' -history FILE
//
// A search that reaches -history.steps fails as undecided, which shows no violation.
package simtest
