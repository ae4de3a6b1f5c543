// Package envtest has the conformance suites for env.Disk, env.Network and env.Store.
//
// Each suite runs against both the simulated and the real implementation, so that the broker cannot
// depend on a difference between them. The disk scripts are text files in testdata. A crash script
// also lists the outcomes that the simulated disk allows, and the real disk must produce no others.
// The harnesses live in the tests of the implementations, which this package does not import.
package envtest
