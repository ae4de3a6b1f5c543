package storage

import (
	"fmt"

	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// This file describes, for package inspect, the formats whose decoders are private to this package.

// Item describes one structure in a file.
type Item struct {
	Kind    string
	Nested  bool   // this item is part of the last item that is not nested
	Problem string // describes the corruption, or is ""
	Fields  []Field
}

// Field is a named value: a number, a string, a bool or a protocol.Message.
type Field struct {
	Name  string
	Value any
}

var entryNames = [...]string{
	journal.Create: "create", journal.Append: "append", journal.Truncate: "truncate", journal.Reset: "reset",
	journal.StartMoved: "start-moved", journal.EpochStart: "epoch-start", journal.Drop: "drop", journal.CorruptRange: "doubt",
	journal.Vote: "vote", journal.BrokerEpoch: "broker-epoch", journal.DurabilityMode: "setting",
	journal.Relocated: "carried", journal.Replaced: "replaced", journal.Filed: "filed",
	journal.Written: "written", journal.Synced: "synced", journal.Evicted: "evicted",
	journal.Bootstrapped: "bootstrapped", journal.Progress: "progress",
}

// DescribeEntry describes one entry of a commit, with the fields of its kind.
func DescribeEntry(e journal.Entry) Item {
	fields := []Field{{"kind", entryNames[e.Kind]}}
	if e.Log != 0 {
		fields = append(fields, Field{"log", e.Log})
	}
	switch e.Kind {
	case journal.Create:
		if len(e.Body) < 20 {
			return Item{Kind: "entry", Nested: true, Problem: "the create entry is too short", Fields: fields}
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
			return Item{Kind: "entry", Nested: true, Problem: err.Error(), Fields: fields}
		}
		fields = append(fields, r.fields()...)
	case journal.Filed, journal.Written:
		f, err := decodeLargeAppendEntry(&e)
		if err != nil {
			return Item{Kind: "entry", Nested: true, Problem: err.Error(), Fields: fields}
		}
		fields = append(fields, f.fields(&e)...)
	case journal.Synced:
		fields = append(fields, Field{"to", e.End}, Field{"unfinished", e.Bytes})
	case journal.Drop:
	}
	return Item{Kind: "entry", Nested: true, Fields: fields}
}

func durabilityText(number int64) string {
	if number == int64(Fsync) || number == int64(Replicated) {
		return Durability(number).String()
	}
	return fmt.Sprintf("unknown (%d)", number)
}

// DescribeState describes the directory state of a checkpoint.
func DescribeState(state []byte, visit func(Item) error) error {
	d := &Directory{node: nodeState{brokerEpoch: -1}, knobs: newKnobs(nil)}
	if err := d.decode(state); err != nil {
		return visit(Item{Kind: "state", Problem: err.Error()})
	}
	return describer(visit).state(d)
}

// describer receives the items of a checkpoint's state.
type describer func(Item) error

func (in describer) report(kind string, fields ...Field) error {
	return in(Item{Kind: kind, Fields: fields})
}

func (in describer) reportNested(kind string, fields ...Field) error {
	return in(Item{Kind: kind, Nested: true, Fields: fields})
}

// state reports the directory state of a checkpoint.
func (in describer) state(d *Directory) error {
	under := "unknown"
	if n := len(d.node.pastDurability); n > 0 {
		under = durabilityText(int64(d.node.pastDurability[n-1]))
	}
	err := in.report("state", Field{"last log", uint64(d.lastLogNumber)}, Field{"broker epoch", d.node.brokerEpoch},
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
		err := in.report("waste", Field{"log", uint64(w.log)}, Field{"from", w.from}, Field{"to", w.to},
			Field{"folder", w.isDir}, Field{"renamed", w.renamed})
		if err != nil {
			return err
		}
	}
	return nil
}

// logState reports one log of a checkpoint and its nested items.
func (in describer) logState(l *Log) error {
	fields := append([]Field(nil), Field{"number", uint64(l.Number)}, Field{"name", l.Name},
		Field{"topic", uuidEncoding.EncodeToString(l.TopicID[:])}, Field{"start", l.Start()}, Field{"end", l.End()},
		Field{"saved", l.offsets.SyncedEnd()}, Field{"folder durable", l.dir.durable},
		Field{"gaps", l.segments.mayHaveGaps()}, Field{"safe bytes", len(l.lastBlock.Synced())})
	if l.HasRemote() {
		fields = append(fields, Field{"local start", l.LocalStart()})
	}
	err := in.report("log", fields...)
	for _, e := range l.epochs.All() {
		if err == nil {
			err = in.reportNested("epoch", Field{"epoch", e.Epoch}, Field{"start", e.Start})
		}
	}
	for _, x := range l.corrupt {
		if err == nil {
			err = in.reportNested("doubt", Field{"base", x.Base}, Field{"last", x.End - 1})
		}
	}
	for id, known := range l.producers.AllAtAnchor {
		for _, b := range known.Window() {
			if err == nil {
				err = in.reportNested("producer", Field{"id", id}, Field{"epoch", known.Epoch},
					Field{"first sequence", b.FirstSequence}, Field{"last sequence", b.LastSequence},
					Field{"base", b.Base}, Field{"last", b.End - 1}, Field{"timestamp", b.MaxTimestamp})
			}
		}
	}
	for _, s := range l.segments {
		if err == nil {
			err = in.reportNested("segment", Field{"base", s.base}, Field{"end", s.end}, Field{"bytes", s.size},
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

func (in describer) tailBatch(b *batchInfo) error {
	return in.reportNested("row", Field{"base", b.base}, Field{"last", b.end - 1}, Field{"epoch", b.epoch},
		Field{"bytes", b.bytes}, Field{"journal", fmt.Sprintf("%d:%d", b.location.Segment, b.location.Position)},
		Field{"position", b.position}, Field{"producer", b.producerID}, Field{"producer epoch", b.producerEpoch},
		Field{"sequence", b.sequence}, Field{"codec", DescribeCodec(b.attributes)}, Field{"gap", b.lost})
}

// DescribeCommitMark describes the contents of CommitMarkFile.
func DescribeCommitMark(p []byte) Item {
	m := decodeCommitMark(p)
	if !m.exists() && len(p) > 0 {
		return Item{Kind: "mark", Problem: "no block passes its checksum"}
	}
	return Item{Kind: "mark", Fields: []Field{{"journal", uuidEncoding.EncodeToString(m.journalID[:])}, {"sequence", m.sequence}}}
}

// DescribeVersion explains a version of meta.properties.
func DescribeVersion(version int) string {
	switch version {
	case exclusiveVersion:
		return "a directory in this broker's own format"
	case sharedVersion:
		return "a directory that Apache Kafka can open: written by Kafka, or by this broker at a clean shutdown"
	}
	return "an unknown version"
}

var codecNames = [...]string{"none", "gzip", "snappy", "lz4", "zstd"}

// DescribeCodec names the compression codec of a batch.
func DescribeCodec(a record.Attributes) string {
	if c := a.Codec(); c < len(codecNames) {
		return codecNames[c]
	}
	return fmt.Sprintf("unknown (%d)", a.Codec())
}
