package api

import (
	"errors"
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// invalidRecordsError reports that some records of a batch violate the topic's config. Identifying
// them takes a second pass, off the event loop. The response must list each of them, because
// clients assume that unlisted records are valid.
type invalidRecordsError struct {
	rules replica.ProduceConfig
	now   int64 // the broker's wall clock
}

func (b *invalidRecordsError) Error() string {
	return "the batch has records that are invalid for this topic"
}

// checkRecords validates keys and timestamps. It returns an *invalidRecordsError if individual
// records are at fault.
func checkRecords(rules *replica.ProduceConfig, f *record.Facts, now int64) error {
	switch {
	case rules.KeyRequired && f.Keyless > 0:
	case rules.LogAppendTime && f.Attributes.IsLogAppendTime() && !f.Changed:
		return fmt.Errorf("%w: producers must not set the timestamp type LogAppendTime", protocol.ErrInvalidTimestamp)
	case skewOf(rules, min(f.MinTimestamp, now), now) != skewNone, skewOf(rules, max(f.MaxSeen, now), now) != skewNone:
	default:
		return nil
	}
	return &invalidRecordsError{rules: *rules, now: now}
}

// timestampSkew is the direction in which a timestamp is too far from the broker's clock.
type timestampSkew int

const (
	skewNone timestampSkew = iota
	skewPast
	skewFuture
)

// skewOf checks a record's timestamp against the topic's limits.
func skewOf(rules *replica.ProduceConfig, timestamp, now int64) timestampSkew {
	switch {
	case rules.LogAppendTime || timestamp == record.NoTimestamp: // there is no CreateTime to validate
	case timestamp < now && uint64(now-timestamp) > uint64(rules.BeforeMax):
		return skewPast
	case timestamp > now && uint64(timestamp-now) > uint64(rules.AfterMax):
		return skewFuture
	}
	return skewNone
}

// collectRecordErrors suspends the request while a worker identifies the invalid records. The
// resumed request then rejects the batch.
func (p *produceOp) collectRecordErrors(bad *invalidRecordsError, data *protocol.PartitionProduceData, facts *record.Facts) {
	h := p.handlers
	p.suspend()
	limit := maxRecordErrors - p.recordErrors
	h.env.Work.Do(func(worker int) {
		facts.Err = bad.collect(&h.scratch[worker], data.Records.Bytes, &facts.Header, limit)
	}).
		Then(func(task.Done, error) { p.resume() })
}

// maxRecordErrors bounds the record errors reported for one request. A small compressed batch can
// hold millions of records.
const maxRecordErrors = 1 << 16

// collect returns a *recordErrors that lists up to limit invalid records. It touches no shared
// state, so it may run off the event loop.
func (b *invalidRecordsError) collect(w *workerScratch, batch []byte, h *record.Header, limit int) error {
	noKey := protocol.String("a compacted topic requires records to have a key")
	skewMessages := [...]protocol.NullString{
		skewPast: protocol.String(fmt.Sprintf("the timestamp is before the broker's time %d by more than message.timestamp.before.max.ms=%d",
			b.now, b.rules.BeforeMax)),
		skewFuture: protocol.String(fmt.Sprintf("the timestamp is after the broker's time %d by more than message.timestamp.after.max.ms=%d",
			b.now, b.rules.AfterMax)),
	}
	code, all, first := protocol.ErrInvalidRecord, 0, ""
	var named []protocol.ProduceBatchIndexAndErrorMessage
	err := w.scan(batch, h, func(i int32, rec record.Summary) error {
		var reason protocol.NullString
		timestamp := h.BaseTimestamp + rec.TimestampDelta
		if b.rules.KeyRequired && rec.Keyless {
			reason = noKey
		} else if at := skewOf(&b.rules, timestamp, b.now); at != skewNone {
			code = protocol.ErrInvalidTimestamp // Kafka uses this code if any timestamp is invalid
			reason = skewMessages[at]
		} else {
			return nil
		}
		if all++; all == 1 {
			first = fmt.Sprintf("record %d with timestamp %d: %s", i, timestamp, reason.Value)
		}
		if all <= limit {
			named = append(named, protocol.ProduceBatchIndexAndErrorMessage{BatchIndex: i, BatchIndexErrorMessage: reason})
		}
		return nil
	})
	if err == nil && all == 0 {
		err = errors.New("the batch was marked invalid, but a second scan found no invalid record")
	}
	if err != nil {
		return fmt.Errorf("%w: %w", protocol.ErrInvalidRecord, err)
	}
	return &recordErrors{error: fmt.Errorf("%w: %d of %d records are invalid; the first is %s", code, all, h.Count, first), records: named}
}
