// Package storage stores the partition logs of one log directory and recovers them after a crash.
//
// A Directory has any number of logs, which share one write-ahead log, the journal (package
// journal). Logs are identified by number. The package knows no topic names, except as part of a
// partition directory's name. A Log is a sequence of record batches with two exclusive end offsets
// (rule S1):
//
//	start ≤ durable end ≤ end
//
// The end covers everything that was appended. The durable end covers what the replica may
// acknowledge. It advances when the journal commit that holds a batch has been synced
// (durability=fsync) or written (durability=replicated).
//
// A log also has state that cannot be derived from its batches: the leader epochs, the log start
// offset and the producer state. This state changes in memory when an entry is appended to the
// journal, and recovery rebuilds it by replaying the journal.
//
// # Writes
//
// An append goes to the journal, and its acknowledgement waits for nothing else. Background tasks
// write the batches back to segment files in Kafka's layout and formats, in large writes,
// and sync the files concurrently. Two more offsets track that:
//
//	synced end ≤ file end ≤ end     the files hold everything below file end, durably below synced end
//
// Each batch from the synced end on has an entry in the log's tail, in memory and in every
// checkpoint, with its location in the journal. After enough journal volume, a checkpoint stores
// the state of all logs, and the journal segments that no tail refers to are recycled. Recovery
// loads the newest checkpoint and replays the later entries without opening segment files. Large
// appends can bypass the journal, so that they are written only once.
//
// # Reads
//
// Reads are served from the journal's memory, or else from segment files through a cache, and
// batches are verified as they are loaded. Synced ranges can be memory-mapped for readers that
// only send the bytes. Corrupt batches without another copy form a corrupt range: those offsets are
// offline, and the rest of the log is still served.
//
// # Deletion
//
// A journal entry removes files from their log. Once the entry is durable they are renamed, and
// after a delay they are deleted in small steps (rule J23). A file whose rename lacks space is
// deleted at once, and so are the segments of a directory until its rename succeeds.
//
// # Tiered logs
//
// The oldest records of a tiered log may be only in an object store, which package tier reads and
// writes. The log then has a local start offset above its log start offset, and Read fails below
// it. Evict advances the local start offset, and Bootstrap restarts an empty log there from a
// Snapshot of the leader epochs and producers. A log that must be emptied restarts at its log start
// offset, so that it gives up no remote record.
//
// # The parts of a Log
//
// Log has the API, and the offsets, segments, tail, epochs and producers that all concerns share.
// Each concern is a type of its own, which has its state and reaches the log through its log field:
//
//	logWriteback, logSyncer     writing segment files, and making them durable
//	largeAppender, txnSyncer    appends that bypass the journal, and their limits in transactions
//	logReader                   the read path
//	logCompaction, logRepairer  compaction and repair
//	partitionDir                the partition directory and the names of its files
//	logChanges, logProgress     what the next checkpoint must store; replication progress
//	setAsideCopy                the copy that precedes a truncation
//
// Concerns without state are views that cost no memory: logIndexer, logChecksummer,
// timestampSearch, truncationPlanner, logEncoder, logReplayer, logImporter and logExporter.
//
// A task that waits holds a guard, which reports errStale if the log was truncated, compacted or
// dropped meanwhile.
//
// # Files
//
//	log*, segment*      a log: append, truncation, retention, tiering, segments, indexes and checksums
//	guard               detecting that a log changed during a wait
//	directory*          opening, closing, identity, and the tracking of commits
//	backpressure*       when appends are rejected
//	writeback*          copying batches from the journal to segment files
//	large_append*       appends that bypass the journal
//	page_cache_bypass   when durability=replicated uses direct I/O
//	checkpoint*         writing checkpoints, and their format
//	recovery*           replaying the journal
//	read*               fetches and timestamp lookups
//	compaction*         log compaction
//	transactions_*      durability and format rules for transactions
//	removal_guard       the authorities under which records may be removed
//	quarantine*         records that are set aside instead
//	trash*              deleting files
//	corruption*         corrupt ranges, scrubbing, missing files
//	repair*             restoring corrupt ranges from other replicas
//	loss                ranges that an operator may give up
//	kafka_*             importing and exporting Apache Kafka's log directories
//	rebuild*            replacing a journal that cannot be replayed
//	report, describe    the state of a directory and of its files, for tools
//
// Package inspect decodes files for offline tools. The import, the export and the rebuild stay here,
// although they run only at a start or a stop: they construct and read the private state of logs,
// segments and the directory, and the import with the export, like the rebuild, uses over 120 such names.
//
// Kafka's file formats are in package segment. The packages in internal own state that this package
// changes through their methods. None of them imports it:
//
//	offsets             a log's offsets, and their order
//	iosched             when each read, write and sync reaches the device (rule A12)
//	removal             removing and truncating files, for a stated authority
//	epochs, producers   leader epochs and producer state
//	locate              which bytes of a segment file are batches of the log (rule J43)
//	placement           the checksums that bind each batch to its place (rule J44)
//	corrupt             the arithmetic of corrupt ranges
//
// The package does not move logs between directories.
//
// # The data directory
//
//   - meta.properties: cluster and node ids (rule K1)
//   - journal-N.segment: the journal
//   - journal-0.checkpoint, journal-1.checkpoint: the state of all logs, written alternately
//   - TOPIC-PARTITION/: partition logs in Kafka's format, and their *.checksums files (rule J44)
//   - __cluster_metadata-0/*.checkpoint: metadata snapshots
//   - quarantine-*, *-stray/: records that were set aside (rule S26), and copies of corrupt commits
//     and batches
//   - object-store: the path of a file:// store, once it was used
//   - metadata-before-*.tar: the metadata logs that "barnabas recover-quorum" replaced
//   - restore-incomplete: present while "barnabas restore" writes the directory
//   - rebuild-journal: created by an operator, and present until the journal is rebuilt
//   - rebuild-N.journal-*: the journal that a rebuild has replaced (rule J40)
//   - rebuild-N.moving, rebuild-N.moved: present during that rebuild
//   - durable-commit: how far the journal must reach (rule J42)
//   - repair-blocks: present while a repair writes into a segment (rule J22)
//   - compaction-reserve: space for compaction on a full disk (rule A9)
//   - scrub-position: where the scrub continues after a restart
//   - last-boot: the boot id at the last registration, under replicated
//   - last-location: the directory's identity in its file system, which shows a copy (rule S64)
//   - *.deleted, *-delete: files awaiting removal
//
// # Large appends, reads and compaction
//
// Under durability=fsync, large appends bypass the journal only while the disk is busy, because the
// journal completes a lone request sooner. Small batches that queue up for one log are grouped, and
// then count as large (core/storage/large_append_heat.go). Under durability=replicated on a slow device,
// so do the small batches of a busy log (core/storage/large_append_steady.go).
//
// Records that are not in the arena are read or mapped (A10) into a cache of 32 MiB, and large
// reads are checksummed outside the loop. A load starts only if that cache has room
// for it, except for one per fetch, so prefetching does not evict unsent data
// (core/storage/read_admission.go). The same holds for reads of the journal file. About 256 loads
// run at once, and further prefetches queue. Room that the cache does not need holds contiguous
// copies of small batches from the journal's memory, which fetches share
// (core/storage/read_coalesce.go).
//
// Compaction writes new segments and swaps them in with one journal entry, so a crash leaves either
// the old or the new segments. It removes aborted records, and keeps a transaction's marker while
// any of its batches remains.
//
// # Corruption
//
// A background scrub looks for removed and truncated files after each start, and then reads all
// segments, continuing where the last process stopped. A leader that is not repaired by its next
// heartbeat hands over to an intact ISR member. A lookup by timestamp fails if its result would
// directly follow a corrupt range. Restoring a single file from a backup does not bring its offsets
// back online.
//
// # Merges
//
// A merge (repair_merge.go) takes each batch from the replica that has the most of its records, so
// a gap replaces no batch. There is one exception. A replica may be corrupt where another has
// dropped a tombstone or a marker, and may still have the older value, which the merge would bring
// back. Unless it has compacted past that offset itself, it yields below it: the batches and gaps
// of the others take precedence. If a merge cannot do without the records of a replica that yields,
// then none yields, and the offsets of the possible tombstones are lost too.
//
// The loss and the merged records depend only on the logs, and not on which replica merges. A merge
// pauses the compaction of its sources, and starts again if one has changed. Replicas that merge at
// the same time thus get the same records. One that merges later finds a log that already has its
// records, and a gap at the lost offsets, so it needs no consent. The decision is stored only as
// that gap. In a compacted topic, a follower that ends before the loss copies the log again (S33).
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented.
//
// Rule S7. A log's appends, truncations, epochs and start offsets take effect in journal order: if
// one survives a crash, so do all before it. Why: an append without the preceding truncation would
// mix two histories.
//
// Rule S11. Corrupt offset ranges are recorded in the journal and survive restarts. Corrupt is not
// missing: the replica keeps its log and its place in the ISR or ELR, and its broker lists it in
// each heartbeat. It leads only if no ISR member is in a better state. A reassignment does not
// complete while all remaining ISR members await a repair. A coordinator skips a corrupt range only
// after every other replica has responded that it lacks the range too. Gap: a replica with removed
// files counts as complete until the check that follows the start has reached it. Why: a replica
// with one bad batch may have the last copy of all others.
//
// Rule S12. A replica reads a corrupt range again periodically, because read errors may pass. It
// repairs the range from any other replicas, whatever their roles, with a
// Fetch that acknowledges nothing. It accepts a batch only if its own log has that leader epoch at
// those offsets. An unreachable replica never counts as lacking a batch, and batches that one has
// evicted come from the object store. Batches that fit are written in place (J22). If the logs are
// compacted differently, a donor has a gap, or the range of a compacted log exceeds 8 MiB, the
// replica merges all logs (repair_merge.go), and swaps in the changed segments as compaction does.
// A replica never truncates because of a corrupt range. Gap: a merge repairs all of its ranges or
// none, so one range without a copy keeps the others offline. A replica that has lost the
// state of its remote records (R7) leaves the ISR, sets its log aside and bootstraps again. Why:
// truncating at the first bad byte would discard good records and reuse their offsets. Spliced logs
// could have a value without its tombstone, or aborted records without their marker.
//
// An unreadable batch that is only in the journal stays there, and the writeback of its log waits.
// It is zeroed once another replica has it, its loss is accepted (S32), or the journal is half
// full. Gap: recovery does not wait for such a batch.
//
// Rule S14. An offline data directory returns only with a new registration. A leader whose commit
// hangs reports its directory offline. Gap: a failed directory ends the process, and only the
// leader of the metadata log resigns when its disk hangs. Why: a flapping disk would bounce
// leadership, and a hung one would stall its partitions.
//
// Rule S15. A failed sync is never retried, even by a later process. Startup rewrites whatever is
// not proven to be synced: journal batches, large appends (J13), checkpoints and directory entries.
// If it finds unsynced commits, it replaces both checkpoints, so that neither is replayed through
// them. A segment file with unsynced writes is synced before it is closed to stay within
// open.files.max (but see J18). Why: after a failed sync, the kernel may mark unwritten pages
// clean, so a later sync that succeeds proves nothing. Linux may also forget the error when the
// file is closed.
//
// Rule S26. Records leave a log only under an authority that covers their offsets: a new log start
// offset, a metadata snapshot, an upload, a replacement segment, a leader's verified copy (S33), or a
// recorded deletion or reassignment (core/storage/removal_guard.go). The architecture test lists who
// may claim each.
// Files are removed and truncated only by internal/removal, under an authority for that kind of file.
// That another node lacks records is no authority:
//
//   - A follower diverges: it syncs a copy to a quarantine-* file, and then truncates at the batch
//     boundary. Where compaction or transactions force it to empty the log, it copies all of it.
//   - The same on a full disk: a tail above the HW goes without a copy. With committed records,
//     that replica waits for space, as it does once quarantine.max.bytes of them are set aside.
//   - The metadata log diverges below its floor (J21): the node exits.
//   - The metadata lacks a log and no removal record was applied, or assigns it to others in an
//     older epoch than the log's: the log is written back, and its directory renamed to -stray.
//     So is a reassigned log with committed records that the current replicas lack (S16).
//   - A directory that no checkpoint records has a log's name: files with batches that the log
//     lacks become quarantine-* files.
//   - Recovery ends a log at a torn write (J3, J13, K1), which may be corruption of acknowledged
//     records: it first syncs the intact batches that it gives up to a quarantine-* file. On a full
//     disk it starts without the copy (J15), but a takeover from Kafka fails.
//   - The journal has lost commits whose batches are in a segment file: the log copies them likewise,
//     soon after the start and before it changes its files.
//
// Why: a wrong election or a restored controller would make the intact replicas destroy the last
// copies, and one flipped bit would destroy the records after it.
//
// Rule S32. core/blocked.go lists the states in which a broker waits to protect data. A log offers to
// give up two kinds of ranges: corrupt ones for which every replica has responded without a usable
// copy, and committed ones that it cannot set aside. An operator's consent names exactly such a
// range, lasts until the process ends, and applies only if one more attempt fails. Corrupt offsets
// then become empty batches, and the transaction markers among them are written again. The other
// replicas copy that gap without consent, because it replaces none of their batches. Gap: a commit
// marker stays lost if all records of its transaction are remote. Why: a compacted log never passes
// a corrupt range, so it would block consumers and new replicas forever.
//
// Rule S66. Where no config sets the retention, a record is also kept for that period after its
// arrival. A leader rounds the arrival time of a batch that is more than an hour old up by a day, and
// its followers copy these times from fetch responses. Checkpoints store them. Replay substitutes the
// current time, and an import or a rebuild the time of the file. Why: a backfill, or timestamps in
// seconds, would be acknowledged and deleted within minutes. Gaps: release 0.9 neither applies nor
// keeps the times, and the object store does not have them.
//
// Rule J7. A log has a number that is never reused. Its create entry maps the number to topic id,
// partition and name. Its directory is created with its first file, and its drop entry is synced
// before any file is renamed or removed. Gap: logs cannot move between data directories. Why: a
// partition that leaves a broker and returns has the same topic id, so replay would apply the old
// log's truncations to the new one.
//
// Rule J9. A checkpoint holds each log's start offset, epochs, producers, segments, synced file
// position, and the journal location of each later batch. There are two checkpoint files, and a new
// checkpoint replaces or extends (J20) the older. Log files are synced first, then directories,
// then the checkpoint; journal space that neither checkpoint needs is then recycled. Checkpoints
// and metadata snapshots have no size limit: a reader may enforce only limits that the writer
// enforces. Why: some of this state is in no log file, and a broker that rejects its own file never
// starts again.
//
// Rule J10. A file is truncated, removed or rewritten only after the journal entry for that change
// is durable. Recovery trusts a file up to its checkpointed position or a later truncation, treats
// bad bytes there as corruption, and rewrites the rest from the journal. The last block may be
// torn, so it is rewritten before the file is extended or closed. Checkpoints hold a copy of it.
// Once the state exceeds journal.checkpoint.bytes, an idle log drops that copy, and its next
// writeback waits for a checkpoint that has it again.
//
// Recovery never overwrites bytes without a verified copy. Batches that share a rewritten block are
// verified and preserved. A corrupt batch is zeroed after its bytes have been copied to a
// quarantine-batch-* file. No copy is made of unreadable blocks, on a full disk, or of bytes beyond
// a truncation (J13). Why: a synced, truncated and rewritten range would look corrupt. Under
// replicated, the segment holds the only copy of a large append.
//
// Rule J11. Replay applies entries to the checkpointed state, skips those it already has, and opens
// no partition file. An append must start at the log end. Why: retention and compaction may have
// changed the files since.
//
// Rule J12. A segment is compacted only when all of it is synced, and removed only after the entry
// with the new start offset is synced. A replaced file stays until a synced checkpoint names its
// successor. Checkpoints list a deleted file until its removal is synced. Why: replay would find
// changed files or missing records, or a power loss would restore the file.
//
// Rule J13. Large appends may be written to the partition log before the journal records them. One
// threshold, which follows the device and is at most large.append.bytes, decides what is large: an
// append, or a group of small ones that queue up for one log (large_append_threshold.go).
// Before any other entry of that log, those that are not recorded yet enter
// the journal as ordinary appends. What the journal entry of a large append guarantees depends on
// durability:
//
//   - fsync: the entry refers only to a synced prefix of the file, and holds the bytes after the
//     last whole block.
//   - replicated: the file is written but not synced (A7), and the entry lists batch checksums.
//     After the file is synced, a second entry says so and holds the last partial block. Startup
//     verifies and rewrites the batches that no second entry covers. After a reboot, or a disk
//     error that took the directory offline, the page cache may be lost, and startup truncates
//     the log at the first bad batch. Otherwise it truncates only at a batch with a
//     missing or zeroed sector, as after a remount. Other bad batches, and those that compaction
//     has seen or that were already offline, are marked corrupt. Rewriting changes no later batch
//     and needs no free space, so recovery can be killed at any point. If a full disk prevents
//     restoring journaled batches, the log is truncated at the next batch that is only in the file.
//     The intact batches of either truncation are set aside if there is space.
//
// Why: writing twice halves a slow device's throughput. Under replicated, waiting for the device
// would make producers slower than with Kafka. But a restart that trusted unsynced bytes would
// serve garbage, and truncating below compacted data would empty the log.
//
// Rule J15. Startup needs no free space and does not read file ranges that are known to be synced.
// Records that are only in the journal are served from it. Why: a broker must start on a full disk.
//
// Rule J16. Producer state, epochs and start offsets reach Kafka's files only at a clean stop. Why:
// otherwise each election would cost a write, rename and sync per partition.
//
// Rule J17. Each start journals the value of durability. If it changed, recovery first replays the
// existing journal. Why: changing the config after a crash must not lose records that were
// acknowledged under the old value.
//
// Rule J18. While 512 logs or more await writeback or export, writes of up to 128 KiB, new
// partition directories and Kafka's files are not synced one by one. One sync of the file system
// (syncfs), begun after them, covers them before a checkpoint, a large append or version=1 (K1)
// relies on them. Its failure takes the directory offline. This needs Linux 5.17 with ext4, XFS or
// Btrfs, and never applies to writeback of the metadata log. Why: a partition's first record and
// export would cost a dozen syncs. Older kernels do not report every failure of syncfs; newer ones
// report it even for closed files.
//
// Rule J19. For each 16 MiB that the active segment grows, a checkpoint appends the index entries
// below the HW to the index files, and records their checksums. After a restart, only the batches
// after this prefix are read to rebuild the index. A truncation below the HW discards the prefix.
// It is never synced, and a failure to write it is ignored. Why: a follower's read, and with it
// acks=all producers, would wait for a scan of up to 1 GiB. Of this prefix, and of a sealed segment's
// index, memory holds only a sample, unless the segment is corrupt. Sealing reads the prefix back.
//
// Rule J20. A checkpoint costs what has changed. Once the state exceeds a quarter of
// journal.checkpoint.bytes, a checkpoint appends the changed logs, with only their changed
// producers, to the older file, syncs them, and then rewrites the header. Each file is complete
// without the other. A file is rewritten whole after a start or a failed checkpoint, when it
// exceeds the state by half, and at the latest after 64 times the state in checkpoint intervals.
// Gap: a changed log's segments, epochs and batches above the HW are written whole. Why: rewriting
// a large state for each interval multiplies the writes. A base shared by both files would be a
// single point of failure, and a file that is never rewritten would keep undetected corruption.
//
// Rule J21. A log stores its caught-up epoch, in order with its appends (S7), and its floor: its
// HW, journaled within a second of a change and without a sync of its own. A truncation lowers the
// floor, and revokes a caught-up epoch whose start it removes. Releases before 0.5 ignore both.
// Why: after a crash, a replica could not tell committed records from an uncommitted tail. The same
// entries hold the purged end (S33), and checkpoints the last batch's CRC (S34). Releases before 0.7
// ignore those, and a log without a purged end counts as purged as far as it is compacted. Both also
// hold the clean end of a copy (S33). Releases before 0.8 ignore it, and their own entries void it.
//
// Rule J22. Before a repair writes into a segment file, it syncs the write's first and last block
// to repair-blocks, and recovery writes those again. That file is emptied durably before anything
// else may change the segment. Only the next checkpoint records that the range is repaired; after
// an earlier crash, the next repair finds it intact. Why: a power loss could tear the intact
// batches that share those blocks, and they may be the last copy.
//
// Rule J23. Only files with the names that this broker or Kafka gives them are removed, so a deleted
// directory with other entries remains. A deleted file is truncated in steps only if it is a regular
// file with one link. A rename or removal that is refused without a disk error is logged and retried
// with backoff. Gaps: appends, truncations and repairs change a segment under all its links, and a
// log whose file or directory needs a name that cannot be freed is not written back. Why: operators
// keep links and files in the data directory, and garbage is no reason for an outage.
//
// Rule J40. A rebuild takes each offset from a segment file or else from the damaged journal, and
// fills the holes (rebuild_splice.go). It writes only new files before it removes any, so after a
// crash it starts over with the same result. Gaps: it rejects clusters and tiered topics. It does not
// search recycled space, or what follows the journal's last intact commit header. Why: one damaged
// block must not cost the records of all others.
//
// Rule J41. A log whose oldest unsynced batch is between 30 and 60 seconds old is written back and
// synced. A checkpoint follows if the state is small, or no larger than the journal's growth. Gap:
// a full disk or an unreadable batch delays the writeback. Why: a quiet broker would keep days of
// records only in its journal, and checkpoints for one slow log would rewrite the state of all.
//
// Rule J42. durable-commit names the journal and the last commit of the newest checkpoint. It is
// synced before that checkpoint releases any partition file, and checked before recovery changes one.
// Gap: a copy of the journal from after that checkpoint passes, as does any copy if the file is lost,
// is restored too, or could not be written for lack of space.
// Why: an older journal would remove compacted segments that it does not know,
// apply old configs, and issue offsets and producer IDs again.
//
// Rule A1. The journal's memory is a cache of chunks, evictable once durable and unreferenced. Gap:
// slow clients can pin it beyond its bound. Why: with a ring buffer, one stalled consumer would
// block all producers.
//
// Rule A2. Writeback is oldest first, in pieces of at most 1 MiB (see A12), and continues during
// checkpoints. Only large appends bypass it (J13). Files sync concurrently and are deleted
// incrementally. Bytes stay in memory until they are written back: the arena evicts everything else
// first, and producers are paused if there are too many. Gap: a backlog that alone exceeds the
// arena, as on a full disk or a slow follower, is read back from the journal. Why: large writes and
// deletions delay commits by hundreds of milliseconds, and writeback that rereads the journal never
// catches up.
//
// Rule A3. A response's memory is immutable until sent. If a response refers to a memory-mapped
// file range, the range is copied before the file is written or truncated. Pages that sendfile may
// have left in a socket are replaced instead of modified (disk/lend_linux.go). Why: a slow client
// could receive a mix of old and new batches.
//
// Rule A4. Records read from a file are checksummed before they are sent, also if they come
// from the page cache. Gap: a page of a mapped range that the kernel evicts before it is sent is read
// again without a checksum. Why: most consumers do not verify them, and followers would store the
// corruption.
//
// Rule A5. The first start creates one journal segment, and the rest in the background. Why:
// creating all of them takes seconds.
//
// Rule A6. With producer.state.max.entries entries on its broker, one per producer and partition, a
// leader rejects producers that are new to the partition. No entry is evicted early. Followers,
// recovery, markers and internal topics are exempt. Gap: they can exceed the limit, and the marker
// that aborts a rejected transaction admits its producer. Why: evicting an entry would silently
// store a retry twice, and a rejected marker would leave its transaction open.
//
// Rule A7. Under replicated, partition logs are written through the page cache. If those writes
// take a quarter of the time and syncs keep up with them, the broker changes to direct I/O. It
// changes back when the rate falls by a quarter. If the device was the cause, the next attempt
// waits for up to a minute. Gap: meanwhile, acknowledgements of large appends wait for the device,
// and consumers that lag beyond the arena read from it. Why: allocating and filling
// pages limits throughput long before a fast device does. A steady log (J13) always uses the page
// cache, which merges its small writes.
//
// Rule A8. Decompressed records are streamed, and only a bounded number of operations hold a stored
// batch. Compaction and repair write their output as they read, lookups by timestamp and dead letters
// pass a gate, and the memory budget limits the workers with a codec. Gap: a coordinator decompresses
// up to 64 MiB of a batch that a tool wrote to its topic. Compaction skips a segment if recompression
// would grow a batch by more than its size plus 8 MiB. Why: a batch of 100 KB may hold a gigabyte.
//
// Rule A9. The file compaction-reserve holds up to a quarter of the size of the compacted logs'
// closed segments, and at most 64 MiB. If a pass fails on a full disk, compaction removes the file,
// skips the segments whose output still does not fit, and writes the file again. Writeback and the
// journal get no space meanwhile. On a full disk, replaced segments are deleted without a delay,
// whichever pass has replaced them. Gap: nothing is freed if
// more than the reserve would remain of every segment. Why: a disk that is full of superseded records
// would stay full.
//
// Rule A10. Beyond the arena, consumers, followers and compaction read through the page cache, which
// their first read fills. Readers share a range and its verification (A4) while it is in the read
// cache. The scrub reads the device, and so does any reader before it marks a range as corrupt. Gap:
// direct writes leave nothing in the page cache, so the first reader of such records uses the device,
// and a long backlog displaces other data. Why: a cache in the broker costs every producer memory and
// page faults, whether or not a reader comes.
//
// Rule K1. meta.properties has version=2 while in use or after a crash, and version=1 after a clean
// stop has exported all state to Kafka's files, which is impossible while some records are only
// remote. Version 1 without a clean-shutdown marker means Kafka crashed: the broker recovers as
// Kafka would, and registers unclean. Why: Kafka ignores the journal, so it would lose records and
// vote twice. It refuses to start on version 2.
//
// Rule K2. Subdirectories, metadata records and internal topics contain only what Kafka could have
// written. Why: Kafka exits when it finds a directory or a record that it does not know.
//
// Rule K3. A takeover checks everything that the start needs before its first write
// (core.CheckTakeover). Why: a start that fails after writing version=2 leaves a directory that
// neither broker opens.
package storage
