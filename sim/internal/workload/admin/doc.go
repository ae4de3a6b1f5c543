// Package admin holds the workloads that test topics, configs and the administrative APIs.
//
//   - The API checker (api_*.go) sends each kind of administrative request and checks the response.
//     One of its steps starts a client that exceeds its quota (quota_client.go).
//   - Racing administrators (racing_admin.go) create, alter and delete one topic concurrently, and
//     record a history that is checked for linearizability.
//   - [TopicModel] is the only client of a topic, so it can predict every response exactly.
//   - [CompactedTopic] checks which records survive compaction, and that compaction completes.
//   - [StartBoundedTopic] keeps a compact,delete topic close to its retention.bytes.
//   - [HealthCheck] times each kind of operation after all faults and other clients have stopped.
//
// Package workload describes how to write a workload.
package admin
