// Package agreement compares what the replicas of a partition would serve to a read_committed
// consumer. It reads them as a repair does (rule S12), so it needs no support beyond release 0.5.
//
// The logs are merged by offset. Two records at one offset must be equal, and both must be committed
// or both aborted. A record that only some replicas have is a difference unless it is aborted or the
// log is compacted. In a compacted log it is a suspect, which a later record of its key clears.
//
// The logs change while they are read, so the remaining suspects are confirmed in two steps:
//
//  1. The scan continues to the current last stable offset, because a replica may have removed the
//     suspect for a record that was written after the comparison began.
//  2. The logs are read again. Compaction removes a key's records oldest first. If a suspect is
//     still there, no later record of its key was removed before the scan could see it. A suspect
//     tombstone is a difference only if a replica that lacks it still has an older value.
//
// The log start offsets are compared last. A follower below its leader's has a deletion under way, and
// gets time to apply it. A follower above it is a difference if the leader has a record in between
// that retention must keep, by age and by size. Otherwise the leader is only late: it may have been
// elected before it learned of the deletion, and up to release 0.7 each replica deletes on its own.
//
// Memory holds one read of each replica and a limited number of suspects. If there are more, the
// keys are divided by hash, and the logs are read once for each part.
package agreement
