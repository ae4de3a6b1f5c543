// Package adaptive has the timeout for waits that include a disk operation on any node.
//
// Rule T12. A timeout that waits for a disk doubles when it expires, and shrinks once the waits are
// short again. Why: the retry of a vote, a marker or a coordinator's write needs another disk
// operation, so on a disk that is slower than a fixed timeout no attempt would ever succeed.
//
// Three kinds of timeouts stay fixed:
//
//   - Those that detect a dead node, and so decide how long a failover takes: sessions, heartbeats,
//     pre-votes and a follower's wait for its leader.
//   - Those whose retry benefits from the first attempt, such as a fetch of records that are being
//     loaded, and those without a retry, such as a controlled shutdown.
//   - Those that a client has set.
//
// A request's timeout is chosen before it is sent, because the receiver fences it by that timeout
// (rule T11). Gap: compaction on a full disk waits a fixed time for the space that it has freed.
package adaptive
