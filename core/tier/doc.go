// Package tier implements tiered storage (KIP-405) on an env.Store.
//
// There is no metadata besides the objects. They never change, their names describe them, and a
// listing is the catalog. An offset and its leader epoch identify a record and all records before
// it, so each replica decides from its own leader epochs which objects belong to its history (rule
// R1). Uploads therefore need no fencing, and objects may overlap.
//
// # Names
//
//	CLUSTER/TOPIC/PARTITION/END-BASE-EPOCH-TIMESTAMP-BYTES-FIRST-SUM   an object with batches
//	CLUSTER/TOPIC/PARTITION/start/OFFSET-EPOCH                         a start marker
//	CLUSTER/topics/TOPIC                                               a topic object
//	CLUSTER/writers/CLAIM-BROKER-INCARNATION                           a writer object, empty (rules R9, R10)
//
// CLUSTER is the cluster ID, and TOPIC the topic ID in Kafka's 22 characters. END and OFFSET are
// padded with zeros to 20 decimal digits, so that names sort by them. FIRST and SUM have 8
// lowercase hexadecimal digits. All other numbers are decimal, without sign or padding. An object's
// name ends with -GENERATION if that is above 0 (rule R11). Other names are ignored, until their
// topic is deleted.
//
// All integers in the contents are big-endian, and all checksums are CRC-32C.
//
// # Objects
//
// An object holds whole batches of the leader epoch EPOCH as in a segment file, and then a trailer.
// The batches cover the offsets [BASE, END) without a gap: where compaction left one, there is an
// empty batch. All records were below the last stable offset when they were uploaded.
//
//	TIMESTAMP  the greatest max timestamp of the batches, or the time of the upload if none has one
//	BYTES      the size of the batches, and so the position of the trailer
//	FIRST      the CRC field of the first batch, or 0 if compaction may have rewritten that batch
//	SUM        the checksum of the trailer
//
// The trailer extends to the end of the object:
//
//	uint16    version, 1
//	16 bytes  topic ID
//	int32     partition
//	uint32    number of chunks, at least 1; for each:
//	  int64     base offset; the first is BASE, and a chunk ends where the next begins, or at END
//	  int64     position; the first is 0, and a chunk ends where the next begins, or at BYTES
//	  int64     greatest max timestamp, or -1
//	  uint32    checksum of the chunk, which is a run of whole batches
//	uint32    number of aborted transactions that overlap [BASE, END); for each:
//	  int64     producer ID
//	  int64     first offset
//	  int64     offset of the abort marker, which may lie beyond END
//	  int64     last stable offset after the abort
//	uint32    size of the snapshot
//	bytes     the leader epochs and producers at END, as encoded by storage.Snapshot
//
// # Start markers
//
// A start marker is empty. It states that the leader of EPOCH has given up the records below OFFSET
// whose leader epoch is at most EPOCH. Only objects with END ≤ OFFSET and such an epoch may be
// deleted (rule R5). A marker is deleted once another has at least its offset and its epoch.
//
// # Topic objects
//
// A topic object is written before a broker's first object or start marker for the topic, and
// before its next one after the topic has changed or a minute has passed. It is the only kind that
// is overwritten. The last writer wins, so its partition count and configs may be out of date.
//
//	uint16    version, 1
//	16 bytes  topic ID
//	int64     end offset of the writer's metadata image
//	int32     number of partitions
//	int16     replication factor
//	string    name; a string is a uint32 size and that many bytes
//	uint32    number of configs that are set on the topic; for each, in the order of their names:
//	  string    name
//	  string    value
//	uint32    checksum of all preceding bytes
//
// A topic counts as deleted only if the metadata has recorded its deletion.
//
// # Memory and delays
//
// Remote reads go through 80 MiB of chunks and trailers, with read-ahead, and uploads buffer 64
// MiB. Package net/objectstore implements the store for S3 and directories, behind a ristretto
// cache for ranges that are read repeatedly. Read-ahead cannot use that cache, which may reject new
// entries.
//
// A broker's restart begins the delay before a deletion again. After tiering is turned off, a
// topic's objects are deleted once every replica is in sync and none needs them. A controller of
// release 0.4 did not record deletions, so the objects of a topic that it deleted are kept if they
// were still there at the upgrade.
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms. A gap is the part of a rule that is not
// implemented. A replica's local start offset is the first offset on its disk. Its tiered end is
// where objects stop covering its log without a gap. To evict is to delete local segments that the
// object store has.
//
// Rule R1. Objects never change, their names describe them, and a listing is the only catalog. An
// object holds batches of one leader epoch, and applies to those offsets at which the replica's own
// log has that epoch. Before a replica relies on a listed object, it compares the object's first
// batch with its own. Why: an offset and its epoch identify a record and all before it (S5, S6), so
// uploads need no fencing and no metadata log. Only a restored backup uses an epoch twice.
//
// Rule R2. The leader uploads closed segments from its tiered end, up to the last stable offset.
// Each object lists its aborted transactions. An upload's memory is never reused, and at most 8
// objects overtake a PUT. Why: later records may be truncated or have no outcome yet, and a PUT
// that timed out may still be sending.
//
// Rule R3. A replica evicts only below its HW, and only records that it has just read back from the
// store and verified. An object that fails this no longer counts, so the leader uploads its records
// again. A follower in the ISR fills a gap that outlasts its retries. Why: an upload or a listing
// does not show that the object is still intact, and a follower may have the last copy.
//
// Rule R4. Only the leader advances the log start offset over remote records. For retention.bytes,
// each offset counts once. Turning tiering off advances it once, to the local start offset of the
// replica that leads when the config changes. Why: local segments and objects overlap, and counting
// both would delete records early. A later leader may have bootstrapped, and so lack local records
// that its predecessor kept.
//
// Rule R5. A leader first stores its low watermark as a start marker. After a delay, it deletes the
// objects that end at or below the marker and have at most its epoch. A leader that finds a marker
// advances its log start offset, but not over records of a later epoch. A topic's objects are
// deleted only if the metadata has recorded its deletion; it keeps the last 10,000. Why: the next
// leader may have missed the new start, and a deposed one must not delete its successor's objects.
// Dropping a replica may only mean that it moved, and metadata that lacks a topic may be stale,
// restored or new.
//
// Rule R6. A missing name causes a wait, an error or a second upload, and never a deletion or
// OFFSET_OUT_OF_RANGE. No start, clean election, produce or local fetch waits for the store. A load
// outlives the fetch that started it. Why: listings are incomplete and buckets misconfigured, and a
// load that ended with its fetch might never finish.
//
// Rule R7. Both start offsets are journaled. A follower below its leader's local start bootstraps:
// it takes the leader epochs and producers at the leader's tiered end from an object, in one
// journal entry. A truncation below the local start empties the log at the log start offset. Why: a
// replica that confused the two starts would give up the remote records once it leads, and one
// without producers would store retries twice.
//
// Rule R8. An object's name has the checksum of its trailer, and the trailer that of each chunk.
// Nothing is served unverified. After a mismatch the range is requested again, past any cache, and
// then from another object. Why: a batch's own checksum omits its offset and epoch, so another
// range or object would pass it.
//
// Rule R9. A broker plans uploads and start markers, and then makes a claim: the controller records
// it under the process's incarnation ID, and the broker stores it as a writer object and lists all
// writers. Only then does it store what it planned. It also lists the writers before it relies on a
// listed marker or evicts to a listed object, and once a minute. While one is unknown to its
// metadata, it uploads, evicts and deletes nothing, and obeys no marker. If it had a claim before,
// it stores one more. The metadata remembers 10,000 processes, and restore adopts all writers. Why:
// a copy, a backup or an empty disk repeats the cluster ID, offsets and epochs, but lacks every
// later claim. So only one history stores anything after they part. The additional claim stops a
// copy that came first, before its deletions are due.
//
// Rule R10. The metadata names a recent writer object, which only a broker that has listed it may
// replace. A process stops tiering as in R9 while its listing has neither that object nor a later
// one of the same broker. It stores nothing else until that object is newer than its own
// registration. Why: of brokers with different URLs only those of one store continue, even if one
// store is a copy of the other.
//
// Rule R11. After tiering is turned off, each broker releases the topic while all replicas are in
// the ISR and its own have no remote records. A leader first stores a start marker. Once all have
// released the same state of the topic, the controller starts a new generation. Names carry it, and
// objects of earlier generations are ignored and, after the delay, deleted. Why: a replica may need
// objects for records that the leader has on disk, and a late DELETE must not hit what is uploaded
// again.
//
// Rule R12. A leader that the metadata marks as recovering serves nothing until it has listed the
// store. If the newest object is ahead of its log, by leader epoch and then by offset, it bootstraps
// at that object's end, or before a gap that an interrupted upload explains. It first reads its own
// records back, and sets aside those that the store lacks. It ends the open transactions that have
// uploaded records as their trailers say. While the store fails or is foreign, only an operator can
// end the wait. Why: uploaded records are committed (R2), so the store is a replica, and a new epoch
// at a lower offset would disown them (R1). Gap: nothing marks a partition's only replica after its
// directory alone was rolled back in place.
//
// A store that is held after a recovery (S51) extends a log with committed local records only if it
// has the last of them. Otherwise the operator chooses between the log and the store. Gap: a copy of
// the cluster that has continued the log passes for the old history.
//
// Rule R13. A node whose directory is a copy (S64) holds the store (S51) if it becomes the active
// controller before it is admitted. Why: rule R9 needs a running original, whereas one node that was
// moved continues its cluster's history. Gap: a clone that keeps the device's serial number passes for
// the original, and some FUSE file systems have no identity.
package tier
