package ledger

import (
	"fmt"
	"maps"
	"slices"

	"barnabas/sim/internal/checks/diskformat"
)

// newestCheckpoint returns the newer of the valid checkpoints.
func newestCheckpoint(image Image) (newest diskformat.Checkpoint, found bool) {
	for which := range 2 {
		p, _ := image.Read(diskformat.CheckpointName(which))
		if c, ok := diskformat.ParseCheckpoint(p); ok && (!found || c.Number > newest.Number) {
			newest, found = c, true
		}
	}
	return newest, found
}

// IntactCheckpoints returns copies of the checkpoint files that are valid.
func IntactCheckpoints(image Image) (whole [][]byte) {
	for which := range 2 {
		p, _ := image.Read(diskformat.CheckpointName(which))
		if _, ok := diskformat.ParseCheckpoint(p); ok {
			whole = append(whole, slices.Clone(p))
		}
	}
	return whole
}

// readState loads the logs that the checkpoint describes. For batches that were not yet synced to
// segment files, the state has rows that locate them in the journal.
func (r *journalReader) readState() error {
	state, err := diskformat.ParseState(r.checkpoint.State)
	if err != nil {
		return err
	}
	r.checkpointedUpTo = state.Moments
	for _, number := range slices.Sorted(maps.Keys(state.Logs)) {
		s := state.Logs[number]
		log := &Log{Topic: s.Topic, Partition: s.Partition, Name: s.Name, Start: s.Start, LocalStart: s.LocalStart, End: s.End}
		log.addPartialBlockFromState(s)
		log.addUnsyncedFromState(s)
		r.logs[number] = log
		for _, row := range s.Tail {
			if err := r.readStateRow(log, row); err != nil {
				return fmt.Errorf("log %d (%s): %w", number, log.Name, err)
			}
		}
	}
	return nil
}

// readStateRow reads the batch that a row locates in the journal. A corrupt batch is treated as
// missing.
func (r *journalReader) readStateRow(log *Log, row diskformat.Row) error {
	if row.IsLost {
		return nil
	}
	p, ok := r.segment(row.JournalSegment)
	if !ok || int(row.JournalPosition)+int(row.Size) > len(p) {
		return nil
	}
	batch := p[row.JournalPosition:][:row.Size]
	if end, err := checkBatches(batch, row.Base); err != nil || end != row.End {
		return nil
	}
	var err error
	log.Runs, err = appendRuns(log.Runs, batch)
	return err
}
