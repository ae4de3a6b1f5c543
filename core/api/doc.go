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
package api
