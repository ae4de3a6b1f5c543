// Package client connects commands to a cluster.
//
// [ClusterFlags] holds the bootstrap servers and the TLS and SASL settings. It opens either a
// [Session], a franz-go client that routes and retries requests, or a [Conn], a single connection
// to one broker. [Selection] resolves topics, partitions and a [Position] to offsets.
//
// A listing is complete, or it is an error. Commands list through [Admin], and not through kadm. One
// that builds its own requests uses [Split] and [Retry], and collects failures in an [IncompleteError].
// It may print what it has, but then fails with [IncompleteList].
package client
