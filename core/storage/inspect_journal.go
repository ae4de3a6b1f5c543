package storage

import (
	"fmt"

	"barnabas/core/record"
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
		return in.report("unused", "", Field{"position", 0}, Field{"bytes", in.file.Size},
			Field{"is", "zeros: segment creation was interrupted"})
	}
	err = in.report("header", problem, Field{"format", facts.Format}, Field{"features", facts.Features},
		Field{"number", facts.Number}, Field{"bytes", facts.Bytes},
		Field{"journal", uuidEncoding.EncodeToString(facts.Journal[:])},
		Field{"directory", uuidEncoding.EncodeToString(facts.Directory[:])})
	if err != nil || problem != "" {
		return err
	}
	if facts.Bytes != uint64(in.file.Size) {
		problem := fmt.Sprintf("the file has %d bytes, its header says %d", in.file.Size, facts.Bytes)
		if err := in.report("size", problem); err != nil {
			return err
		}
	}
	return journal.InspectSegment(in.file.Bytes, in.file.Size, facts, in.journalContext(facts), in.finding)
}

// journalContext collects what the checkpoints and the next segment in the same directory say about
// the journal.
func (in *inspector) journalContext(facts journal.SegmentInfo) (k journal.InspectContext) {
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
			k.Generation = max(k.Generation, c.Generation)
		}
	}
	number := uint32(facts.Number) + 1
	if next, err := in.file.openSibling(journal.SegmentName(number)); err == nil &&
		k.InspectNext(next.Bytes, facts, number) != nil {
		k.NextUnrecognized = true
	}
	return k
}

// finding reports one finding of journal.InspectSegment.
func (in *inspector) finding(f journal.Finding) error {
	c := &f.Commit
	place := []Field{{"position", f.Position}, {"sequence", f.Sequence}}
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
		return in.report("unused", "", Field{"position", f.Position},
			Field{"bytes", in.file.Size - int64(f.Position)}, Field{"is", is})
	case f.Kind == journal.Torn:
		is := "torn: nothing declares it durable, so recovery drops it and everything after it"
		if f.Problem != "" {
			is += " (" + f.Problem + ")"
		}
		return in.report("torn", "", append(place, Field{"is", is})...)
	case c.Total == 0:
		return in.report("commit", f.Problem, place...)
	}
	fields := append(place, Field{"generation", c.Generation}, Field{"bytes", c.Total}, Field{"payload", c.Payload},
		Field{"table", c.Table}, Field{"copied", c.PreviousTable}, Field{"durable", c.KnownDurable},
		Field{"hash", fmt.Sprintf("%016x", c.Hash)}, Field{"previous", fmt.Sprintf("%016x", c.PreviousHash)},
		Field{"flags", closingText(c.Closing)})
	if f.Kind == journal.Intact {
		fields = append(fields, Field{"checksums", "good"})
	}
	if err := in.report("commit", f.Problem, fields...); err != nil || !in.options.Entries || f.Kind != journal.Intact {
		return err
	}
	return journal.EachEntry(c.Entries, in.entry)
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

var entryNames = [...]string{
	journal.Create: "create", journal.Append: "append", journal.Truncate: "truncate", journal.Reset: "reset",
	journal.StartMoved: "start-moved", journal.EpochStart: "epoch-start", journal.Drop: "drop", journal.CorruptRange: "doubt",
	journal.Vote: "vote", journal.BrokerEpoch: "broker-epoch", journal.DurabilityMode: "setting",
	journal.Relocated: "carried", journal.Replaced: "replaced", journal.Filed: "filed",
	journal.Written: "written", journal.Synced: "synced", journal.Evicted: "evicted",
	journal.Bootstrapped: "bootstrapped", journal.Progress: "progress",
}

