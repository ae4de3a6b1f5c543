package storage

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// importTxnIndexes reads which transactions were aborted below the offset that the snapshot of producers covers. What lies beyond is found in
// the batches: a Kafka that crashed may have left an index without its last entries.
func (im *importer) importTxnIndexes(t *task.Task, l *Log, covered record.Offset) error {
	for _, s := range l.segments {
		if s.base >= covered {
			return nil
		}
		path := l.filePath(s, segment.TxnIndex)
		p, err := readFile(t, im.d.env.Disk, path, maxWholeFileBytes)
		if errors.Is(err, env.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		all, err := segment.DecodeAborted(p)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		for _, a := range all {
			if a.Marker < covered {
				l.anchor.producers.Txns.RestoreAborted(a)
			}
		}
	}
	return nil
}

// exportTxnIndex writes the index of the transactions that were aborted in a segment, as Kafka needs it, and returns its name, or "" if
// there are none.
func (l *Log) exportTxnIndex(t *task.Task, s *logSegment) (string, error) {
	var all []segment.Aborted
	for _, a := range l.producers.Txns.Aborted() {
		if a.Marker >= s.base && a.Marker < s.end {
			all = append(all, a)
		}
	}
	if len(all) == 0 {
		return "", nil
	}
	name := segment.FileName{Offset: s.base, Kind: segment.TxnIndex}.String()
	return name, l.directory.recreateFile(t, l.dirPath()+"/"+name, segment.EncodeAborted(all))
}
