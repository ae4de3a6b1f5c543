// Package chaos implements the commands that test a user's service. "barnabas verify" checks the
// service's output topic against its input topic. "barnabas chaos" first runs the service under
// faults, in a cluster of package clustertest.
package chaos
