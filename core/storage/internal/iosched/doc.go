// Package iosched decides when the reads, writes and syncs of a data directory reach the device. A
// Scheduler is an env.Disk that wraps the host's.
//
// Rule A12. A device serves its queue in order, so a commit waits for everything that was started
// before it. The scheduler therefore keeps that queue short. Commits start at once. Background
// operations start only within a window, which is the number of bytes that the device transfers in a
// target latency, and larger ones are split into pieces. The classes that have work divide the window
// by weight. Each can always have one piece in flight, so none starves. Why: at 125 MiB/s, each MiB in
// the queue delays a commit by 8 ms, whereas a local SSD needs several MiB in flight to be busy.
//
// The scheduler limits the bytes in flight instead of a rate. A completion starts the next piece, so
// the device stays busy even if the estimate is too low, and its queue stays bounded if the estimate
// is too high. That holds whether bandwidth, IOPS or another process limits the device.
//
// A replica that catches up writes its large appends in a background class, see
// core/replica/fetcher_catch_up.go. The host prevents read-aheads and tells what the device has read,
// see disk/read_ahead_linux.go.
//
// Rule A13. Background work that comes in bursts waits for a Pacer before each step. The pace is four
// times the rate of the appends, and at least 16 MiB/s, or 128 MiB/s for deletions. Nothing is paced
// while no commit waits for the device. Work hurries when it is behind: writeback and syncs when
// something waits for them or the checkpoint is half an interval late, zero-filling when the commits
// approach the segment, and a deletion 30 s after it was due, or on a full disk. Why: a burst within
// the window still fills the device's cache, which the next commit has to flush.
//
// Gaps:
//
//   - A sync cannot be split. Under durability=replicated it flushes a second of a log's appends, and
//     a transaction's or a vote's sync may wait behind several of those.
//   - A checkpoint journals the appends of a catch-up that are not written yet, as commits. So does a
//     directory that has never had a large append, for one fetch response, and one whose pending
//     large appends exceed one and a half journal segments, as in a catch-up from three leaders.
//   - From 256 MiB/s on, a large range for a fetch is read in whole huge pages. A copy from such a
//     page can start one read-ahead, which is counted but not scheduled. sendfile can start one if
//     read_ahead_kb is raised at run time, or exceeds 8192 and sysfs does not show it.
//   - The kernel's own writeback is not scheduled, and neither are operations on names and sizes,
//     which reach the device with a later sync.
package iosched
