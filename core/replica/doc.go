// Package replica implements partition replication: leaders, followers, the ISR and high
// watermarks. Manager corresponds to Kafka's ReplicaManager.
//
// A Partition is this broker's replica of one partition. A leader tracks its own durable end offset
// and those that its followers report (rules S2, S3):
//
//	high watermark = minimum durable end offset in the maximal ISR
//
// The high watermark advances only while the ISR has min.insync.replicas members. See isr.go for
// ISR changes and backpressure.go for the pacing of producers.
//
// Followers are fed by one fetcher task per leader broker (fetcher*.go). It fetches at the durable
// end offset, appends the records, and fetches again once they are durable. Truncation uses leader
// epochs (KIP-101, KIP-279), never the high watermark. A follower that is behind the leader's local
// start offset restarts from the object store (bootstrap.go).
//
// Delayed requests, which Kafka keeps in a purgatory, wait on the partition (waiters.go): produces
// in queues ordered by offset, and fetches as watchers.
package replica
