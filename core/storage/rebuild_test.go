package storage

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

func anyHas(files map[string][]byte, p []byte) bool {
	for _, content := range files {
		if bytes.Contains(content, p) {
			return true
		}
	}
	return false
}

func (w *rebuildWorkload) requestRebuild() {
	if err := w.machine.Create("data/"+rebuildFile, nil); err != nil {
		panic(err)
	}
}

func (w *rebuildWorkload) zeroBlocks(first simdisk.Target, blocks int) {
	w.machine.Rewrite(first.Path, func(p []byte) []byte {
		clear(p[first.Block*env.BlockBytes : min(len(p), (first.Block+blocks)*env.BlockBytes)])
		return p
	})
}

// usedBlocks returns the blocks that are not zero, of the files whose paths have the text.
func (w *rebuildWorkload) usedBlocks(text string) (blocks []simdisk.Target) {
	files := w.contentsOf(text)
	for _, path := range slices.Sorted(maps.Keys(files)) {
		for i, block := range slices.Collect(slices.Chunk(files[path], env.BlockBytes)) {
			if len(bytes.Trim(block, "\x00")) > 0 {
				blocks = append(blocks, simdisk.Target{Path: path, Block: i})
			}
		}
	}
	return blocks
}

// checkRebuild opens the directory, and checks that no batch is lost that the damaged files had.
// isExact also requires that such a batch is served, and that nothing deleted returns.
func (w *rebuildWorkload) checkRebuild(t *testing.T, damaged map[string][]byte, isExact bool) {
	t.Helper()
	if err := w.open(); err != nil {
		t.Fatal(err)
	}
	setAside, inSegments := w.contentsOf("quarantine-"), maps.Clone(damaged)
	maps.DeleteFunc(inSegments, func(path string, _ []byte) bool { return strings.HasPrefix(path, "data/journal-") })
	for _, want := range w.logs {
		l := w.directory.Find(want.TopicID, want.Partition)
		var served []byte
		if l != nil {
			served = readLogBytes(w.harness, l)
			want.checkServed(t, l, served, isExact)
		}
		for i, b := range want.batches {
			// The journal releases its copy of a synced batch, whose bytes may remain in recycled space.
			isIntact := anyHas(inSegments, b.content) || b.BaseOffset >= want.offsets.SyncedEnd() && anyHas(damaged, b.content)
			switch {
			case bytes.Contains(served, b.content) || want.isSuperseded(i):
			case isIntact && (isExact || !anyHas(setAside, b.content)):
				t.Errorf("offset %d of %s was intact, and is lost; losses: %q", b.BaseOffset, want.Name, w.losses)
			case isExact && !w.reportsLoss(want.Name, b.BaseOffset):
				t.Errorf("offset %d of %s is lost, but the losses are %q", b.BaseOffset, want.Name, w.losses)
			}
		}
	}
	var audit assert.Audit
	if w.directory.Audit(&audit); len(audit.Found) > 0 {
		t.Errorf("audit: %v", audit.Found)
	}
}

func (w *rebuildWorkload) reportsLoss(log string, offset record.Offset) bool {
	return slices.ContainsFunc(w.losses, func(line string) bool {
		var first, last record.Offset
		_, err := fmt.Sscanf(line, "lost: offsets %d to %d of "+log, &first, &last)
		return err == nil && first <= offset && offset <= last
	})
}

func (want *writtenLog) checkServed(t *testing.T, l *Log, served []byte, isExact bool) {
	t.Helper()
	if isExact && (l.Start() < want.Start() || l.End() != want.End()) {
		t.Errorf("%s: got offsets [%d, %d), want [%d, %d)", l.Name, l.Start(), l.End(), want.Start(), want.End())
	}
	for len(served) > 0 {
		h := mustParseHeader(served)
		i := slices.IndexFunc(want.batches, func(b writtenBatch) bool { return bytes.HasPrefix(served, b.content) })
		served = served[h.Length:]
		if h.Count == 0 || h.Attributes.IsMarker() {
			continue
		}
		if i < 0 && (isExact || l.Partition != truncatedPartition) {
			t.Errorf("%s serves a batch at offset %d that it did not have", l.Name, h.BaseOffset)
		}
		if i < 0 || !h.Attributes.IsTransactional() {
			continue
		}
		isCommitted := localTxnsOf(l).outcomeOf(&h) == endsCommitted
		wasCommitted := !want.batches[i].isAborted && !want.batches[i].isOpen
		if isCommitted != wasCommitted && (isCommitted || isExact) {
			t.Errorf("offset %d of %s is committed: got %t, want %t", h.BaseOffset, l.Name, isCommitted, wasCommitted)
		}
	}
}

