package records

// This file parses Apache Kafka's file formats independently of the broker's code.

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

func (p *partition) dir() string { return "data/" + p.String() }

func (p *partition) segmentPath(offset int64, kind string) string {
	return fmt.Sprintf("%s/%020d.%s", p.dir(), offset, kind)
}

// readFile returns the contents of a file on the only broker. The file must exist.
func (w *harness) readFile(path string) []byte {
	p, ok := w.Disk(1).Bytes(path)
	if !ok {
		w.Wrong("file %s does not exist", path)
	}
	return p
}

// readEntries parses a file of fixed-size entries.
func readEntries[Entry any](w *harness, path string, p []byte) []Entry {
	size := binary.Size(*new(Entry))
	all := make([]Entry, len(p)/size)
	if err := binary.Read(bytes.NewReader(p), binary.BigEndian, all); err != nil || len(p)%size != 0 {
		w.Wrong("%s has %d bytes, not a multiple of the entry size %d", path, len(p), size)
	}
	return all
}

// readCheckpoint returns the entries of a checkpoint file, which follow the version and count
// lines.
func (w *harness) readCheckpoint(path string) []string {
	all := strings.Split(strings.TrimSuffix(string(w.readFile(path)), "\n"), "\n")
	if len(all) < 2 || all[0] != "0" || all[1] != itoa(len(all)-2) {
		w.Wrong("%s is malformed: %q", path, all)
	}
	return all[2:]
}

// segmentBases returns the base offsets of a partition's segment files. Kafka requires at least
// one.
func (w *harness) segmentBases(p *partition) (bases []int64) {
	for _, name := range w.Disk(1).Names(p.dir()) {
		if number, isLog := strings.CutSuffix(name, ".log"); isLog {
			base, err := strconv.ParseInt(number, 10, 64)
			if err != nil {
				w.Wrong("%v has a segment with invalid name %s", p, name)
			}
			bases = append(bases, base)
		}
	}
	if len(bases) == 0 {
		w.Wrong("%v has no segment", p)
	}
	return bases
}

// checkFiles compares a partition's files after a clean shutdown with the model.
func (w *harness) checkFiles(l partitionSnapshot) {
	bases := w.segmentBases(l.partition)
	var all []scenario.Batch
	for _, base := range bases {
		all = append(all, w.checkSegment(l.partition, base)...)
	}
	if !l.compacted { // otherwise a compaction pass may have been in progress
		w.failIf(l.partition, diffBatches(slices.DeleteFunc(all, func(b scenario.Batch) bool { return b.Last < l.start }), l.batches))
	}
	scenario.Same(w.Run, "the recovery point of "+l.String(), w.checkpointedOffset(l.partition, "recovery-point", -1), l.end)
	scenario.Same(w.Run, "the high watermark of "+l.String(), w.checkpointedOffset(l.partition, "replication", -1), l.end)
	scenario.Same(w.Run, "the log start offset of "+l.String(), w.checkpointedOffset(l.partition, "log-start", bases[0]), l.start)
	var epochs []string
	for _, e := range l.epochs {
		epochs = append(epochs, fmt.Sprint(e.epoch, e.start))
	}
	scenario.Same(w.Run, "the leader epochs of "+l.String(), w.readCheckpoint(l.dir()+"/leader-epoch-checkpoint"), epochs)
	scenario.Same(w.Run, "partition.metadata of "+l.String(), strings.Fields(string(w.readFile(l.dir()+"/partition.metadata"))),
		[]string{"version:", "0", "topic_id:", base64.RawURLEncoding.EncodeToString(l.id[:])})
	if len(l.producers) > 0 {
		w.checkSnapshot(l)
	}
}

// checkpointedOffset returns a partition's offset in a checkpoint file, or otherwise if it has no
// entry.
func (w *harness) checkpointedOffset(p *partition, name string, otherwise int64) int64 {
	for _, line := range w.readCheckpoint("data/" + name + "-offset-checkpoint") {
		if number, ok := strings.CutPrefix(line, fmt.Sprintf("%s %d ", p.name, p.index)); ok {
			// a parse error yields 0, which the caller compares like any other value
			offset, _ := strconv.ParseInt(number, 10, 64)
			return offset
		}
	}
	return otherwise
}

// checkSegment checks that a segment contains only whole batches and that its indexes match them.
// It returns the batches.
func (w *harness) checkSegment(p *partition, base int64) []scenario.Batch {
	path := p.segmentPath(base, "log")
	content := w.readFile(path)
	batches, err := scenario.ParseBatches(content)
	if err != nil || int(sizeOf(batches)) != len(content) || len(batches) > 0 && batches[0].First != base {
		w.Wrong("%s has %d bytes, of which %d are valid batches, or has the wrong base offset: %v",
			path, len(content), sizeOf(batches), err)
	}
	w.checkIndexes(p, base, batches)
	if !p.compacted && len(batches) > 0 {
		w.checkAborts(p, base, batches[len(batches)-1].Last)
	}
	return batches
}

