package storage

import (
	"encoding/hex"
	"fmt"
	"strings"

	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
)

// The kinds of QuarantineItem.
const (
	QuarantineTail      = "tail"      // records that were not known to be committed; they expire
	QuarantineCommitted = "committed" // includes records below the high watermark
	QuarantineBatch     = "batch"     // the bytes of a corrupt batch that recovery has zeroed, or a repair has dropped
	QuarantineStray     = "stray"     // the directory of a partition that the metadata lacks
)

// QuarantineItem is a file or directory in the root of the log directory with records that were set
// aside. A file holds plain record batches, intact or not, and is named
//
//	quarantine-KIND-TOPICID-PARTITION-BASE-END-CRC-TOPIC.batches
//
// The topic ID and the CRC of the batches are hexadecimal.
type QuarantineItem struct {
	Name      string
	Kind      string
	Topic     string // shortened if it is very long
	TopicID   [16]byte
	Partition int32
	Base, End record.Offset // -1 for a directory
	Bytes     int64
}

// QuarantinePartialPrefix is the name prefix of a quarantine file that is still being written.
const QuarantinePartialPrefix = "quarantine-partial-"

// ParseQuarantineName returns what a name says about its item, or false if it is not that of one.
func ParseQuarantineName(name string) (QuarantineItem, bool) {
	q := QuarantineItem{Name: name, Kind: QuarantineStray, Base: -1, End: -1}
	if f, err := segment.ParsePartitionDir(name); err == nil {
		q.Topic, q.Partition = f.Topic, f.Partition
		return q, f.State == segment.StrayPartition
	}
	var id []byte
	var crc uint32
	_, err := fmt.Sscanf(strings.Replace(strings.TrimSuffix(name, quarantineSuffix), "-", " ", 7),
		"quarantine %s %x %d %d %d %x %s", &q.Kind, &id, &q.Partition, &q.Base, &q.End, &crc, &q.Topic)
	copy(q.TopicID[:], id)
	isFile := q.Kind == QuarantineTail || q.Kind == QuarantineCommitted || q.Kind == QuarantineBatch
	return q, err == nil && isFile && q.fileName(crc) == name
}

// Identify takes the topic ID of a stray from its partition.metadata file, if that is intact.
func (q *QuarantineItem) Identify(metadata []byte) {
	q.TopicID, _ = segment.DecodePartitionMetadata(metadata)
}

// quarantineSuffix keeps a file's name from being that of a partition directory.
const quarantineSuffix = ".batches"

func (q *QuarantineItem) fileName(crc uint32) string {
	return fmt.Sprintf("quarantine-%s-%s-%d-%d-%d-%08x-%.120s%s", q.Kind, hex.EncodeToString(q.TopicID[:]),
		q.Partition, q.Base, q.End, crc, q.Topic, quarantineSuffix)
}

// newQuarantineItem describes records of this log.
func (l *Log) newQuarantineItem(kind string, base, end record.Offset) QuarantineItem {
	return QuarantineItem{
		Kind: kind, Topic: strings.TrimSuffix(l.Name, fmt.Sprint("-", l.Partition)), TopicID: l.TopicID,
		Partition: l.Partition, Base: base, End: end,
	}
}