// checkUsable appends to the rebuilt logs, and reads them after a crash and after a clean stop.
func (w *rebuildWorkload) checkUsable(t *testing.T) {
	t.Helper()
	w.step(func() {
		for _, l := range w.directory.logs.All {
			mustAppendAsLeader(l, newBatch(0, 1, 0, "next"), 1000)
		}
	})
	w.advance(5 * time.Millisecond)
	want := w.servedLogs()
	w.crash(simdisk.ProcessDeath)
	w.mustOpen()
	if err := w.stop(); err != nil {
		t.Fatal(err)
	}
	if _, ok := w.readFile(segment.CleanShutdownFile); !ok {
		t.Error("the rebuilt directory was not exported")
	}
	w.crash(simdisk.PowerLoss)
	if w.mustOpen().IsRebuilt || !maps.Equal(w.servedLogs(), want) {
		t.Error("the logs have changed after two restarts")
	}
}

// servedLogs describes the batches of each log.
func (w *rebuildWorkload) servedLogs() map[string]string {
	logs := make(map[string]string)
	for _, l := range w.directory.logs.All {
		for p := readLogBytes(w.harness, l); len(p) > 0; {
			h := mustParseHeader(p)
			logs[l.Name] += fmt.Sprintf("%d-%d:%d ", h.BaseOffset, h.EndOffset(), h.Length)
			p = p[h.Length:]
		}
	}
	return logs
}

// crashedWorkload returns a stopped workload, with records that only its journal has. Its last commits
// hold no batches, because nothing shows what a destroyed end of the journal had.
func crashedWorkload(seed uint64) *rebuildWorkload {
	w := newRebuildWorkload(seed)
	w.run(30)
	w.checkpoint()
	w.run(20)
	for range 3 {
		w.step(func() { w.directory.appendControl(journal.Entry{Kind: journal.BrokerEpoch}, nil) })
		w.advance(20 * time.Millisecond)
	}
	w.crash(simdisk.ProcessDeath)
	return w
}

// rebuildDamages are the ways to damage a journal at a block.
var rebuildDamages = []struct {
	name    string
	isExact bool
	apply   func(w *rebuildWorkload, at simdisk.Target)
}{
	{"one block", true, func(w *rebuildWorkload, at simdisk.Target) { w.zeroBlocks(at, 1) }},
	{"unreadable", true, func(w *rebuildWorkload, at simdisk.Target) {
		w.zeroBlocks(at, 1)
		w.machine.Unreadable(at)
	}},
	{"four blocks", false, func(w *rebuildWorkload, at simdisk.Target) { w.zeroBlocks(at, 4) }},
	{"no checkpoint", false, func(w *rebuildWorkload, at simdisk.Target) {
		w.zeroBlocks(at, 1)
		w.machine.Remove("data/" + journal.CheckpointName(0))
		w.machine.Remove("data/" + journal.CheckpointName(1))
	}},
	{"truncated", false, func(w *rebuildWorkload, at simdisk.Target) {
		w.machine.Rewrite(at.Path, func(p []byte) []byte { return p[:at.Block*env.BlockBytes+200] })
	}},
	{"and a segment", false, func(w *rebuildWorkload, at simdisk.Target) {
		w.zeroBlocks(at, 2)
		blocks := w.usedBlocks(".log")
		w.zeroBlocks(blocks[at.Block*7%len(blocks)], 1)
	}},
}

