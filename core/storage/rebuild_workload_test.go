package storage

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// rebuildWorkload fills a directory whose journal a test then damages.
type rebuildWorkload struct {
	*harness
	random *rand.Rand
	logs   []*writtenLog
	serial int
	losses []string // of the last rebuild
}

// writtenLog is what a log held before the damage.
type writtenLog struct {
	*Log
	batches []writtenBatch
}

type writtenBatch struct {
	record.Header
	content           []byte
	key               string // in the compacted log
	isOpen, isAborted bool
}

// The partitions of the workload.
const (
	truncatedPartition = iota
	transactionalPartition
	compactedPartition
	recreatedPartition
	rebuiltPartitions
)

func newRebuildWorkload(seed uint64) *rebuildWorkload {
	w := &rebuildWorkload{harness: newHarness(seed, simdisk.Adversarial), random: rand.New(rand.NewPCG(seed, 0))}
	o := &w.options
	o.Durability, o.LargeAppendBytes, o.CheckpointBytes = Durability(seed%2), 4000, 256<<10
	o.Compaction = CompactionOptions{Enabled: true, Backoff: 100 * time.Millisecond, KeyBytes: 1 << 16}
	o.RebuildMetadata = func(*task.Task, env.Env, *Directory) error { return nil }
	o.ValidateImport = func(_ *task.Task, d *Directory) error {
		w.losses = d.RebuildLosses()
		return nil
	}
	w.mustOpen()
	w.step(func() {
		for partition := range int32(rebuiltPartitions) {
			w.logs = append(w.logs, w.create(partition))
		}
		_ = w.logs[transactionalPartition].CheckTransactionFormat() // the next checkpoint enables it
	})
	w.advance(time.Second)
	return w
}

func (w *rebuildWorkload) create(partition int32) *writtenLog {
	w.serial++
	l := w.directory.Create([16]byte{1, byte(w.serial), byte(w.serial >> 8)}, partition, fmt.Sprint("t-", partition))
	c := defaultConfig()
	c.SegmentBytes, c.FileDeleteDelay, c.CompactionDue = 12<<10, 0, math.MaxInt64
	c.Compact = partition == compactedPartition
	l.Configure(c)
	l.BeginEpoch(0)
	return &writtenLog{Log: l}
}

// run performs random operations in that many commits.
func (w *rebuildWorkload) run(commits int) {
	for range commits {
		w.step(func() {
			for range 1 + w.random.IntN(4) {
				w.operate(w.logs[w.random.IntN(len(w.logs))])
			}
		})
		w.advance(time.Duration(2+w.random.IntN(12)) * time.Millisecond)
	}
	w.advance(20 * time.Millisecond)
}

func (w *rebuildWorkload) operate(l *writtenLog) {
	producer := w.random.Int64N(3)
	switch isRare, n := w.random.IntN(4) == 0, len(l.batches); {
	case isRare && l.Partition == transactionalPartition:
		w.endTransaction(l, producer, w.random.IntN(2) == 0)
	case isRare && l.Partition == recreatedPartition:
		w.directory.Drop(l.Log)
		w.logs[l.Partition] = w.create(l.Partition)
	case isRare && l.Partition == truncatedPartition && n > 2 && l.DurableEnd() == l.End():
		if w.random.IntN(2) == 0 {
			l.AdvanceStart(l.batches[1].BaseOffset)
			l.batches = l.batches[1:]
			return
		}
		epoch, end := l.Epochs().Latest(), l.Truncate(l.batches[n-2].BaseOffset)
		l.batches = slices.DeleteFunc(l.batches, func(b writtenBatch) bool { return b.BaseOffset >= end })
		l.BeginEpoch(epoch + 1)
	default:
		w.produce(l, producer, []int{20, 300, 1500, 5000}[w.random.IntN(4)])
	}
}

func (w *rebuildWorkload) produce(l *writtenLog, producer int64, size int) {
	w.serial++
	b, key := record.NewBuilder(nil, 0, 0), ""
	switch l.Partition {
	case transactionalPartition:
		b = record.NewBuilder(nil, record.TransactionalBatch, 0)
		b.SetProducer(producer, 0, int32(w.serial))
	case compactedPartition:
		key = fmt.Sprint("key", w.random.IntN(5))
	default:
		b.Append(1, nil, nil)
	}
	b.Append(1, []byte(key), fmt.Append(nil, w.serial, strings.Repeat("v", size)))
	l.append(b.Finish(0), key)
}

func (w *rebuildWorkload) endTransaction(l *writtenLog, producer int64, commits bool) {
	l.append(record.AppendMarker(nil, record.Marker{Committed: commits}, producer, 0, 1), "")
	for i := range l.batches {
		if b := &l.batches[i]; b.isOpen && b.ProducerID == producer {
			b.isOpen, b.isAborted = false, !commits && !b.Attributes.IsMarker()
		}
	}
}

func (l *writtenLog) append(p []byte, key string) {
	epoch := l.Epochs().Latest()
	record.Patch(p, mustAppendAsLeader(l.Log, p, epoch), epoch)
	l.batches = append(l.batches, writtenBatch{Header: mustParseHeader(p), content: p, key: key, isOpen: true})
	if l.Partition != truncatedPartition {
		l.AdvanceHighWatermark(l.DurableEnd())
	}
}

// isSuperseded reports whether compaction may have removed a batch.
func (l *writtenLog) isSuperseded(i int) bool {
	key := l.batches[i].key
	return key != "" && slices.ContainsFunc(l.batches[i+1:], func(b writtenBatch) bool { return b.key == key })
}

// contentsOf returns the files whose paths have the text, by path.
func (r *harness) contentsOf(text string) map[string][]byte {
	contents := make(map[string][]byte)
	for _, path := range r.machine.Files() {
		if strings.Contains(path, text) {
			contents[path], _ = r.machine.Bytes(path)
		}
	}
	return contents
}
