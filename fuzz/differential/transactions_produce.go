package main

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A txnBatch is a batch of the transactions workload, before its sequence is resolved.
type txnBatch struct {
	version       int16 // the version of the Produce request
	partition     int32
	records       int32
	value         int
	transactional bool
	sequence      string // next, duplicate, gap or zero
}

// txnPartition is what the client knows about its writes to one partition.
type txnPartition struct {
	writer      producerEpoch // producer ID and epoch of the last stored batch
	first, next int32         // the first sequence of the last stored batch, and the one after its last
	producers   []int64       // the producer ids that DescribeProducers returned last
	end         int64         // the high watermark that Fetch returned last
	// by producer ID: the first offset of its open transaction, as DescribeProducers returned it last
	open map[int64]int64
	// producer ID and epoch of each rejected or duplicate batch since the producer's last stored
	// one
	unstored []producerEpoch
	values   map[batchIdentity]int // of the stored batches
}

// batchIdentity is what a partition recognizes a retry by.
type batchIdentity struct {
	producer          producerEpoch
	sequence, records int32
}

func (c *txnClient) produce(p producerEpoch, b txnBatch) string {
	part, sequence := &c.partitions[b.partition], int32(0)
	if part.writer == p && part.next > 0 && b.sequence != "zero" {
		sequence = part.next
		if b.sequence == "duplicate" {
			sequence, b.records = part.first, part.next-part.first
		}
	}
	if b.sequence == "gap" {
		sequence += 3
	}
	// Barnabas rejects a retry with other values, and Kafka does not.
	identity := batchIdentity{p, sequence, b.records}
	if value, isStored := part.values[identity]; isStored {
		b.value = value
	}
	req := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: c.timeoutMillis(), Topics: []kmsg.ProduceRequestTopic{{
		Topic: c.topic.name, TopicID: c.topic.id,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: b.partition, Records: b.encode(p, sequence)}},
	}}}
	if b.transactional {
		req.TransactionID = &c.id
	}
	row := call[*kmsg.ProduceResponse](c.session, b.version, req).Topics[0].Partitions[0]
	result := fmt.Sprintf("%s offset=%d", writeErrorName(row.ErrorCode), row.BaseOffset)
	if slices.ContainsFunc(part.unstored, func(other producerEpoch) bool {
		return other.id == p.id && (other.epoch != p.epoch || slices.Contains(part.producers, p.id))
	}) {
		result += noteUnrelatedBatch
	}
	start, isOpen := part.open[p.id]
	if !isOpen {
		start = part.end
	}
	if b.transactional && row.ErrorCode == 0 && row.BaseOffset < start {
		result += noteBeforeTransaction
	}
	if row.ErrorCode != 0 || row.BaseOffset < part.end {
		part.unstored = append(part.unstored, p)
		return result
	}
	part.writer, part.first, part.next = p, sequence, sequence+b.records
	if part.values == nil {
		part.values = make(map[batchIdentity]int)
	}
	part.values[identity] = b.value
	if b.transactional {
		part.unstored = slices.DeleteFunc(part.unstored, func(other producerEpoch) bool { return other.id == p.id })
	}
	return result
}

// The layout of a record batch.
const (
	batchLengthEnd     = 12 // the length counts the bytes after its own field
	batchCRCEnd        = 21 // so does the CRC
	transactionalBatch = 0x10
	controlBatch       = 0x20
)

func (b txnBatch) encode(p producerEpoch, sequence int32) []byte {
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, LastOffsetDelta: b.records - 1, NumRecords: b.records,
		FirstTimestamp: now, MaxTimestamp: now, ProducerID: p.id, ProducerEpoch: p.epoch, FirstSequence: sequence,
	}
	if b.transactional {
		batch.Attributes = transactionalBatch
	}
	for i := range b.records {
		record := kmsg.Record{OffsetDelta: i, Value: fmt.Append(nil, b.value)}
		record.Length = int32(len(record.AppendTo(nil)) - 1) // without the one byte of a length of 0
		batch.Records = record.AppendTo(batch.Records)
	}
	raw := batch.AppendTo(nil)
	binary.BigEndian.PutUint32(raw[batchLengthEnd-4:], uint32(len(raw)-batchLengthEnd))
	binary.BigEndian.PutUint32(raw[batchCRCEnd-4:], crc32.Checksum(raw[batchCRCEnd:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}