type (
	offsetEntry struct{ Last, Position int32 }
	timeEntry   struct {
		Time int64
		Last int32
	}
)

// checkIndexes checks every index entry. Kafka uses the last entry of the time index as the
// segment's maximum timestamp, so that entry is required.
func (w *harness) checkIndexes(p *partition, base int64, batches []scenario.Batch) {
	var positions []offsetEntry
	var peaks []timeEntry
	for i, b := range batches {
		positions = append(positions, offsetEntry{int32(b.Last - base), sizeOf(batches[:i])})
		if b.MaxTime > noTimestamp && (len(peaks) == 0 || b.MaxTime > peaks[len(peaks)-1].Time) {
			peaks = append(peaks, timeEntry{b.MaxTime, int32(b.Last - base)})
		}
	}
	// An index that modifyAsKafka deleted may still be missing. Kafka rebuilds it.
	path := p.segmentPath(base, "index")
	if content, ok := w.Disk(1).Bytes(path); ok || !p.lacksIndex {
		if got := readEntries[offsetEntry](w, path, content); !ok || !isSubsequence(got, positions) {
			w.Wrong("%s is missing or wrong: got %v, want a subsequence of %v", path, got, positions)
		}
	}
	if slices.ContainsFunc(batches, func(b scenario.Batch) bool { return len(b.Records) == 0 && b.MaxTime > noTimestamp }) {
		return // it is unspecified whether the timestamp of a batch emptied by compaction counts
	}
	path = p.segmentPath(base, "timeindex")
	if content, ok := w.Disk(1).Bytes(path); ok || !p.lacksIndex {
		if got := readEntries[timeEntry](w, path, content); !ok || !isSubsequence(got, peaks) || len(peaks) > 0 && !slices.Contains(got, peaks[len(peaks)-1]) {
			w.Wrong("%s is missing or wrong: got %v, want a subsequence of %v that includes the last entry",
				path, got, peaks)
		}
	}
}

// isSubsequence reports whether all contains the entries of sub in the same order.
func isSubsequence[Entry comparable](sub, all []Entry) bool {
	for _, e := range all {
		if len(sub) > 0 && sub[0] == e {
			sub = sub[1:]
		}
	}
	return len(sub) == 0
}

// checkAborts checks the transaction index against the abort markers in a segment. Entries that
// refer to deleted records are not checked.
func (w *harness) checkAborts(p *partition, base, last int64) {
	type abort struct {
		Version                         int16
		Producer, First, Marker, Stable int64
	}
	path := p.segmentPath(base, "txnindex")
	content, _ := w.Disk(1).Bytes(path)
	got := readEntries[abort](w, path, content)
	for _, t := range p.transactions {
		at := slices.IndexFunc(got, func(a abort) bool { return a.Marker == t.marker })
		belongs, want := t.aborted && base <= t.marker && t.marker <= last, abort{0, t.producer, t.first, t.marker, t.stable}
		if min(t.first, t.stable) >= p.start && (belongs != (at >= 0) || belongs && got[at] != want) {
			if belongs && at >= 0 {
				w.Wrong("an aborted transaction in %s: %s", path, violation.Mismatch(got[at], want))
			}
			w.Wrong("%s has the transaction with the marker at offset %d: got %t, want %t", path, t.marker, at >= 0, belongs)
		}
	}
}

// checkSnapshot checks that the producer snapshot at the log end matches the broker's
// DescribeProducers response.
func (w *harness) checkSnapshot(l partitionSnapshot) {
	type producer struct {
		ID               int64
		Epoch            int16
		Sequence         int32
		Last             int64
		Delta            int32
		Time             int64
		CoordinatorEpoch int32
		OpenSince        int64
	}
	const summedFrom, entriesFrom = 6, 10
	path := l.segmentPath(l.end, "snapshot")
	content := w.readFile(path)
	if len(content) < entriesFrom || binary.BigEndian.Uint16(content) != 1 || int(binary.BigEndian.Uint32(content[summedFrom:])) != len(l.producers) ||
		binary.BigEndian.Uint32(content[2:]) != crc32.Checksum(content[summedFrom:], crc32.MakeTable(crc32.Castagnoli)) {
		w.Wrong("%s has a wrong version, checksum or number of producers", path)
	}
	var got []protocol.ProducerState
	for _, e := range readEntries[producer](w, path, content[entriesFrom:]) {
		got = append(got, protocol.ProducerState{
			ProducerId: e.ID, ProducerEpoch: int32(e.Epoch), LastSequence: e.Sequence, LastTimestamp: e.Time,
			CoordinatorEpoch: e.CoordinatorEpoch, CurrentTxnStartOffset: e.OpenSince,
		})
		if x := l.producerSlots[0]; x.next != nil && x.next.ID == e.ID {
			scenario.Same(w.Run, "the last batch of a producer in "+path, []int64{e.Last - int64(e.Delta), e.Last}, []int64{x.lastStored.First, x.lastStored.Last})
		}
	}
	scenario.Same(w.Run, "the producers in "+path, got, l.producers)
}
