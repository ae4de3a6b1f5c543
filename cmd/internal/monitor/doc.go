// Package monitor serves a broker's metrics and health checks over HTTP.
//
//	/metrics  the broker's metrics in Prometheus text format
//	/livez    200 as long as the broker's event loop runs
//	/readyz   200 while clients are served, otherwise 503 with the reason
//	/queues   the state of share partitions, as JSON lines
//
// Only a stalled loop fails /livez, so that a supervisor does not kill a recovering broker. A full
// disk does not fail /readyz, because clients must still reach the broker to read and delete data.
//
// /readyz/caught-up also waits for the broker's replicas to rejoin their ISRs.
//
// The number of series is bounded. No label identifies a client, and topics beyond maxTopics share
// the label "*", which is not a valid topic name.
//
// [Auth] adds TLS and a bearer token. Without it, anyone who can reach the address can read the
// metrics, so it should be on loopback or a trusted network.
package monitor