// entry reports one entry of a commit, with the fields of its kind.
func (in *inspector) entry(e journal.Entry) error {
	fields := []Field{{"kind", entryNames[e.Kind]}}
	if e.Log != 0 {
		fields = append(fields, Field{"log", e.Log})
	}
	switch e.Kind {
	case journal.Create:
		if len(e.Body) < 20 {
			return in.reportNested("entry", "the create entry is too short", fields...)
		}
		fields = append(fields, Field{"name", string(e.Body[20:])},
			Field{"topic", uuidEncoding.EncodeToString(e.Body[:16])})
	case journal.Append, journal.Relocated:
		fields = append(fields, Field{"base", e.Base}, Field{"last", e.End - 1}, Field{"epoch", e.Epoch},
			Field{"at", e.Position}, Field{"bytes", e.Bytes})
		if e.Kind == journal.Append {
			fields = append(fields, Field{"begins segment", e.Flags&journal.FlagStartsSegment != 0})
		}
		if b := (batchInfo{producerID: record.NoProducer}); e.Kind == journal.Append {
			if b.decodeProducer(e.Body); b.producerID != record.NoProducer {
				fields = append(fields, Field{"producer", b.producerID}, Field{"producer epoch", b.producerEpoch},
					Field{"first sequence", b.sequence}, Field{"max timestamp", b.maxTimestamp})
			}
		}
	case journal.Truncate, journal.Reset, journal.StartMoved, journal.Evicted:
		fields = append(fields, Field{"to", e.End})
	case journal.Bootstrapped:
		fields = append(fields, Field{"start", e.Base}, Field{"local start", e.End}, Field{"epoch", e.Epoch},
			Field{"bytes", e.Bytes})
	case journal.Progress:
		fields = append(fields, Field{"high watermark", e.End}, Field{"caught-up epoch", e.Epoch})
	case journal.EpochStart:
		fields = append(fields, Field{"epoch", e.Epoch}, Field{"start", e.End})
	case journal.CorruptRange:
		fields = append(fields, Field{"base", e.Base}, Field{"last", e.End - 1})
	case journal.Vote:
		fields = append(fields, Field{"bytes", len(e.Body)})
	case journal.BrokerEpoch:
		fields = append(fields, Field{"epoch", e.Base})
	case journal.DurabilityMode:
		fields = append(fields, Field{"durability", durabilityText(e.Base)})
	case journal.Replaced:
		r, err := decodeReplacement(&e)
		if err != nil {
			return in.reportNested("entry", err.Error(), fields...)
		}
		fields = append(fields, r.fields()...)
	case journal.Filed, journal.Written:
		f, err := decodeLargeAppendEntry(&e)
		if err != nil {
			return in.reportNested("entry", err.Error(), fields...)
		}
		fields = append(fields, f.fields(&e)...)
	case journal.Synced:
		fields = append(fields, Field{"to", e.End}, Field{"unfinished", e.Bytes})
	case journal.Drop:
	}
	return in.reportNested("entry", "", fields...)
}

func durabilityText(number int64) string {
	if number == int64(Fsync) || number == int64(Replicated) {
		return Durability(number).String()
	}
	return fmt.Sprintf("unknown (%d)", number)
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
		return in.report("unused", "", Field{"bytes", in.file.Size},
			Field{"is", "preallocated; no checkpoint was written yet"})
	}
	err = in.report("header", "", Field{"number", c.Number}, Field{"generation", c.Generation},
		Field{"sequence", c.Sequence}, Field{"hash", fmt.Sprintf("%016x", c.Hash)}, Field{"durable", c.Durable},
		Field{"redo from", fmt.Sprintf("segment %d, position %d", c.Next.Segment, c.Next.Position)},
		Field{"oldest", c.Oldest}, Field{"journal", uuidEncoding.EncodeToString(c.Journal[:])},
		Field{"directory", uuidEncoding.EncodeToString(c.Directory[:])}, Field{"state", len(c.State)})
	if err != nil {
		return err
	}
	d := &Directory{node: nodeState{brokerEpoch: -1}, knobs: newKnobs(nil)}
	if err := d.decode(c.State); err != nil {
		return in.report("state", err.Error())
	}
	return in.state(d)
}

