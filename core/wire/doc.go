// Package wire implements Kafka's connection-level protocol: request decoding, response ordering,
// SASL authentication, and client connections to other nodes.
//
// Each frame is first decoded and inspected off the event loop (NewInspect), which includes
// checking the records of a produce request. On the event loop, a Connection enforces Kafka's
// ordering (rule T4). Consecutive Produce requests are pipelined and responded to in order. Any
// other request starts only after all earlier ones have their responses, and blocks later ones. A
// Peer is the client side: it sends requests to another node and matches the responses.
//
// The package does not implement the APIs themselves. A Server passes requests to a Handler, which
// package api provides.
//
// # Limits on connections
//
// On listeners with authentication, a connection that has not authenticated yet costs 10 KiB of
// memory, plus 1.5 times what it sends, and is closed after ten seconds. A failed authentication
// costs 1 to 2 ms of CPU, and is delayed by connection.failed.authentication.delay.ms, 100 ms by
// default ("just hostile"). Before authentication, these limits apply:
//
//   - TLS handshake: 64 KiB
//   - requests: 16, of sasl.server.max.receive.size each
//   - first SCRAM message: 4 KiB
//   - last SCRAM message, PLAIN message: 16 KiB
//
// Controller listeners and a separate inter-broker listener are counted apart from client
// listeners, so that clients cannot lock out other nodes:
//
//   - max.connections and max.connection.creation.rate count all client listeners together, and the
//     controller listeners apart. The inter-broker listener is exempt.
//   - With a listener prefix, those configs apply to any listener.
//   - max.connections.per.ip and the connection quotas count each of the three kinds apart.
//   - An eighth of the open files, at most 512, is reserved for the inter-broker listener, and as
//     many for the controller listeners.
//
// On a full inter-broker or controller listener with TLS or SASL, a new connection evicts the
// oldest unauthenticated one, except at the per-IP limit. Host names in
// max.connections.per.ip.overrides must resolve when the config is applied.
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented.
//
// Rule T4. Consecutive Produce requests on a connection are pipelined. Any other request waits for
// those before it, and blocks those after it. Why: clients rely on Kafka's ordering, and throughput
// on pipelining.
//
// Rule T6. Requests are decoded off the loop and decided on it. Nothing that outlives a step
// references request memory. Gap: response memory is bounded only by the requests' limits. Why: an
// off-loop decision could use stale configs, and request memory is reused.
//
// Rule T7. Requests between nodes are split to fit the receiver's limits on bytes and on elements
// (wire.ElementsMax). No release accepts fewer elements than those. The controller appends a
// large decision in several batches, and stops at a rejected one. Why: the receiver closes the
// connection on an oversized request, so the sender would retry it forever, and later records
// depend on earlier ones.
//
// Rule T8. A node names its cluster and the node that it means to reach on each connection, in tagged
// fields of the first request header that can carry them. Any other node closes the connection, so the
// sender resolves the address again. Envelopes and the quorum's requests have the cluster ID in their
// bodies instead, and get an error. The search for the cluster or its leader accepts any node. A
// connection is also redialed when replication, elections or requests to the controller keep
// failing (peer_failures.go). Why: addresses are reused, names are stale, and a handshake would add
// a round trip to each failover.
//
// Rule T9. Slow clients queue for the memory of responses, requests and remote reads, and a reserve of
// each serves the other clients (backlog.go, net/budget_uploads.go, tier/read_express.go). Fetches also
// shrink as unsent responses accumulate. A client's last transfer shows whether it is slow, and a new
// one is tried in a part of the reserve. Gap: while other new clients hold that part, it waits for one.
// Many prompt clients that freeze at once can take the reserve until they are disconnected. The disk
// and the workers that decompress serve all clients in arrival order. Why: a few clients on slow links
// would otherwise hold all of the memory.
//
// Rule T10. Markers, verifications and share state go to another broker in batches, each on a
// connection of its own (core/api/peer_batch.go). The receiver responds without the partitions that
// commit much later than the others, and the sender repeats those apart from all other work. Gap: a
// partition that stalls delays the work in its first batches by about 125 ms. Why: under rule T4, one
// connection carries one commit at a time.
//
// Rule T11. A request that a node has abandoned never takes effect after its retry (fence.go). The
// sender resets the connection, which stops TCP's retransmissions but neither a proxy nor data that has
// arrived. So the receiver also fences, by three tagged fields of the request header:
//
//   - Connections names the sender's open connections to that address, in the first request of each
//     connection and in the first after an abandonment. The receiver closes the others before it starts
//     the request. That covers a retry at the same process.
//   - Leadership is the sender's metadata offset, or for a controller its quorum epoch. Markers, share
//     state and the controller's requests are rejected if the receiver's leadership began later. That
//     covers a retry at another leader, and a receiver that has restarted.
//   - ExpiresMs is the request's timeout, or 5 seconds for an Envelope, counted from the connection's
//     last response, so no clocks are compared. That covers a client's retry through another broker.
//
// A Fetch has only the first field, because it names its leader epochs.
//
// A broker forwards no request for a client that has disconnected, and abandons the forwarded ones when
// it disconnects its clients (rule S36). Why: without KIP-890, a late marker ends the producer's next
// transaction, and a late DeleteTopics deletes a topic that was created again. Gaps: a client that
// retries at another broker within those 5 seconds can overtake its first request, as it can on its
// own connection. Expiry is late by the round-trip time of the previous request, and does not apply
// to a connection's first request, which is never an Envelope.
//
// Rule T13. After a request of rule T10 has failed, its sender probes the receiver through another
// broker, and then directly. While only the first works, that broker relays the requests (relay.go), on
// one connection for each of the sender's. It passes the fields of T11 on, so the receiver fences them
// as behind any proxy. Only a principal with ClusterAction is relayed, and only to a registered broker.
// Why: the controller reaches both ends of a failed link, so no election would end the wait. Gaps: the
// relay must be a third broker. Dead letters are not relayed, because ClusterAction does not allow a
// Produce.
package wire
