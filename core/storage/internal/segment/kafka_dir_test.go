package segment

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"barnabas/core/record"
)

// kafkaDirVariable names a log directory written by Apache Kafka. The directory with the suffix
// ".running" is a copy taken while Kafka was running. cmd/barnabas/compat/kafka/create-data-dir
// creates both.
const kafkaDirVariable = "BARNABAS_KAFKA_FOLDER"

// kafkaIntervalBytes is Kafka's default index.interval.bytes.
const kafkaIntervalBytes = 4096

// TestKafkaDirectory decodes every file that Kafka wrote, checks it against the stored batches, and
// encodes it again.
func TestKafkaDirectory(t *testing.T) {
	root := os.Getenv(kafkaDirVariable)
	if root == "" {
		t.Skip(kafkaDirVariable + " names no folder")
	}
	var stopped, running kafkaDir
	stopped.read(t, root)
	stopped.checkOffsets(t)
	running.read(t, root+".running")
	if stopped.equal < 8 || stopped.snapshots < 8 || running.zeros < 2 {
		t.Errorf("too little data to check: %+v, running: %+v", stopped, running)
	}
	t.Logf("stopped in order: %d segments, indexes of %d equal byte for byte, %d snapshots", stopped.segments, stopped.equal, stopped.snapshots)
	t.Logf("still running: %d segments, indexes of %d equal byte for byte, %d with zeros at the end", running.segments, running.equal, running.zeros)
}

// kafkaDir counts what the test has checked.
type kafkaDir struct {
	root      string
	segments  int
	equal     int // segments whose indexes equal the ones this package builds
	zeros     int // segments whose indexes had trailing zeros
	snapshots int
	ends      []PartitionOffset // end offsets of the partitions that have records
}

// readFile returns a file's content.
func readFile(t *testing.T, parts ...string) []byte {
	t.Helper()
	p, err := os.ReadFile(filepath.Join(parts...))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func (k *kafkaDir) read(t *testing.T, root string) {
	k.root = root
	entries, err := os.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() {
			k.readPartition(t, e.Name())
			continue
		}
		content := readFile(t, root, e.Name())
		var again []byte
		switch e.Name() {
		case RecoveryPointFile, LogStartFile, HighWatermarkFile, "cleaner-offset-checkpoint":
			var offsets []PartitionOffset
			if offsets, err = DecodeOffsets(e.Name(), content); len(content) > 0 {
				again = EncodeOffsets(offsets)
			}
		case CleanShutdownFile:
			var epoch int64
			epoch, err = DecodeCleanShutdown(content)
			again = EncodeCleanShutdown(epoch)
		case MetaPropertiesFile:
			_, err = DecodeMetaProperties(content)
			again = content // the file has unordered lines and a date
		case ".lock", "bootstrap.checkpoint":
			again = content
		default:
			t.Errorf("%s: unknown", e.Name())
		}
		if err != nil || !bytes.Equal(again, content) {
			t.Errorf("%s: %v; written again\n%q\nwant\n%q", e.Name(), err, again, content)
		}
	}
}

