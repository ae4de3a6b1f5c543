package api

import (
	"errors"
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// invalidRecordsError says that a batch has records that may not enter its topic. Which ones they are takes another look at the
// records, apart from the loop. A client is told of each of them, since it takes the others for good ones.
type invalidRecordsError struct {
	rules replica.ProduceConfig
	now   int64 // the broker's time of day
}

func (b *invalidRecordsError) Error() string { return "some records may not enter this topic" }

// checkRecords decides about keys and timestamps. Its error is a *invalidRecordsError if it is about single records.
func checkRecords(rules *replica.ProduceConfig, f *record.Facts, now int64) error {
	switch {
	case rules.KeyRequired && f.Keyless > 0:
	case rules.LogAppendTime && f.Attributes.IsLogAppendTime() && !f.Changed:
		return fmt.Errorf("%w: a producer does not set the timestamp type LogAppendTime", protocol.ErrInvalidTimestamp)
	case skewOf(rules, min(f.MinTimestamp, now), now) != skewNone, skewOf(rules, max(f.MaxSeen, now), now) != skewNone:
	default:
		return nil
	}
	return &invalidRecordsError{rules: *rules, now: now}
}

// A timestampSkew is where a timestamp lies too far from the broker's time.
type timestampSkew int

const (
	skewNone timestampSkew = iota
	skewPast
	skewFuture
)

// skewOf returns the side on which a record's timestamp is too far away.
func skewOf(rules *replica.ProduceConfig, timestamp, now int64) timestampSkew {
	switch {
	case rules.LogAppendTime || timestamp == record.NoTimestamp: // there is no CreateTime to judge
	case timestamp < now && uint64(now-timestamp) > uint64(rules.BeforeMax):
		return skewPast
	case timestamp > now && uint64(timestamp-now) > uint64(rules.AfterMax):
		return skewFuture
	}
	return skewNone
}

// collectRecordErrors finds the bad records of a batch, then goes on with the request, which refuses the batch.
func (p *produceOp) collectRecordErrors(bad *invalidRecordsError, data *protocol.PartitionProduceData, facts *record.Facts) {
	h := p.handlers
	p.suspend()
	h.env.Work.Do(func(worker int) { facts.Err = bad.collect(&h.scratch[worker], data.Records.Bytes, &facts.Header) }).
		Then(func(task.Done, error) { p.resume() })
}

// maxRecordErrors is how many bad records of a batch a client is told of. A small compressed batch may have millions.
const maxRecordErrors = 1 << 16

// collect returns a refusal that names the bad records. It reads no state, so it may run apart from the loop.
func (b *invalidRecordsError) collect(w *workerScratch, batch []byte, h *record.Header) error {
	noKey := protocol.String("a record of a compacted topic needs a key")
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
			code = protocol.ErrInvalidTimestamp // Kafka's code as soon as one timestamp is bad
			reason = skewMessages[at]
		} else {
			return nil
		}
		if all++; all == 1 {
			first = fmt.Sprintf("record %d with timestamp %d: %s", i, timestamp, reason.Value)
		}
		if all <= maxRecordErrors {
			named = append(named, protocol.ProduceBatchIndexAndErrorMessage{BatchIndex: i, BatchIndexErrorMessage: reason})
		}
		return nil
	})
	if err == nil && all == 0 {
		err = errors.New("no record is bad at the second look")
	}
	if err != nil {
		return fmt.Errorf("%w: %w", protocol.ErrInvalidRecord, err)
	}
	return &recordErrors{error: fmt.Errorf("%w: %d of %d records are refused, first %s", code, all, h.Count, first), records: named}
}
