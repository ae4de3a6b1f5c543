// Package simdisk simulates the disk of one machine: its contents, its latency, its faults, and
// what survives a crash.
//
// A [Machine] is the disk itself and outlives processes. A [Disk] is one process's view of it and
// becomes inert when that process dies. Each operation takes a random amount of virtual time, so
// operations complete in any order (fault D11). An operation takes effect when the device completes
// it, even if the process is paused and learns of it much later: inspecting the machine first
// applies all operations that are due.
//
// # The device queue
//
// By default, operations do not delay each other. [Machine.SetLimits] gives the device one FIFO queue
// with limits on bandwidth and IOPS, of which it saves up 100 ms while idle. Direct I/O and reads that
// miss the page cache pass the queue. Buffered writes do so when their file is synced or written
// directly, and each sync also writes one block of metadata. An operation completes when the queue and
// the [Profile] both allow it.
//
// The model is kinder than a real device under Linux in these ways:
//
//   - The page cache evicts nothing, and has no read-ahead and no background writeback. A buffered
//     write never waits, neither for a limit on dirty pages nor to read the rest of its block.
//   - Opening, listing, renaming, truncating and removing cost the device nothing, and neither does
//     the metadata of a file that a direct write extends.
//   - Renames and links succeed on a full disk, unless a [Rule] fails them.
//   - A sync passes the queue once. A file system writes the data, and then commits its journal.
//     [Machine.IsMeasured] adds that commit, and lets buffered writes wait for it.
//   - Random and sequential access cost the same, and so do reads and writes.
//   - A crash empties the queue, and data that was buffered before SetLimits is flushed for free.
//
// It is harsher in these:
//
//   - Requests are neither merged nor reordered, so none overtakes a part of a large transfer.
//   - The page cache is empty when limits begin. A View never fills it, as if every backlog were larger
//     than memory.
//   - A sync costs a request even if nothing has changed.
//
// # Crashes
//
// Every file has a durable image, which always survives a power loss, and above it the unsynced
// versions of each 4 KiB page. File sizes and directory entries have the same two levels; only
// SyncDir and SyncAll make entries durable. A crash is a sequence of choices among the outcomes
// that the [Strictness] allows:
//
//   - Process death: completed operations keep their effect. Each in-flight operation takes effect
//     fully, partly or not at all.
//   - Power loss: each unsynced page, size and entry reverts to one of its states since the last
//     sync (D2), and an in-flight WriteSync is torn (D3).
//
// In a normal run the choices are random. [Machine.CrashStates] uses the same code to enumerate all
// combinations. [Machine.Explore] does so at every point of a run, and also enumerates the subsets
// of torn sectors and the orders of in-flight operations.
//
// # Faults
//
// A [Rule] selects operations and gives them an [Effect]. They can fail before, during or after
// taking effect (D5, D6, D7), falsely report durability (D4), access the wrong block (D10), or
// crash the process. Package sweep uses rules to fail each operation of a program in turn. Data at
// rest can be corrupted (D8, D9). The machine tracks corruption until it is overwritten
// ([Machine.Corruptions], [Machine.UncorruptedBytes]), so that a checker can tell it from a bug.
// [Machine.Restore] rolls a disk back (D13) or replaces it with another machine's (P4). Every fault
// that takes effect is counted under its ID in the simulator's fault matrix.
//
// Fault injection consumes no randomness unless a rule is installed. The package does not interpret
// file contents and does not limit how many faults coincide; both are up to the caller.
//
// # Files
//
//   - machine.go, disk.go, operation*.go, profile.go: the API, and the scheduling of operations
//   - device*.go: the device queue, and which operations reach it
//   - inode.go, page.go, dir_*.go, sync_all.go: live and durable state
//   - crash*.go: crash states and their enumeration
//   - fault_*.go: rules and corruption; fault_inject.go has the common rules
//   - inspect.go, snapshot.go, clone.go, deduplicate.go, resources.go: for checkers and tests
package simdisk
