package api

import (
	"bufio"
	"encoding/binary"
	"fmt"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// mayHaveOversizedRecord reports whether the producer compressed the batch, and its records together
// exceed max.decompressed.message.bytes. Only then is a second pass needed to measure each.
func mayHaveOversizedRecord(rules *replica.ProduceConfig, f *record.Facts) bool {
	return rules.RecordBytesMax > 0 && f.RecordsBytes > int64(rules.RecordBytesMax) &&
		f.Attributes.Codec() != int(compress.None) && !f.Changed
}

// measureRecords suspends the request while a worker checks the size of each record. The resumed
// request rejects the batch if one exceeds limit.
func (p *produceOp) measureRecords(limit int, data *protocol.PartitionProduceData, facts *record.Facts) {
	h := p.handlers
	p.measured = facts
	p.suspend()
	h.env.Work.Do(func(worker int) {
		facts.Err = h.scratch[worker].checkRecordSizes(data.Records.Bytes, &facts.Header, limit)
	}).
		Then(func(task.Done, error) { p.resume() })
}

// checkRecordSizes returns an error if a record of a valid batch exceeds limit. As in Kafka, a
// record's length prefix does not count.
func (w *workerScratch) checkRecordSizes(batch []byte, h *record.Header, limit int) error {
	defer w.decoder.Close()
	stream, err := w.decoder.Open(h.Attributes.Codec(), batch[record.HeaderBytes:h.Length], compress.Unbounded)
	if err != nil {
		return err
	}
	records := bufio.NewReader(stream)
	for i := range h.Count {
		size, err := binary.ReadVarint(records)
		if err != nil {
			return err
		}
		if size > int64(limit) {
			return fmt.Errorf("%w: record %d has %d bytes after decompression, which exceeds max.decompressed.message.bytes=%d",
				protocol.ErrInvalidRecord, i, size, limit)
		}
		if _, err := records.Discard(int(size)); err != nil {
			return err
		}
	}
	return nil
}
