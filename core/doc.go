// Package core assembles a broker or controller node from the packages below it, and runs it.
//
// A Broker holds the state of one process and runs on a single event loop. It starts in this order:
// open the listeners, open and recover the data directory, join the metadata quorum and replay the
// committed metadata, register with the controller, and only then lead partitions. All I/O, time
// and randomness come through package env, so the same code runs in production and in the
// simulator.
//
// Startup and shutdown are in broker.go, bootstrap.go and lifecycle.go. metadata_apply.go applies
// the metadata log. The controller_ files host the controller and talk to it, and the options files
// translate configs for the other packages. Client requests are handled in package api.
//
// Rule S60. An absent config weakens no protection. A start keeps the earlier retention, cleanup
// policy, compaction delays and offset retention until a new value is given, and is rejected if it
// drops the authorizer or authentication without consent. Why: a forgotten file, variable or flag
// would otherwise delete or expose records within seconds. A directory without the record of the
// previous run takes it from the registrations, or from the active controller. No node without an
// authorizer runs beside ACLs without consent. Gap: if release 0.9 or Kafka ran last and no other
// node is running, only ACLs, registered SASL listeners and overdue records are evidence. Overdue
// records in a recently modified file are only kept for one more retention period.
//
// Rule S61. A node measures ages in its uptime, summed over all runs. Why: it cannot tell an outage
// from a clock that was set ahead, and all replicas may share that clock's source. Gaps: steps of up
// to ten minutes are trusted, and so is a clock that has been ahead for the whole retention, or since
// before the node's first start.
package core
