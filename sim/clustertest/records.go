package clustertest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Record is a record of a topic.
type Record struct {
	Topic      string
	Partition  int32
	Offset     int64
	Key, Value []byte
	Headers    map[string][]byte // the last value of each key
}

// position returns where the record is stored.
func (r *Record) position() string {
	return fmt.Sprintf("offset %d of %s-%d", r.Offset, r.Topic, r.Partition)
}

// Records returns the records of a topic that a read_committed consumer gets, ordered by partition
// and offset. It first waits for the transactions that are open in the topic. Request faults and
// CutOffClients do not affect it.
func (c *Cluster) Records(topic string) (all []Record) {
	c.t.Helper()
	for partition := range c.countPartitions(topic) {
		all = append(all, c.readPartition(topic, partition, 0)...)
	}
	return all
}

func (c *Cluster) countPartitions(topic string) (count int32) {
	c.t.Helper()
	c.await(fmt.Sprintf("cannot read topic %q", topic), func() string {
		image := c.newestImage()
		switch {
		case image == nil:
			return "no broker is reachable"
		case image.Topics.At(topic) == nil:
			return "the topic does not exist"
		}
		count = int32(image.Topics.At(topic).Partitions.Len())
		return ""
	})
	return count
}

// readPartition returns the committed records from an offset up to the current high watermark.
func (c *Cluster) readPartition(topic string, partition int32, from int64) (all []Record) {
	c.t.Helper()
	what := fmt.Sprintf("cannot read %s-%d", topic, partition)
	var start, end int64
	c.retry(what, func() (err error) {
		if start, err = c.listOffset(topic, partition, earliestTimestamp); err == nil {
			end, err = c.listOffset(topic, partition, latestTimestamp)
		}
		return err
	})
	for next := max(from, start); next < end; {
		c.retry(what, func() error {
			data, err := c.fetch(topic, partition, next)
			if err != nil {
				return err
			}
			records, after, err := committedRecords(topic, data, next)
			if err != nil || after == next {
				return cmp.Or(err, fmt.Errorf("a transaction is still open at offset %d", next))
			}
			all, next = append(all, records...), after
			return nil
		})
	}
	return all
}

// committedRecords decodes fetched records from an offset on, without those of aborted
// transactions. It also returns the next offset to fetch.
func committedRecords(topic string, data *protocol.FetchPartitionData, from int64) (all []Record, next int64, err error) {
	aborted, batches := slices.Clone(data.AbortedTransactions), data.Records.Bytes
	for next = from; ; {
		h, err := record.ParseHeader(batches)
		if len(batches) == 0 || errors.Is(err, record.ErrTruncated) {
			return all, next, nil
		} else if err != nil {
			return nil, 0, err
		}
		body := batches[record.HeaderBytes:h.Length]
		batches, next = batches[h.Length:], int64(h.EndOffset())
		isAborted := func(a protocol.FetchAbortedTransaction) bool {
			return a.ProducerId == h.ProducerID && a.FirstOffset < next
		}
		if h.Attributes.IsControl() {
			aborted = slices.DeleteFunc(aborted, isAborted)
		}
		if h.Attributes.IsControl() || h.Attributes.IsTransactional() && slices.ContainsFunc(aborted, isAborted) {
			continue
		}
		if body, err = compress.Decompress(h.Attributes.Codec(), body); err == nil {
			err = record.Walk(body, h.Count, func(r *record.Record) error {
				if offset := int64(h.BaseOffset) + int64(r.OffsetDelta); offset >= from {
					all = append(all, Record{topic, data.PartitionIndex, offset, r.Key, r.Value, headerMap(r.Headers)})
				}
				return nil
			})
		}
		if err != nil {
			return nil, 0, err
		}
	}
}

func headerMap(headers []record.RecordHeader) map[string][]byte {
	if len(headers) == 0 {
		return nil
	}
	byKey := make(map[string][]byte)
	for _, h := range headers {
		byKey[h.Key] = h.Value
	}
	return byKey
}
