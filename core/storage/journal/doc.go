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
// Otherwise it is a torn write: it and all later commits were never acknowledged, and are dropped
// permanently. A commit counts as dropped if it is beyond the newest checkpoint's durable sequence
// and has an older generation than that checkpoint, even if later writes make it intact again.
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
package journal
