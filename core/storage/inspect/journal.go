package inspect

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/storage"

	"barnabas/core/storage/internal/journal"
)

// journalSegment reports the header and all commits of a journal segment.
func (in *inspector) journalSegment() error {
	number := int64(-1)
	if n, ok := journal.SegmentNumber(in.file.Name); ok {
		number = int64(n)
	}
	facts, problem, err := journal.InspectHeader(in.file.Bytes, number)
	if err != nil {
		if zeros, readErr := in.onlyZeros(0); readErr != nil || !zeros {
			return in.report("header", err.Error())
		}
		return in.report("unused", "", field("position", 0), field("bytes", in.file.Size),
			field("is", "zeros: segment creation was interrupted"))
	}
	fields := []storage.Field{
		field("format", facts.Format), field("features", facts.Features), field("number", facts.Number),
		field("bytes", facts.Bytes), field("journal", protocol.UUID(facts.Journal).String()),
		field("directory", protocol.UUID(facts.Directory).String()),
	}
	known, oldest := in.journalCheckpoints(facts)
	// A spare gets its new number first in its header, and a crash may precede the rename.
	if isSpare := number >= 0 && number < int64(oldest); isSpare && facts.Number > uint64(number) {
		if _, problem, err = journal.InspectHeader(in.file.Bytes, -1); err != nil {
			return err
		}
		if problem == "" {
			fields = append(fields, field("is", "a spare: its renumbering was interrupted"))
		}
	}
	err = in.report("header", problem, fields...)
	if err != nil || problem != "" {
		return err
	}
	// A spare that was enlarged keeps its old header until it is used again.
	if uint64(in.file.Size) < facts.Bytes {
		problem := fmt.Sprintf("the file has %d bytes, its header says %d", in.file.Size, facts.Bytes)
		if err := in.report("size", problem); err != nil {
			return err
		}
	}
	nextNumber := uint32(facts.Number) + 1
	next, err := in.file.openSibling(journal.SegmentName(nextNumber))
	if err == nil && known.InspectNext(next.Bytes, facts, nextNumber) != nil {
		known.NextUnrecognized = true
	}
	return journal.InspectSegment(in.file.Bytes, in.file.Size, facts, known, in.finding)
}

// journalCheckpoints collects what the checkpoints in the same directory say about the journal. The
// segments below oldest are spares.
func (in *inspector) journalCheckpoints(facts journal.SegmentInfo) (k journal.InspectContext, oldest uint32) {
	var covered []uint64
	for which := range uint64(2) {
		file, err := in.file.openSibling(journal.CheckpointName(which))
		if err != nil {
			continue
		}
		p, err := file.readCheckpoint()
		if err != nil {
			continue
		}
		c, empty, err := journal.InspectCheckpoint(p)
		if err == nil && !empty && c.Journal == facts.Journal {
			k.Durable, k.Covered = max(k.Durable, c.Durable), max(k.Covered, c.Sequence)
			k.Generation, oldest = max(k.Generation, c.Generation), max(oldest, c.Oldest)
			covered = append(covered, c.Sequence)
		}
	}
	if len(covered) > 0 {
		k.CoveredByAll = slices.Min(covered)
	}
	return k, oldest
}

// finding reports one finding of journal.InspectSegment.
func (in *inspector) finding(f journal.Finding) error {
	c := &f.Commit
	place := []storage.Field{field("position", f.Position), field("sequence", f.Sequence)}
	switch {
	case f.Kind == journal.Unused:
		zeros, err := in.onlyZeros(int64(f.Position))
		if err != nil {
			return err
		}
		is := "zeros"
		if !zeros {
			is = "left from earlier use"
		}
		return in.report("unused", "", field("position", f.Position),
			field("bytes", in.file.Size-int64(f.Position)), field("is", is))
	case f.Kind == journal.Torn:
		is := "torn: nothing declares it durable, so recovery drops it and everything after it"
		if f.Problem != "" {
			is += " (" + f.Problem + ")"
		}
		return in.report("torn", "", append(place, field("is", is))...)
	case f.Kind == journal.Superseded:
		is := "incomplete: it may never have been synced, and recovery begins after it"
		return in.report("superseded", "", append(place, field("is", is))...)
	case c.Total == 0:
		return in.report("commit", f.Problem, place...)
	}
	fields := append(place, field("generation", c.Generation), field("bytes", c.Total), field("payload", c.Payload),
		field("table", c.Table), field("copied", c.PreviousTable), field("durable", c.KnownDurable),
		field("hash", fmt.Sprintf("%016x", c.Hash)), field("previous", fmt.Sprintf("%016x", c.PreviousHash)),
		field("flags", closingText(c.Closing)))
	if f.Kind == journal.Intact {
		fields = append(fields, field("checksums", "good"))
	}
	if err := in.report("commit", f.Problem, fields...); err != nil || !in.options.Entries || f.Kind != journal.Intact {
		return err
	}
	return journal.EachEntry(c.Entries, func(e journal.Entry) error { return in.emit(storage.DescribeEntry(e)) })
}

// quarantined reports a corrupt commit that recovery has quarantined.
func (in *inspector) quarantined() error {
	p, err := in.file.readAll()
	if err != nil {
		return err
	}
	return in.finding(journal.InspectCommit(p))
}

func closingText(closing bool) string {
	if closing {
		return "closing"
	}
	return "none"
}

// onlyZeros reports whether the file holds only zeros from the position on.
func (in *inspector) onlyZeros(at int64) (bool, error) {
	p := make([]byte, 256<<10)
	for at < in.file.Size {
		n, err := in.file.read(p, at)
		if err != nil {
			return false, err
		}
		for _, b := range p[:n] {
			if b != 0 {
				return false, nil
			}
		}
		if at += int64(n); n == 0 {
			break
		}
	}
	return true, nil
}

// journalCheckpoint reports a checkpoint and the state in it.
func (in *inspector) journalCheckpoint() error {
	p, err := in.file.readCheckpoint()
	if err != nil {
		return err
	}
	c, empty, err := journal.InspectCheckpoint(p)
	if empty {
		if empty, err = in.onlyZeros(0); err != nil {
			return err
		}
		if !empty {
			err = journal.ErrNotJournal
		}
	}
	if err != nil {
		return in.report("header", err.Error())
	}
	if empty {
		return in.report("unused", "", field("bytes", in.file.Size),
			field("is", "preallocated; no checkpoint was written yet"))
	}
	err = in.report("header", "", field("number", c.Number), field("generation", c.Generation),
		field("sequence", c.Sequence), field("hash", fmt.Sprintf("%016x", c.Hash)), field("durable", c.Durable),
		field("redo from", fmt.Sprintf("segment %d, position %d", c.Next.Segment, c.Next.Position)),
		field("oldest", c.Oldest), field("journal", protocol.UUID(c.Journal).String()),
		field("directory", protocol.UUID(c.Directory).String()), field("state", len(c.State)))
	if err != nil {
		return err
	}
	return storage.DescribeState(c.State, in.emit)
}
