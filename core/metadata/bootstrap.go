package metadata

import (
	"bytes"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Since Kafka 4.4, `kafka-storage format` puts a new cluster's initial records into the snapshot at
// offset 0 (KIP-1170). They are not state, because each node is formatted separately: the first
// controller appends its own to the log.

// DecodeRecords returns the metadata records in valid batches. They do not alias the batches.
func DecodeRecords(batches [][]byte) (records []protocol.Record, err error) {
	for _, batch := range batches {
		h, err := record.ParseHeader(batch)
		if err != nil {
			return nil, err
		}
		if h.Attributes.IsControl() {
			continue
		}
		if err := record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			m, err := protocol.DecodeRecord(bytes.Clone(r.Value))
			records = append(records, m)
			return err
		}); err != nil {
			return nil, err
		}
	}
	return records, nil
}

// BootstrapRecords returns the records of the snapshot at offset 0, until the log has a record.
func (i *Image) BootstrapRecords() []protocol.Record { return i.bootstrap }

// endBootstrap discards the bootstrap records, given the log's first record. Release 0.4 loaded them
// as state and never appended them, so they are applied if the log begins with something else.
func (i *Image) endBootstrap(first protocol.Message) error {
	records := i.bootstrap
	i.bootstrap = nil
	switch first.(type) {
	case *protocol.FeatureLevelRecord, *protocol.BeginTransactionRecord:
		return nil
	}
	for _, r := range records {
		if err := i.Apply(r, 0); err != nil {
			return err
		}
	}
	return nil
}
