// Package health decides whether a running broker can serve, and how it gives way if it cannot.
//
// Rule S36. A broker is impaired while its disk is full or hung, while its metadata is stale, or while
// it has no session with the controller. [State] holds the cause, and everything else follows from it:
//
//   - The broker reports a disk or metadata fault in its heartbeats. The controller moves its
//     leaderships to healthy replicas, and leaders stop waiting for it as a follower. Unless the disk
//     is merely full, the controller also fences the broker if no partition needs it (rule S20).
//   - A broker that cannot apply metadata never learns its successors, so it cannot name them to its
//     clients. It leaves itself out of its Metadata responses, rejects writes and closes connections.
//     An error alone would not do: librdkafka and the Java client ask a connected broker for metadata.
//   - A broker without a session asks the other brokers whether it has been fenced. If they say no,
//     the quorum is down, and it keeps serving. If an in-sync replica neither responds nor fetches,
//     that replica may be the leader by now, so the broker rejects the partition's writes. That costs
//     only acks=1, because nothing commits without that replica. It still serves committed records,
//     since it may be the last broker alive.
//
// A disk that completes a write within each session timeout is not hung, but may be slow (rule S20). Its
// broker still applies metadata, so it gives way without disconnecting anyone. Three conditions keep
// that from doing harm:
//
//   - The writes stall although the disk stores little ([SlowDetector]). A disk that is saturated with
//     writes moves nothing, because the next replica has the same load. Reads and optional work excuse
//     no stall, since the scheduler holds them back.
//   - The controller has measured that most other brokers are fast.
//   - The broker returns only after a hold, during which it tests its disk and keeps replicating.
//
// Gaps: a restart ends the hold. A fault that affects only reads or a single file moves nothing, while the
// journal makes progress. A dedicated controller resigns only if one write outlasts 1.5 fetch timeouts.
//
// A hung broker keeps the partitions that have no other in-sync replica, and so stays unfenced.
// Until it recovers, changes of ACLs and quotas take effect on the other brokers, but time out.
package health
