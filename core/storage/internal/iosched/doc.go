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
// Gaps:
//
//   - A sync cannot be split. Under durability=replicated it flushes a second of a log's appends, and
//     a transaction's or a vote's sync may wait behind several of those.
//   - A follower's appends are commits even while it catches up, and delay those of its other logs.
//   - The kernel's own writeback and read-ahead are not scheduled, and neither are operations on names
//     and sizes, which reach the device with a later sync.
package iosched
