// Package harness runs real broker processes for the end-to-end tests, the soak test and the
// benchmarks. It allocates ports, starts and stops processes and clusters, measures their resource
// usage, and reports alarming log lines and unexpected exits. Every wait has a timeout.
//
// It is not a stable API: it is importable only because its users share no internal directory.
package harness