// state reports the directory state of a checkpoint.
func (in *inspector) state(d *Directory) error {
	under := "unknown"
	if n := len(d.node.pastDurability); n > 0 {
		under = durabilityText(int64(d.node.pastDurability[n-1]))
	}
	err := in.report("state", "", Field{"last log", uint64(d.lastLogNumber)}, Field{"broker epoch", d.node.brokerEpoch},
		Field{"durability", under}, Field{"quorum state", len(d.node.quorumState)}, Field{"logs", d.logs.Len()},
		Field{"wastes", len(d.trash.items)})
	if err != nil {
		return err
	}
	for _, l := range d.logs.All {
		if err := in.logState(l); err != nil {
			return err
		}
	}
	for _, w := range d.trash.items {
		err := in.report("waste", "", Field{"log", uint64(w.log)}, Field{"from", w.from}, Field{"to", w.to},
			Field{"folder", w.isDir}, Field{"renamed", w.renamed})
		if err != nil {
			return err
		}
	}
	return nil
}

// logState reports one log of a checkpoint and its nested items.
func (in *inspector) logState(l *Log) error {
	fields := append([]Field(nil), Field{"number", uint64(l.Number)}, Field{"name", l.Name},
		Field{"topic", uuidEncoding.EncodeToString(l.TopicID[:])}, Field{"start", l.Start()}, Field{"end", l.End()},
		Field{"saved", l.offsets.SyncedEnd()}, Field{"folder durable", l.dir.durable},
		Field{"gaps", l.segments.mayHaveGaps()}, Field{"safe bytes", len(l.lastBlock.Synced())})
	if l.HasRemote() {
		fields = append(fields, Field{"local start", l.LocalStart()})
	}
	err := in.report("log", "", fields...)
	for _, e := range l.epochs.All() {
		if err == nil {
			err = in.reportNested("epoch", "", Field{"epoch", e.Epoch}, Field{"start", e.Start})
		}
	}
	for _, x := range l.corrupt {
		if err == nil {
			err = in.reportNested("doubt", "", Field{"base", x.Base}, Field{"last", x.End - 1})
		}
	}
	for id, known := range l.producers.AllAtAnchor {
		for _, b := range known.Window() {
			if err == nil {
				err = in.reportNested("producer", "", Field{"id", id}, Field{"epoch", known.Epoch},
					Field{"first sequence", b.FirstSequence}, Field{"last sequence", b.LastSequence},
					Field{"base", b.Base}, Field{"last", b.End - 1}, Field{"timestamp", b.MaxTimestamp})
			}
		}
	}
	for _, s := range l.segments {
		if err == nil {
			err = in.reportNested("segment", "", Field{"base", s.base}, Field{"end", s.end}, Field{"bytes", s.size},
				Field{"sealed", s.sealed}, Field{"file", s.fileExists}, Field{"max timestamp", s.maxTimestamp},
				Field{"offset entries", s.indexSums.offsetEntries}, Field{"time entries", s.indexSums.timeEntries})
		}
	}
	for i := range l.tail {
		if err == nil {
			err = in.tailBatch(&l.tail[i])
		}
	}
	return err
}

func (in *inspector) tailBatch(b *batchInfo) error {
	return in.reportNested("row", "", Field{"base", b.base}, Field{"last", b.end - 1}, Field{"epoch", b.epoch},
		Field{"bytes", b.bytes}, Field{"journal", fmt.Sprintf("%d:%d", b.location.Segment, b.location.Position)},
		Field{"position", b.position}, Field{"producer", b.producerID}, Field{"producer epoch", b.producerEpoch},
		Field{"sequence", b.sequence}, Field{"codec", codecText(b.attributes)}, Field{"gap", b.lost})
}

var codecNames = [...]string{"none", "gzip", "snappy", "lz4", "zstd"}

func codecText(a record.Attributes) string {
	if c := a.Codec(); c < len(codecNames) {
		return codecNames[c]
	}
	return fmt.Sprintf("unknown (%d)", a.Codec())
}
