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
// A disk that completes a write within each session timeout is slow, and moves nothing. Neither does
// a fault that affects only reads or a single file, while the journal makes progress.
//
// A hung broker keeps the partitions that have no other in-sync replica, and so stays unfenced.
// Until it recovers, changes of ACLs and quotas take effect on the other brokers, but time out.
package health
