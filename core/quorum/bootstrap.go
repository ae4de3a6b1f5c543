package quorum

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Bootstrap returns the initial records of a log directory that `kafka-storage format` created:
// feature levels, and whatever its flags added, such as SCRAM users. Those in the snapshot at offset
// 0 are returned only while the log is empty; see metadata.Image.BootstrapRecords. Errors: a corrupt
// file, and disk errors.
func Bootstrap(t *task.Task, d *storage.Directory) (records []protocol.Record, err error) {
	name := "bootstrap.checkpoint"
	p, err := d.BootstrapRecords(t)
	if log := d.Find(protocol.MetadataTopicID(), 0); err == nil && len(p) == 0 && log != nil && log.End() == 0 {
		name = LogName + "/" + storage.MetadataSnapshot{}.String()
		if p, err = log.ReadSnapshot(t, storage.MetadataSnapshot{}); errors.Is(err, env.ErrNotExist) {
			return nil, nil
		}
	}
	if err != nil || len(p) == 0 {
		return nil, err
	}
	s, err := parseSnapshot(storage.MetadataSnapshot{}, p)
	if err == nil {
		records, err = metadata.DecodeRecords(s.Batches)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return records, nil
}
