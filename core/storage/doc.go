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
// write the batches back to segment files in Kafka's layout and formats, in large throttled writes,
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
// batches are verified as they are loaded. Closed segments can be memory-mapped for readers that
// only send the bytes. Corrupt batches without another copy form a corrupt range: those offsets are
// offline, and the rest of the log is still served.
//
// # Deletion
//
// A journal entry removes files from their log. Once the entry is durable they are renamed, and
// after a delay they are deleted in small steps.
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
// Concerns without state are views that cost no memory: logIndexer, timestampSearch,
// truncationPlanner, logEncoder, logReplayer, logImporter and logExporter.
//
// A task that waits holds a guard, which reports errStale if the log was truncated, compacted or
// dropped meanwhile.
//
// # Files
//
//	log*, segment*      a log: append, truncation, retention, tiering, segments and indexes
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
//	kafka_*             importing and exporting Apache Kafka's log directories
//	inspect*            decoding files for tools
//
// Leader epochs and producer state are in internal/epochs and internal/producers, and Kafka's file
// formats are in package segment.
//
// The package does not move logs between directories.
package storage
