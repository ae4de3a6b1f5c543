// Package harness runs real broker processes for the end-to-end tests, the soak test and the
// benchmarks. It allocates ports, starts and stops processes and clusters, measures their resource
// usage, and reports alarming log lines and unexpected exits. It also has their raw connections and
// batches. Every wait has a timeout.
package harness
