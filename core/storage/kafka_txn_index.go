package storage

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// importTxnIndexes reads the transactions that were aborted below covered, the offset of the
// producer snapshot. Later ones are recovered from the batches, because a crash of Kafka may have
// lost the last index entries.
func (im *importer) importTxnIndexes(t *task.Task, l *Log, covered record.Offset) error {
	for _, s := range l.segments {
		if s.base >= covered {
			return nil
		}
		path := l.dir.filePath(s, segment.TxnIndex)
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
				l.producers.AnchorTxns.AddAborted(a)
			}
		}
	}
	return nil
}

// exportTxnIndex writes the segment's .txnindex file and returns its name, or "" if no transaction
// was aborted in the segment.
func (ex logExporter) exportTxnIndex(t *task.Task, s *logSegment) (string, error) {
	l := ex.log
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
	return name, l.directory.recreateFile(t, l.dir.path()+"/"+name, segment.EncodeAborted(all))
}
