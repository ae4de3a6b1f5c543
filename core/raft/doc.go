// Package raft elects a leader and decides which records of the metadata log are committed. It is a
// pure state machine: it does no I/O and reads no clock.
//
// A Node is one voter or observer. The caller feeds it ticks, requests and responses from other
// nodes, and changes of the log; the node updates its state and queues requests to send. The
// protocol is Kafka's KRaft (KIP-595, KIP-996): Vote (preceded by a pre-vote), BeginQuorumEpoch,
// EndQuorumEpoch and Fetch. Replication is pull-based: followers fetch from the leader.
//
// The caller must follow these rules:
//
//   - After every call, check State. If it has changed, make it durable before sending any request
//     or response, and then call OnPersisted.
//   - Records below the log's durable end offset must survive a crash. The node acknowledges
//     nothing beyond it (rule S2).
//   - Records below Committed are permanent. Later records must not be exposed.
//   - The newest voters record in the log defines the voter set, committed or not. Call SetVoters
//     when it changes.
package raft
