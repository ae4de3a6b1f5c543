package workload

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/linearizability"
)

// The compacted topic has two kinds of records. Those of transactions have unique keys, and are
// checked like any transaction. The others overwrite and delete keys. Each such key is a register in
// the history, which a scan of the partition reads.

var compactionConfigs = map[string]string{"cleanup.policy": "compact", "segment.ms": "5000", "min.cleanable.dirty.ratio": "0.01"}

const (
	registerPrefix  = "key-"
	activeKeys      = 4
	writesPerKey    = 4 // on average; afterwards the key must keep its last value, or stay deleted
	minScanInterval = 5 * time.Second
)

func isRegister(record *kgo.Record) bool { return bytes.HasPrefix(record.Key, []byte(registerPrefix)) }

// keyWriter writes the registers of one partition, and scans it between two writes.
type keyWriter struct {
	*Recorder
	partition    *partition
	activity     *activity
	id           uint32
	end          int64 // the offset after the last write
	keys         map[string]*keyState
	writes       int
	compacted    int            // how many of the writes a scan has found removed
	transactions map[int64]bool // the offsets of the transactional records that scans have returned
}

type keyState struct {
	tombstone string  // the register's value for its last tombstone; a missing key reads as this
	lastRead  *string // nil after a write
}

func (r *Recorder) startCompaction(ctx context.Context) {
	for _, p := range r.compacted {
		a := r.addWriters(p, r.keyInterval())
		// A write that fails may still take effect, so the next writer uses other keys.
		r.supervise(a, func() error {
			w := &keyWriter{
				Recorder: r, partition: p, activity: a, id: r.addClient(linearizability.Consumer),
				keys: map[string]*keyState{}, transactions: map[int64]bool{},
			}
			return r.withClient(ctx, func(client *kgo.Client) error { return w.run(ctx, client) })
		})
	}
}

func (r *Recorder) keyInterval() time.Duration { return r.interval(keysPercent, int(r.Partitions)) }

func (w *keyWriter) run(ctx context.Context, client *kgo.Client) error {
	scanned := time.Now()
	for w.pause(w.keyInterval()) {
		if err := w.write(ctx, client); err != nil {
			return err
		}
		// Scans become rarer as the partition grows, which keeps their traffic constant. Finish
		// interrupts them, because it waits for the next write.
		if time.Since(scanned) > max(minScanInterval, time.Since(w.Began)/20) {
			w.noteError(w.activity, w.readKeys(w.finishing))
			scanned = time.Now()
		}
	}
	// Only a write proves that the log reaches w.end, which a truncation may have changed.
	err := w.write(ctx, client)
	if err == nil {
		err = w.readKeys(ctx)
	}
	if err != nil {
		w.addDoubt("the keys of %s were not read at the end: %v", w.partition.name, err)
	}
	return err
}

func (w *keyWriter) write(ctx context.Context, client *kgo.Client) error {
	key := fmt.Sprintf("%s%d.%d", registerPrefix, w.id, w.writes/writesPerKey+rand.N(activeKeys))
	state := cmp.Or(w.keys[key], &keyState{})
	w.keys[key], state.lastRead = state, nil
	id := recordID{w.id, uint32(w.writes)}
	record, value := w.partition.newKeyedRecord(id, key), id.String()
	if rand.N(3) == 0 {
		value = "tombstone-" + value
		record.Value, state.tombstone = nil, value
	}
	call := w.now()
	if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
		return err
	}
	if record.Offset < 0 {
		return fmt.Errorf("the write to %s was acknowledged without an offset", w.partition.name)
	}
	w.end = record.Offset + 1
	w.writes++
	w.update(func(h *linearizability.History, now int64) {
		h.Add(registerOperation(linearizability.Set, w.id, w.partition.name+"/"+key, value, call, now))
		w.noteWrite(w.activity, w.partition, record.Offset, call, now)
	})
	return nil
}

// readKeys records the keys whose values have changed. A scan that races with the cleaner may
// legally see a value and miss its tombstone, so two scans in a row must agree.
func (w *keyWriter) readKeys(ctx context.Context) error {
	call := w.now()
	var values, previous map[string]string
	for previous == nil || !maps.Equal(values, previous) {
		next, err := w.scan(ctx)
		if err != nil {
			return err
		}
		previous, values = values, next
	}
	w.update(func(h *linearizability.History, now int64) {
		for _, key := range slices.Sorted(maps.Keys(w.keys)) {
			state := w.keys[key]
			if value := cmp.Or(values[key], state.tombstone); state.lastRead == nil || *state.lastRead != value {
				state.lastRead = &value
				h.Add(registerOperation(linearizability.Get, w.id, w.partition.name+"/"+key, value, call, now))
			}
		}
		w.progressed[Compaction] = true
	})
	return nil
}

// scan returns the values of the writer's keys. It also records the transactional records that no
// earlier scan has returned, with a reader for each consecutive run of them.
func (w *keyWriter) scan(ctx context.Context) (map[string]string, error) {
	values, removed := map[string]string{}, w.writes
	var current *reader
	err := w.readUntil(ctx, &cursor{partition: w.partition}, w.end, func(records []*kgo.Record) {
		w.update(func(_ *linearizability.History, now int64) { w.noteSuccess(w.activity, now) })
		for i, record := range records {
			switch key := string(record.Key); {
			case w.keys[key] != nil:
				removed--
				values[key] = idOf(record).String()
				if record.Value == nil {
					delete(values, key)
				}
			case isRegister(record): // of an earlier writer
			case w.transactions[record.Offset]:
				current = nil
			default:
				if current == nil {
					current = w.newReader(cursor{partition: w.partition, offset: record.Offset}, false)
				}
				current.record(records[i : i+1])
				w.transactions[record.Offset] = true
			}
		}
	})
	if err == nil && removed > w.compacted {
		w.update(func(*linearizability.History, int64) { w.recording.Counts.Compacted += removed - w.compacted })
		w.compacted = removed
	}
	return values, err
}

func registerOperation(kind linearizability.Kind, client uint32, key, value string, call, ret int64) linearizability.Operation {
	return linearizability.Operation{
		Kind: kind, Client: client, Call: call, Return: ret, Epoch: linearizability.NoEpoch,
		Register: &linearizability.Register{Key: key, Value: value, Metadata: -1},
	}
}
