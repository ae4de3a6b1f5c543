// Package api implements the Kafka request handlers. Each request has a file of its own name and
// an entry in table.go that says which node decides it, how it is authorized, and how an error
// response is built.
//
// A handler runs on the event loop and never blocks. A request that cannot complete immediately is
// parked: a produce until its acks are satisfied, a fetch until enough data is available, and a
// metadata change until it is committed.
//
// The package owns the broker state that exists only to serve requests: fetch sessions, share
// sessions, quota usage, and the share partitions of the partitions that this broker leads. It also
// hosts the group, transaction and share coordinators. Logs and replication state belong to package
// replica, and cluster metadata to package metadata.
//
// # Produce and Fetch
//
// A batch is stored and served as received, except for its base offset and leader epoch. The broker
// changes more only to apply LogAppendTime, to correct a wrong max timestamp, or to recompress for
// a topic's own compression.type.
//
// Backpressure pauses a producer's connection when writeback lags (produce_backpressure.go) or
// followers do (rule S23). Errors would make clients back off, which cuts throughput to a tenth.
//
// A fetch without enough data waits, and only counts the bytes that arrive meanwhile
// (fetch_tally.go). Requests for many partitions are processed 256 partitions per step.
// queued.max.request.bytes, queued.max.response.bytes and max.connections bound the memory that
// clients can claim. Follower fetches with ClusterAction are exempt from the response limit, so
// that slow consumers cannot shrink the ISR.
//
// # Backups
//
// Rule T20. A backup can hold the commits of transactions, under a lease that cannot be extended. A
// broker counts the commits that it lets through, so that a cut is verified instead of relying on
// the lease. Why: the command can be killed or paused at any time. docs/internals/DESIGN.md has the argument.
//
// # Forwarding
//
// core/controller_client.go sends requests to the controller, in an Envelope if they come from a
// client. It retries a request that certainly had no effect. After a lost response, it retries only
// idempotent requests.
package api
