package api

import (
	"errors"
	"fmt"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
)

// recordErrors rejects a whole batch and lists the records that caused it.
type recordErrors struct {
	error
	records []protocol.ProduceBatchIndexAndErrorMessage
}

func (r *recordErrors) Unwrap() error { return r.error }

// validateBatch checks an inspected batch against the topic's config, in the same order as Kafka.
// now is the broker's wall clock. It has no side effects.
func validateBatch(version int16, m *protocol.ProduceRequest, rules *replica.ProduceConfig, f *record.Facts, now int64) error {
	switch {
	case m.Acks != int16(replica.AcksAll) && m.Acks != int16(replica.AcksLeader) && m.Acks != int16(replica.AcksNone):
		return fmt.Errorf("%w: acks=%d, want -1, 0 or 1", protocol.ErrInvalidRequiredAcks, m.Acks)
	case f.Attributes.IsTransactional() && !m.TransactionalId.Valid:
		return fmt.Errorf("%w: transactional batch in a request without a transactional ID", protocol.ErrTransactionalIdAuthorizationFailed)
	case f.Batches > 0 && f.BaseOffset != 0:
		return fmt.Errorf("%w: batch base offset: got %d, want 0", protocol.ErrInvalidRecord, f.BaseOffset)
	// before f.Err, because an oversized batch may not have been parsed
	case f.Batches > 0 && f.Length > rules.MessageBytesMax:
		return tooLargeError(f.Length, rules)
	case f.Err != nil:
		return parseError(f.Err)
	case f.Batches != 1:
		return fmt.Errorf("%w: %d record batches for one partition, want exactly one", protocol.ErrInvalidRecord, f.Batches)
	case f.Attributes.Codec() == int(compress.Zstd) && version < 7 && !f.Changed:
		return fmt.Errorf("%w: zstd requires Produce version 7 or later, got %d", protocol.ErrUnsupportedCompressionType, version)
	case !f.Opened:
		return fmt.Errorf("%w: the records were not validated", protocol.ErrUnknownServerError)
	}
	if err := checkHeader(f); err != nil {
		return err
	}
	return checkRecords(rules, f, now)
}

func tooLargeError(size int, rules *replica.ProduceConfig) error {
	return fmt.Errorf("%w: batch of %d bytes exceeds max.message.bytes=%d", protocol.ErrMessageTooLarge, size, rules.MessageBytesMax)
}

// parseError adds the Kafka error code to the error of an unparsable batch.
func parseError(err error) error {
	if code := protocol.ErrNone; errors.As(err, &code) {
		return err // already has a code, for example from recompression
	}
	code := protocol.ErrCorruptMessage
	switch {
	case errors.Is(err, compress.ErrCodec):
		code = protocol.ErrUnsupportedCompressionType
	case errors.Is(err, compress.ErrTooLarge):
		return fmt.Errorf("%w: %w (decompressed.max.bytes)", protocol.ErrMessageTooLarge, err)
	case errors.Is(err, record.ErrOldFormat), errors.Is(err, record.ErrTruncated), errors.Is(err, record.ErrInvalid),
		errors.Is(err, compress.ErrCorrupt):
		code = protocol.ErrInvalidRecord // not retriable, because a retry would send the same bytes
	}
	return fmt.Errorf("%w: %w", code, err)
}

// checkHeader validates the batch header.
func checkHeader(f *record.Facts) error {
	switch {
	case f.Attributes.IsControl():
		return fmt.Errorf("%w: clients cannot write control batches", protocol.ErrInvalidRecord)
	case f.Attributes.IsTransactional() && f.ProducerID == record.NoProducer:
		return fmt.Errorf("%w: transactional batch without a producer ID", protocol.ErrInvalidRecord)
	case f.Attributes.HasDeleteHorizon():
		return fmt.Errorf("%w: clients cannot set a delete horizon", protocol.ErrInvalidRecord)
	case f.Count < 1 || f.Count != f.LastOffsetDelta+1:
		return fmt.Errorf("%w: record count %d does not match last offset delta %d", protocol.ErrInvalidRecord, f.Count, f.LastOffsetDelta)
	case f.ProducerID != record.NoProducer && (f.BaseSequence < 0 || f.ProducerEpoch < 0):
		return fmt.Errorf("%w: producer %d has an invalid epoch %d or sequence %d",
			protocol.ErrInvalidRecord, f.ProducerID, f.ProducerEpoch, f.BaseSequence)
	}
	return nil
}
