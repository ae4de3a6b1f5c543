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
// A topic object is written before a broker's first upload for the topic, and before its next
// upload after the topic has changed or a minute has passed. It is the only kind that is
// overwritten. The last writer wins, so its partition count and configs may be out of date.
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
package tier
