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
package wire
