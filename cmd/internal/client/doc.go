// Package client connects commands to a cluster.
//
// [ClusterFlags] holds the bootstrap servers and the TLS and SASL settings. It opens either a
// [Session], a franz-go client that routes and retries requests, or a [Conn], a single connection
// to one broker. [Selection] resolves topics, partitions and a [Position] to offsets.
package client