func (k *kafkaDir) readPartition(t *testing.T, name string) {
	dir, err := ParsePartitionDir(name)
	if err != nil || dir.String() != name {
		t.Errorf("%+v %v", dir, err)
	}
	if dir.State == Deleting {
		return // Kafka abandons these files in any state
	}
	if strings.HasPrefix(name, "__consumer_offsets-") || strings.HasPrefix(name, "__transaction_state-") {
		return // these hold transactions, whose snapshots and indexes this test does not model
	}
	entries, err := os.ReadDir(filepath.Join(k.root, name))
	if err != nil {
		t.Fatal(err)
	}
	var batches []kafkaBatch // the whole partition's batches; file names sort by offset, and .log before .snapshot
	var snapshots []record.Offset
	for _, e := range entries {
		content := readFile(t, k.root, name, e.Name())
		var again []byte
		switch e.Name() {
		case LeaderEpochFile:
			var epochs []EpochStart
			epochs, err = DecodeEpochs(content)
			again = EncodeEpochs(epochs)
		case PartitionMetadataFile:
			var id [16]byte
			id, err = DecodePartitionMetadata(content)
			again = EncodePartitionMetadata(id)
		case QuorumStateFile:
			var state QuorumState
			state, err = DecodeQuorumState(content)
			again = EncodeQuorumState(state)
		default:
			again = content
			file, ok := ParseFileName(e.Name())
			switch {
			case !ok && strings.HasSuffix(e.Name(), ".checkpoint"): // a metadata snapshot holds batches, like a .log
			case !ok || file.String() != e.Name():
				t.Errorf("%s/%s: unknown", name, e.Name())
			case file.Kind == Log:
				batches = append(batches, k.readSegment(t, name, file.Offset, content)...)
			case file.Kind == ProducerSnapshot:
				snapshots = append(snapshots, file.Offset)
			}
		}
		if err != nil || !bytes.Equal(again, content) {
			t.Errorf("%s/%s: %v; written again\n%q\nwant\n%q", name, e.Name(), err, again, content)
		}
	}
	for _, end := range snapshots {
		k.checkSnapshot(t, name, end, batches)
	}
	checkEpochs(t, name, readFile(t, k.root, name, LeaderEpochFile), batches)
	if len(batches) > 0 {
		k.ends = append(k.ends, PartitionOffset{dir.Topic, dir.Partition, batches[len(batches)-1].EndOffset()})
	}
}

type kafkaBatch struct {
	record.Header
	position uint32
}

func readBatches(t *testing.T, name string, log []byte) (batches []kafkaBatch) {
	for at := 0; at < len(log); {
		h, err := record.Check(log[at:])
		if err != nil {
			t.Fatalf("%s at %d: %v", name, at, err)
		}
		batches = append(batches, kafkaBatch{h, uint32(at)})
		at += h.Length
	}
	return batches
}

// readSegment checks a segment's indexes and returns its batches. Unless Kafka restarted within the
// segment, which shows as a new leader epoch, the indexes must equal the ones this package builds.
func (k *kafkaDir) readSegment(t *testing.T, name string, base record.Offset, log []byte) []kafkaBatch {
	k.segments++
	batches := readBatches(t, name, log)
	file := func(kind Kind) []byte { return readFile(t, k.root, name, FileName{Offset: base, Kind: kind}.String()) }
	offsets, times := file(OffsetIndex), file(TimeIndex)
	_, err := os.Stat(filepath.Join(k.root, CleanShutdownFile))
	crashed := err != nil

	parse := ParseIndex
	if crashed || name == "__cluster_metadata-0" { // Kafka does not trim its indexes at shutdown
		parse = ParseKafkaIndex
	}
	x, err := parse(base, kafkaIntervalBytes, offsets, times)
	if err != nil {
		t.Errorf("%s %d: %v", name, base, err)
		return batches
	}
	usedOffsets, usedTimes := x.Len()
	if len(offsets) > usedOffsets*EntryBytes && len(times) > usedTimes*TimeEntryBytes {
		k.zeros++
	}
	verifyIndex(t, name, &x, batches)

	ours := NewIndex(base, kafkaIntervalBytes)
	restarted := false
	for i, b := range batches {
		ours.Append(b.LastOffset(), b.position, b.MaxTimestamp)
		restarted = restarted || i > 0 && b.LeaderEpoch != batches[i-1].LeaderEpoch
	}
	// A preallocated index has the closing entry too if Kafka has not written to it since a restart.
	if _, unsealed := ours.Len(); !crashed || usedTimes*TimeEntryBytes == len(times) || usedTimes > unsealed {
		ours.Seal()
	}
	if restarted {
		return batches
	}
	k.equal++
	if !bytes.Equal(ours.OffsetBytes(0), x.OffsetBytes(0)) {
		t.Errorf("%s %d: offset index\n%x\nours\n%x", name, base, x.OffsetBytes(0), ours.OffsetBytes(0))
	}
	if !bytes.Equal(ours.TimeBytes(0), x.TimeBytes(0)) {
		t.Errorf("%s %d: time index\n%x\nours\n%x", name, base, x.TimeBytes(0), ours.TimeBytes(0))
	}
	return batches
}