func TestRebuildAfterDamageInAnyBlock(t *testing.T) {
	sample.Skip(t)
	seen := make(map[string]int)
	for seed := range uint64(max(2, 4/samplingInterval(4))) {
		w := crashedWorkload(seed)
		intact, cases := w.machine.LiveSnapshot(), 0
		for _, at := range w.usedBlocks("journal-") {
			for _, damage := range rebuildDamages {
				if cases++; cases%samplingInterval(11) != 0 {
					continue
				}
				t.Run(fmt.Sprintf("%d,%s,%d,%s", seed, at.Path[len("data/"):], at.Block, damage.name), func(t *testing.T) {
					defer w.crash(simdisk.ProcessDeath)
					w.machine.Restore(intact)
					damage.apply(w, at)
					w.requestRebuild()
					w.checkRebuild(t, w.contentsOf(""), damage.isExact)
					w.checkUsable(t)
					for _, line := range w.losses {
						seen[line[:len("lost: off")]]++
					}
				})
			}
		}
	}
	for _, kind := range []string{"lost: off", "lost: the", "lost: bot", "set aside"} {
		if seen[kind] == 0 {
			t.Errorf("no loss begins with %q: got %v", kind, seen)
		}
	}
}

func TestInterruptedRebuildHasTheSameResult(t *testing.T) {
	points := sample.Size(t, 5, 300/samplingInterval(5))
	for seed := range uint64(2 / samplingInterval(2)) {
		w := crashedWorkload(seed)
		blocks := w.usedBlocks(".segment")
		w.zeroBlocks(blocks[len(blocks)-25], 4)
		w.zeroBlocks(w.usedBlocks("t-1/00000000000000000000.log")[0], 1)
		w.requestRebuild()
		before, damaged := w.machine.LiveSnapshot(), w.contentsOf("")
		w.machine.Restore(before)
		began := w.kernel.Now()
		w.mustOpen()
		took := w.kernel.Now().Sub(began)
		want := w.servedLogs()
		for delay := took; delay > 0 && !t.Failed(); delay -= took / time.Duration(points) {
			w.crash(simdisk.ProcessDeath)
			w.machine.Restore(before)
			for _, wait := range []time.Duration{delay, time.Duration(w.random.Int64N(int64(took)))} {
				e := w.startProcess()
				w.step(func() { w.loop.Go("open", func(t *task.Task) { _, _ = Open(t, e, w.options) }) })
				w.advance(wait)
				w.host.Crash(w.random.IntN(3) > 0)
			}
			w.checkRebuild(t, damaged, false)
			if got := w.servedLogs(); !maps.Equal(got, want) || t.Failed() {
				t.Errorf("seed %d, crash after %v: got %q, want %q", seed, delay, got, want)
			}
			for path, content := range damaged {
				name, isJournal := strings.CutPrefix(path, "data/journal-")
				if got, _ := w.readFile("rebuild-1.journal-" + name); isJournal && got != string(content) {
					t.Errorf("seed %d, crash after %v: %s was not kept", seed, delay, path)
				}
			}
		}
	}
}

// The lost commit has an abort marker. Two transactions are open, so their markers displace a batch.
func TestRebuildExposesNoAbortedRecord(t *testing.T) {
	w := newRebuildWorkload(0)
	l := w.logs[transactionalPartition]
	produce := func() {
		w.produce(l, 0, 20)
		w.produce(l, 1, 20)
	}
	w.step(produce)
	w.advance(20 * time.Millisecond)
	at := w.directory.journal.Position()
	w.step(func() { w.endTransaction(l, 1, false) })
	w.advance(20 * time.Millisecond)
	w.step(func() {
		produce()
		w.endTransaction(l, 1, true)
	})
	w.advance(20 * time.Millisecond)
	w.crash(simdisk.PowerLoss)
	w.zeroBlocks(simdisk.Target{Path: "data/" + journal.SegmentName(at.Segment), Block: int(at.Position) / env.BlockBytes}, 2)
	w.requestRebuild()
	w.checkRebuild(t, w.contentsOf(""), false)
	if got := strings.Count(fmt.Sprint(w.losses), "aborted"); got != 2 || !w.reportsLoss(l.Name, 3) || w.reportsLoss(l.Name, 4) {
		t.Errorf("losses: got %q, want two aborted transactions and offsets 2 to 3", w.losses)
	}
	if !anyHas(w.contentsOf("quarantine-"), l.batches[0].content) {
		t.Error("the batch of an aborted transaction was not set aside")
	}
}

