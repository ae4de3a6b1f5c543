// Package client is the simulator's Kafka client. It is deterministic, retries aggressively, and
// uses the real wire protocol.
//
// A Client is a simulated process with its own event loop. It runs producers, consumers, group
// members, Kafka Streams threads, transactional producers and share consumers. Each checks the
// responses that it receives, and reports what it observes to the ledger and the witness, which
// check the run as a whole. Producers keep up to five batches in flight on one connection and retry
// on a second one, sometimes before the first has responded.
//
// Workloads that need only a Client's exported methods live in sim/internal/clients/workload, whose package
// comment describes how to write one.
//
// This is not a library for applications. It never gives up on an idempotent batch, so that
// liveness can be checked.
package client
