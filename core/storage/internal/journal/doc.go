// Package journal implements the write-ahead log that all partitions of a log directory share. It
// is the only I/O on the path to an acknowledgment.
//
// Everything that the directory's partition logs did since the previous commit (batches,
// truncations, epoch starts, votes) goes to the device in one aligned write, a group commit. A
// commit can be acknowledged once it and all earlier commits are written and, depending on the
// durability setting, synced. This package handles entries and bytes; package storage interprets
// them.
//
// # Files (rule J1)
//
// The journal consists of plain files in the root of the log directory (rule K2):
//
//	journal-0000000001.segment   segments, numbered from 1
//	journal-0.checkpoint         the two alternating checkpoint files
//	journal-1.checkpoint
//
// Integers are big-endian and checksums are CRC-32C. A segment starts with a 4096-byte header
// block:
//
//	 0 magic      "BARNJSEG"      24 journal ID    16 bytes     64 crc uint32 of bytes 0–63
//	 8 format     uint16 = 1      40 directory ID  16 bytes
//	10 reserved   uint16          56 segment bytes uint64
//	12 features   uint32: required-feature bits; a reader rejects a journal with an unknown bit
//	16 number     uint64
//
// Commits follow, each at a multiple of 4096 (rule J2):
//
//	  0 magic "JCMT"          40 segment         uint64    88 payload checksum         uint32
//	  4 header bytes uint16   48 position        uint64    92 table checksum           uint32
//	  6 flags        uint16   56 total bytes     uint32    96 previous table checksum  uint32
//	  8 journal ID   16 bytes 60 payload bytes   uint32   100 reserved, zero           20 bytes
//	 24 generation   uint64   64 table bytes     uint32   120 reserved, zero           uint32
//	 32 sequence     uint64   68 previous table  uint32   124 crc of bytes 0–123       uint32
//	                          72 hash of the previous commit uint64
//	                          80 highest sequence known durable uint64
//	128 payload, table, copy of the previous commit's table, zeros up to total bytes
//
// The table lists the commit's entries; see Entry. Each entry records the position of its payload.
// A large payload may be preceded by zeros, which give it the block alignment that it will have in
// its partition's segment file.
//
// A commit's hash consists of its header checksum and its payload checksum, which together cover
// the whole commit.
//
// # Formats
//
// The checkpoints record the journal's format. Segment headers always have format 1. A program
// rejects a directory whose format it does not know.
//
//	1  as above
//	2  adds Replaced entries, for compaction
//	3  adds Filed entries, for large appends that bypass the journal
//	4  adds Written and Synced entries, for large appends that go through the page cache
//	5  adds Evicted and Bootstrapped entries, and a second start offset in checkpoints, for tiered logs
//
// # Torn writes and corruption (rule J3)
//
// Recovery follows the commit chain from the newest valid checkpoint. The first invalid commit is
// corrupt if and only if some valid commit of this journal declares it, or a later commit, durable.
// Otherwise it is taken for a torn write: it and all later commits are dropped permanently, after the
// Replayer has copied their intact batches. A commit counts as dropped if it is beyond the newest
// checkpoint's durable sequence and has an older generation than that checkpoint, even if later
// writes make it intact again.
//
// A commit that has no successor after 10 ms gets an empty witness commit (rule J4), so that
// corruption of the last commit of a burst is not mistaken for a torn write. If the sync comes
// later, another witness follows it.
//
// A corrupt commit is repaired from its own table or from the copy in the next commit, and each of
// its batches is verified by its own CRC. The commit's bytes are saved in the file
// quarantine-commit-SEQUENCE (see recovery_repair.go).
//
// Segments that neither checkpoint needs become spares. A spare is reused by giving it a new
// number, first in its header and then in its file name. Its old commits are invalid because they
// record their old location. A spare that was never used has number 0.
//
// # Large appends
//
// Batches that bypass the journal are still buffered in its arena (see arena_external.go). A Filed
// entry then records that they are durable in the partition's segment file. Alternatively, a
// Written entry records that they are in the file, and a later Synced entry records how far the
// file is durable.
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented.
//
// Rule J1. Each data directory has one journal: segments and two checkpoints, as plain files in its
// root. Headers carry the format, required features, journal id and directory id. Why: Kafka
// rejects unknown subdirectories, and without the ids a restart could replay another journal's
// segments.
//
// Rule J2. A commit carries the journal id, a generation (incremented at each start), a sequence
// number that never decreases, its own position and length, the previous commit's hash, the highest
// sequence known to be synced, a table of its entries, checksums, and a copy of the previous
// commit's table. Why: recovery must tell a torn commit from a corrupt one and an old commit from a
// new one, and must know which logs a corrupt commit touched.
//
// Rule J3. Recovery replays from the newest valid checkpoint to the first bad commit, then scans
// all segments for later ones. If any of them declares that the bad commit, or a later one, was
// synced, the bad commit is corrupt: replay continues for unaffected logs and ends with a
// checkpoint. Otherwise it is torn, and is dropped with its successors. Why: a power loss may
// persist only the second of two commits in flight, which is harmless. Corruption of acknowledged
// data must not be mistaken for that.
//
// Rule J4. If a commit has no successor within 10 ms, the journal writes an empty witness commit,
// and a second one if the sync completes later. A clean stop writes a closing commit. Why: only a
// successor proves that the last commit was synced. Without one, its corruption would look like a
// torn write.
//
// Rule J5. A corrupt commit's table, or its copy in the next commit, identifies the affected logs.
// If both are unreadable, all logs and the node's vote must be treated as corrupt. Gap: the broker
// then refuses to start and names the location. Why: a lost truncation or vote leaves no offset gap
// to detect.
//
// Rule J6. Under replicated, a commit is declared synced only after an explicit sync. The journal
// syncs every second, every 32 MiB, and for entries that require it. A partition log with large
// appends is synced one second after its previous sync ended. The batch that reaches a log's
// flush.messages is durable only when synced, and a shorter flush.ms starts a sync sooner. Such a
// log treats its large appends as under S24. Why: a later commit would declare bytes synced that
// are only in the page cache, and an ordinary power loss would look like corruption.
//
// Rule J8. core/storage/internal/journal/entry.go defines the entry kinds. Recovery stops at an unknown
// required kind. An append entry also identifies its idempotent producer. Why: skipping an entry
// would silently change a log, and a retry must be deduplicated even if the original batch is
// corrupt and unreadable.
//
// Rule J14. Data may fill 15/16 of the journal. The rest is reserved for control entries (such as
// truncations) and the metadata log, and coordinators and transaction markers may use half of it.
// Control entries never wait and may exceed the journal's size limit, which also rises if a
// metadata batch needs larger segments. Segments beyond the limit are removed once they are
// recycled. One spare segment is reserved for a full disk, and coordinators and markers may use
// half of that too. Data is admitted only into segments that exist, so queued commits cannot use up
// the spare. Produce requests wait while writeback lags, and fail when the disk is full.
// A segment that does not fit returns its space, and is retried once it fits with a quarter segment
// left for writeback. While that quarter is free, an unused next segment serves as the spare.
// Why: a full journal must accept the entry that frees space, and continue once it is free.
package journal
