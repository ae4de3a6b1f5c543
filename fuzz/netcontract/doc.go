// Package netcontract has only tests. They compare the simulated network with real sockets, by scenarios
// whose outcomes on Linux are written down. TestContract checks that the simulator produces each outcome.
// TestContractOnLinux checks that the kernel does, and needs root (".ci/run network-contract").
// "go doc barnabas/sim/simnet" lists the known differences.
package netcontract
