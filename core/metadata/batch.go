package metadata

import (
	"errors"
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// transaction is an open metadata transaction (KIP-868). Its records take effect together when it
// ends, or not at all. Only Apache Kafka writes them, when it bootstraps a cluster.
type transaction struct{ records []pendingRecord }

type pendingRecord struct {
	record protocol.Record
	offset record.Offset
}

// InTransaction reports whether the log ends inside a metadata transaction. A new leader must abort
// it, because it can no longer be completed.
func (i *Image) InTransaction() bool { return i.openTxn != nil }

// ApplyBatch applies one batch of the metadata log. Control batches only advance the end offset.
func (i *Image) ApplyBatch(batch []byte) error {
	h, err := record.ParseHeader(batch)
	if err != nil {
		return err
	}
	if h.BaseOffset != i.End {
		return fmt.Errorf("metadata batch at offset %d does not follow %d", h.BaseOffset, i.End)
	}
	i.removed = nil
	if err = i.applyRecords(batch, &h); err == nil {
		i.End = h.EndOffset()
	}
	return err
}

func (i *Image) applyRecords(batch []byte, h *record.Header) error {
	if h.Attributes.IsControl() {
		return nil
	}
	return record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		m, err := protocol.DecodeRecord(r.Value)
		if err == nil && i.bootstrap != nil {
			err = i.endBootstrap(m.Message)
		}
		if err != nil {
			return fmt.Errorf("offset %d: %w", h.BaseOffset+record.Offset(r.OffsetDelta), err)
		}
		return i.applyOrBuffer(m, h.BaseOffset+record.Offset(r.OffsetDelta))
	})
}

// applyOrBuffer applies a record, or buffers it until its transaction ends.
func (i *Image) applyOrBuffer(r protocol.Record, offset record.Offset) error {
	switch r.Message.(type) {
	case *protocol.BeginTransactionRecord:
		if i.openTxn != nil {
			return fmt.Errorf("a metadata transaction begins at offset %d inside another", offset)
		}
		i.openTxn = &transaction{}
		return nil
	case *protocol.EndTransactionRecord:
		if i.openTxn == nil {
			return fmt.Errorf("a metadata transaction ends at offset %d, but none is open", offset)
		}
		records := i.openTxn.records
		i.openTxn = nil
		for _, p := range records {
			if err := i.Apply(p.record, p.offset); err != nil {
				return err
			}
		}
		return nil
	case *protocol.AbortTransactionRecord:
		if i.openTxn == nil {
			return fmt.Errorf("a metadata transaction is aborted at offset %d, but none is open", offset)
		}
		i.openTxn = nil
		return nil
	}
	if i.openTxn != nil {
		i.openTxn.records = append(i.openTxn.records, pendingRecord{r, offset})
		return nil
	}
	return i.Apply(r, offset)
}

// Restore replaces the image with a snapshot of the state below end. All topics, including deleted
// ones, are reported as changed. It fails, leaving the image unchanged, if the records are
// inconsistent or the snapshot is older than the image.
func (i *Image) Restore(batches [][]byte, end record.Offset) error {
	if end < i.End {
		return fmt.Errorf("the snapshot ends at offset %d, before the image's end offset %d", end, i.End)
	}
	next := Image{}
	if end == 0 {
		records, err := DecodeRecords(batches)
		if err != nil {
			return fmt.Errorf("snapshot: %w", err)
		}
		next.bootstrap, batches = records, nil
	}
	for _, batch := range batches {
		h, err := record.ParseHeader(batch)
		if err != nil {
			return err
		}
		if err := next.applyRecords(batch, &h); err != nil {
			return fmt.Errorf("snapshot: %w", err)
		}
	}
	if next.openTxn != nil {
		return errors.New("snapshot: ends inside a metadata transaction")
	}
	for _, t := range i.Topics.All {
		next.markChanged(t.ID, wholeTopic)
	}
	next.End, next.TopicsEnd, next.brokersChanged = end, end, next.brokersChanged || i.brokersChanged || i.End > 0
	next.Auxiliary.inheritFrom(&i.Auxiliary)
	*i = next
	return nil
}
