// Package placement computes and checks the checksums that bind each batch of a segment to its place:
// the topic ID, the partition, the segment, the position, the base offset and the leader epoch. A
// batch's own CRC covers none of those. The package does no I/O.
//
// Each block of 4,096 bytes of a segment file has one Entry of 8 bytes, however small its batches
// are. An entry is computed from headers alone, so an append does not read its records again. A batch
// belongs to the block that holds the last byte of its CRC. That block thus has all of the fields
// that its entry covers, except for up to 20 bytes of its first batch.
//
//	entry.go       the format of an entry
//	block.go       what an entry says about the batches in a block
//	correction.go  how corrupt header fields are identified
//	foreign.go     how foreign batches are told from a corrupt header
//	checksums.go   the entries of a segment, and their form in a checkpoint
//	page.go        their form in the segment's .checksums file
//
// Rule J44. A batch that its block's entry contradicts is corrupt, and one that the entry confirms is
// in its place. Only the others are placed by inference (J43). Checkpoints hold the newest entries,
// and the size and ID of the segment's .checksums file, which is synced first and has the older ones.
// Replay adds the entries of later appends. A file that no checkpoint refers to is ignored, and Apache
// Kafka and older releases leave no such reference. A file that is missing or fails its CRCs is
// discarded. Segments without entries get them when they are read, which a scrub does first.
//
// Gaps: what was misplaced before it had an entry counts as in place. A rebuild (J40) uses no entries.
// A block with a lost batch, or with other bytes after a repair, has none until the next scrub.
// Foreign bytes can pass if their block keeps a witness and its headers are not in order. Otherwise
// they cost all batches of the block, and so can headers that are too corrupt to be corrected. Batches
// between two destroyed headers of one block are contradicted, because a record's value could hold
// them. Why: a misdirected block would serve another topic's records, and a repair would spread them.
package placement