// verifyIndex checks every entry against the batches.
func verifyIndex(t *testing.T, name string, x *Index, batches []kafkaBatch) {
	t.Helper()
	offsets, times := x.Len()
	for n := range offsets {
		e := x.Entry(n)
		i, ok := slices.BinarySearchFunc(batches, e.Position, func(b kafkaBatch, at uint32) int { return cmp.Compare(b.position, at) })
		if !ok {
			t.Errorf("%s: offset entry %d: no batch begins at %d", name, n, e.Position)
		} else if err := e.Verify(&batches[i].Header); err != nil {
			t.Errorf("%s: offset entry %d: %v", name, n, err)
		}
	}
	for n := range times {
		e := x.TimeEntry(n)
		i, _ := slices.BinarySearchFunc(batches, e.Last, func(b kafkaBatch, o record.Offset) int { return cmp.Compare(b.LastOffset(), o) })
		if i == len(batches) {
			t.Errorf("%s: time entry %d: no batch has offset %d", name, n, e.Last)
		} else if err := e.Verify(&batches[i].Header); err != nil {
			t.Errorf("%s: time entry %d: %v", name, n, err)
		}
	}
	if len(batches) > 0 {
		last := batches[len(batches)-1]
		if err := x.CheckBounds(last.EndOffset(), last.position+uint32(last.Length)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// checkSnapshot compares a snapshot with each producer's last batch below the snapshot's offset.
func (k *kafkaDir) checkSnapshot(t *testing.T, name string, end record.Offset, batches []kafkaBatch) {
	k.snapshots++
	content := readFile(t, k.root, name, FileName{Offset: end, Kind: ProducerSnapshot}.String())
	got, err := DecodeProducers(content)
	if err != nil || !bytes.Equal(EncodeProducers(got), content) {
		t.Errorf("%s, snapshot at %d: %v; written again\n%x\nwant\n%x", name, end, err, EncodeProducers(got), content)
	}
	var want []ProducerState
	for _, b := range batches {
		if b.ProducerID == record.NoProducer || b.BaseOffset >= end {
			continue
		}
		s := ProducerState{
			b.ProducerID, b.ProducerEpoch, b.LastSequence(), b.LastOffset(), b.LastOffsetDelta, b.MaxTimestamp, -1, -1,
		}
		if i := slices.IndexFunc(want, func(o ProducerState) bool { return o.ID == s.ID }); i >= 0 {
			want[i] = s
		} else {
			want = append(want, s)
		}
	}
	byID := func(a, b ProducerState) int { return cmp.Compare(a.ID, b.ID) }
	slices.SortFunc(got, byID) // Kafka writes them in arbitrary order
	slices.SortFunc(want, byID)
	if !slices.Equal(got, want) {
		t.Errorf("%s, snapshot at %d\n%+v\nwant, by the batches\n%+v", name, end, got, want)
	}
}

// checkEpochs checks that each batch has the leader epoch that the file gives for its offset.
func checkEpochs(t *testing.T, name string, content []byte, batches []kafkaBatch) {
	epochs, err := DecodeEpochs(content)
	if err != nil {
		t.Errorf("%s: %v", name, err)
	}
	for _, b := range batches {
		epoch := record.LeaderEpoch(-1)
		for _, e := range epochs {
			if e.Start <= b.BaseOffset {
				epoch = e.Epoch
			}
		}
		if b.LeaderEpoch != epoch {
			t.Errorf("%s: the batch at %d has epoch %d, but the file gives %d", name, b.BaseOffset, b.LeaderEpoch, epoch)
		}
	}
}

// checkOffsets checks that everything is flushed and committed after a clean shutdown.
func (k *kafkaDir) checkOffsets(t *testing.T) {
	for _, name := range []string{RecoveryPointFile, HighWatermarkFile} {
		offsets, err := DecodeOffsets(name, readFile(t, k.root, name))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		for _, end := range k.ends {
			if !strings.HasPrefix(end.Topic, "__cluster") && !slices.Contains(offsets, end) {
				t.Errorf("%s has no %v: %v", name, end, offsets)
			}
		}
	}
}