// The hole has the markers of both transactions, and the checkpoint has their outcomes.
func TestRebuildKeepsTheOutcomesOfCheckpointedTransactions(t *testing.T) {
	w := newRebuildWorkload(0)
	l := w.logs[transactionalPartition]
	w.step(func() {
		for round := range int64(2) {
			w.produce(l, 0, 2500)
			w.produce(l, 1, 2500)
			w.endTransaction(l, round, true)
			w.endTransaction(l, 1-round, false)
		}
	})
	w.advance(time.Second)
	w.step(func() { l.AdvanceHighWatermark(l.End()) }) // otherwise the checkpoint lists the markers themselves
	w.checkpoint()
	w.crash(simdisk.PowerLoss)
	for path := range w.contentsOf(".segment") {
		w.machine.Remove(path)
	}
	w.machine.Rewrite("data/t-1/00000000000000000000.log", func(p []byte) []byte {
		clear(p[bytes.Index(p, l.batches[2].content):bytes.Index(p, l.batches[4].content)])
		return p
	})
	w.requestRebuild()
	w.checkRebuild(t, w.contentsOf(""), true)
}

// Only the checkpoint has a copy of the block.
func TestRebuildRestoresATornLastBlock(t *testing.T) {
	w := newRebuildWorkload(0)
	w.step(func() {
		for range 4 {
			w.produce(w.logs[recreatedPartition], 0, 1500)
		}
	})
	w.checkpoint()
	w.crash(simdisk.PowerLoss)
	intact := w.contentsOf("")
	for path := range w.contentsOf(".segment") {
		w.machine.Remove(path)
	}
	w.zeroBlocks(simdisk.Target{Path: "data/t-3/00000000000000000000.log", Block: 1}, 1)
	w.requestRebuild()
	w.checkRebuild(t, intact, true)
}

func TestRebuildRestoresTheLastBlockOfAMissingFile(t *testing.T) {
	w := newRebuildWorkload(0)
	w.step(func() { w.produce(w.logs[recreatedPartition], 0, 100) })
	w.checkpoint()
	w.crash(simdisk.PowerLoss)
	intact := w.contentsOf("")
	for path := range w.contentsOf(".segment") {
		w.machine.Remove(path)
	}
	w.machine.Remove("data/t-3/00000000000000000000.log")
	w.requestRebuild()
	w.checkRebuild(t, intact, true)
}

func TestRebuildTakesNoValueInTheLastBlockForABatch(t *testing.T) {
	const path = "data/t-3/00000000000000000000.log"
	for _, damage := range []string{"removed", "emptied", "removed after a truncation"} {
		w := newRebuildWorkload(0)
		l := w.logs[recreatedPartition]
		embedded := newBatch(0, 1, 1000, "embedded")
		w.step(func() {
			for _, value := range []string{strings.Repeat(".", env.BlockBytes) + string(embedded), "second", "third"} {
				mustAppendAsLeader(l.Log, newBatch(0, 1, 0, value), 1000)
			}
		})
		w.checkpoint()
		if damage == "removed after a truncation" {
			w.step(func() { l.appendEntry(journal.Entry{Kind: journal.Truncate, End: 2}) })
			w.advance(20 * time.Millisecond)
		}
		w.crash(simdisk.PowerLoss)
		for name := range w.contentsOf(".segment") {
			w.machine.Rewrite(name, func(p []byte) []byte {
				p = bytes.ReplaceAll(p, []byte("second"), []byte("SECOND"))
				return bytes.ReplaceAll(p, []byte("embedded"), []byte("EMBEDDED"))
			})
		}
		if damage == "emptied" {
			w.machine.Rewrite(path, func([]byte) []byte { return nil })
		} else {
			w.machine.Remove(path)
		}
		w.requestRebuild()
		w.mustOpen()
		served := readLogBytes(w.harness, w.directory.Find(l.TopicID, l.Partition))
		if bytes.Contains(served, embedded) || !bytes.Contains(served, []byte("second")) {
			t.Errorf("file %s: got %q, want the second batch, and not the embedded one", damage, served)
		}
	}
}

