// Package e2e holds the end-to-end tests and benchmarks of the barnabas binary.
//
// They need the build tag e2e:
//
//	go test -tags e2e ./cmd/e2e
//
// The tests build the binary once per run, start it on loopback, and use it as a user would:
// through its commands, through franz-go, and through raw frames that franz-go's kmsg encodes and
// decodes. They import nothing from package main. With -short, no process is started.
//
// A test calls t.Parallel unless it measures something. It must take any fixed port from freePorts.
// It fails if a broker logs an alarming line (package harness), unless it calls expectAlarms first.
package e2e
