// Package segment encodes and decodes Apache Kafka's on-disk files, byte for byte. It performs no
// I/O.
//
// A log directory holds one directory per partition and a few small files about all partitions.
// This package reads and writes the following, as Kafka 4.3 does:
//
//	TOPIC-PARTITION/                    see PartitionDir
//	  BASE.log                          record batches, see package record; BASE is the base offset, 20 digits
//	  BASE.index                        offset index, see Index
//	  BASE.timeindex                    time index, see Index
//	  BASE.txnindex                     aborted transactions, see Aborted
//	  END.snapshot                      producer state at offset END, see ProducerState
//	  leader-epoch-checkpoint           text, see EpochStart
//	  partition.metadata                text: the topic ID
//	__cluster_metadata-0/
//	  quorum-state                      JSON, see QuorumState
//	recovery-point-offset-checkpoint    text, see PartitionOffset, as are the next two
//	log-start-offset-checkpoint
//	replication-offset-checkpoint       (the high watermarks)
//	.kafka_cleanshutdown                JSON: the broker epoch
//	meta.properties                     Java properties, see MetaProperties
//
// Numbers in binary files are big-endian.
//
//	offset index entry, 8 bytes              time index entry, 12 bytes
//	 0 offset − base offset   int32           0 timestamp, milliseconds   int64
//	 4 position in the .log   int32           8 offset − base offset      int32
//
//	producer snapshot
//	 0 version            int16   1
//	 2 CRC-32C            uint32  of the rest of the file
//	 6 number of entries  int32
//	10 entries of 46 bytes:
//	    0 producer ID               int64
//	    8 producer epoch            int16
//	   10 last sequence             int32   −1: no batch is known
//	   14 last offset               int64   −1: no batch is known
//	   22 offset delta              int32   last sequence − first sequence of the last batch
//	   26 timestamp                 int64
//	   34 coordinator epoch         int32
//	   38 first offset of the open  int64   −1: no transaction is open
//	      transaction
//
// Any input may be corrupt. Decoders return errors that name the position of the problem, and never
// allocate more than a small multiple of the input size.
package segment

import "errors"

// Decoding errors. They are wrapped with the position and the value found.
var (
	ErrInvalid = errors.New("invalid format")
	ErrVersion = errors.New("unsupported version")
)

// Fixed file names.
const (
	LeaderEpochFile       = "leader-epoch-checkpoint"
	PartitionMetadataFile = "partition.metadata"
	QuorumStateFile       = "quorum-state"
	RecoveryPointFile     = "recovery-point-offset-checkpoint"
	LogStartFile          = "log-start-offset-checkpoint"
	HighWatermarkFile     = "replication-offset-checkpoint"
	CleanerFile           = "cleaner-offset-checkpoint" // compaction progress
	CleanShutdownFile     = ".kafka_cleanshutdown"
	MetaPropertiesFile    = "meta.properties"
)
