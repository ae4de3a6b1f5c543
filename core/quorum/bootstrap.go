package quorum

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Bootstrap returns the initial records of a log directory that `kafka-storage format` created:
// feature levels, and whatever its flags added, such as SCRAM users. Errors: a corrupt file, and
// disk errors.
func Bootstrap(t *task.Task, d *storage.Directory) (records []protocol.Record, err error) {
	p, err := d.BootstrapRecords(t)
	if err != nil || len(p) == 0 {
		return nil, err
	}
	s, err := parseSnapshot(storage.MetadataSnapshot{}, p)
	if err != nil {
		return nil, fmt.Errorf("bootstrap.checkpoint: %w", err)
	}
	for _, batch := range s.Batches {
		h, err := record.ParseHeader(batch)
		if err != nil {
			return nil, err
		}
		if h.Attributes.IsControl() {
			continue
		}
		if err := record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			m, err := protocol.DecodeRecord(r.Value)
			records = append(records, m)
			return err
		}); err != nil {
			return nil, fmt.Errorf("bootstrap.checkpoint: %w", err)
		}
	}
	return records, nil
}