func TestBatchesOfASavedBlockNeedConfirmation(t *testing.T) {
	d := newHarness(1, simdisk.PosixMin).mustOpen()
	at := func(base record.Offset) []byte { return newBatch(base, 1, 0, "v") }
	corruptBatch := at(6)
	corruptBatch[len(corruptBatch)-2]++
	for name, c := range map[string]struct {
		parts [][]byte
		want  []record.Offset
	}{
		"a value before the header count": {[][]byte{at(0), {0}, at(256)}, []record.Offset{256}},
		"neighbors before zeros":          {[][]byte{at(5), at(6), make([]byte, 100)}, []record.Offset{5, 6}},
		"one before a corrupt batch":      {[][]byte{at(5), corruptBatch}, []record.Offset{5}},
	} {
		block := slices.Concat(c.parts...)
		saved := savedLastBlock{end: env.BlockBytes + uint32(len(block)), size: uint32(len(block)), content: block}
		x := &logRebuilder{rebuilder: &rebuilder{importer: importer{d: d}}, journaled: &journaledLog{end: 1000, lastBlock: saved}}
		err := x.readOrphanedBlock(nil)
		var got []record.Offset
		for _, b := range x.spares {
			got = append(got, b.base)
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got offsets %d and %v, want %d", name, got, err, c.want)
		}
	}
}

func TestRebuildRepairsASegmentFromCheckpointedCommits(t *testing.T) {
	w := newRebuildWorkload(0)
	w.step(func() {
		for range 6 {
			w.produce(w.logs[recreatedPartition], 0, 1500)
		}
	})
	w.advance(time.Second)
	w.step(func() { w.logs[recreatedPartition].AdvanceHighWatermark(12) })
	w.checkpoint()
	w.crash(simdisk.PowerLoss)
	intact := w.contentsOf("")
	w.zeroBlocks(simdisk.Target{Path: "data/t-3/00000000000000000000.log"}, 1)
	w.requestRebuild()
	w.checkRebuild(t, intact, true)
}

// The second batch is intact, but nothing confirms its offset.
func TestRebuildKeepsWhatItSetsAsideAtTheLogStart(t *testing.T) {
	w := newRebuildWorkload(0)
	l := w.logs[recreatedPartition]
	w.step(func() {
		for range 4 {
			w.produce(l, 0, 3500)
		}
	})
	w.checkpoint()
	w.crash(simdisk.PowerLoss)
	for path := range w.contentsOf("data/journal-") {
		w.machine.Remove(path)
	}
	w.machine.Rewrite("data/t-3/00000000000000000000.log", func(p []byte) []byte {
		length := mustParseHeader(p).Length
		clear(p[:record.HeaderBytes])
		clear(p[2*length:][:record.HeaderBytes])
		return p
	})
	w.requestRebuild()
	w.mustOpen()
	w.advance(time.Minute)
	if !anyHas(w.contentsOf("quarantine-"), l.batches[1].content) {
		t.Errorf("the intact batch is gone; losses: %q", w.losses)
	}
}

// The commits that created the logs are lost too, so only the batches tell which log is which.
func TestRebuildWithoutCheckpointsIdentifiesLogsByTheirBatches(t *testing.T) {
	w := newRebuildWorkload(0)
	creation := w.directory.journal.Position()
	produce := func() {
		for _, l := range w.logs {
			w.produce(l, 0, 20)
		}
	}
	w.step(produce)
	w.checkpoint()
	w.step(produce)
	w.advance(time.Second)
	w.crash(simdisk.PowerLoss)
	w.zeroBlocks(simdisk.Target{Path: "data/" + journal.SegmentName(1)}, int(creation.Position)/env.BlockBytes)
	for path := range w.contentsOf(".checkpoint") {
		w.machine.Remove(path)
	}
	w.requestRebuild()
	w.checkRebuild(t, w.contentsOf(""), true)
}

// The crash precedes the rename of the deleted topic's directory.
func TestRebuildGivesANameToTheNewerTopic(t *testing.T) {
	w := newRebuildWorkload(0)
	old := w.logs[recreatedPartition]
	w.step(func() { w.produce(old, 0, 20) })
	w.checkpoint()
	w.step(func() {
		w.directory.trash.pinDir(old.Name)
		w.directory.Drop(old.Log)
		w.logs[recreatedPartition] = w.create(recreatedPartition)
		w.produce(w.logs[recreatedPartition], 0, 20)
	})
	w.advance(time.Second)
	w.crash(simdisk.PowerLoss)
	w.requestRebuild()
	w.checkRebuild(t, w.contentsOf(""), true)
	if !anyHas(w.contentsOf("-stray/"), old.batches[0].content) {
		t.Error("the earlier directory was not set aside")
	}
}
