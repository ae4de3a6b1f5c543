//go:build e2e

package e2e

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/linearizability"
)

var killHistory = flag.String("kill.history", "", "write the client history to this `file`, for barnabas check")

// checkedWindows is how many windows (runs of consecutive batches) of each partition Porcupine
// checks for linearizability. barnabas check uses the same number by default.
const checkedWindows = 16

// recorder records the operations of real clients in a linearizability.History, as the simulator
// does for its clients.
type recorder struct {
	start      time.Time
	ops        *linearizability.History
	partitions map[topicPartition]uint32
	writers    map[int]uint32 // history client IDs, by writer ID
	reader     uint32         // the one history client that represents all logReaders
	seeks      map[topicPartition]int64
}

func newRecorder() *recorder {
	r := &recorder{
		start: time.Now(), ops: &linearizability.History{}, partitions: make(map[topicPartition]uint32), writers: make(map[int]uint32),
		seeks: make(map[topicPartition]int64),
	}
	for _, topic := range killTopics {
		for number := range int32(killPartitions) {
			r.partitions[topicPartition{topic, number}] = r.ops.AddPartition(linearizability.Partition{
				Name: fmt.Sprintf("%s-%d", topic, number), Expires: topic == retentionTopic,
			})
		}
	}
	r.reader = r.ops.AddClient(linearizability.Client{})
	return r
}

// now returns the monotonic time since the recorder was created.
func (r *recorder) now() int64 { return int64(time.Since(r.start)) }

// addWriter registers a producer. A non-idempotent one retries after an unknown outcome. With one
// broker, acks=1 gives the same guarantee as acks=all.
func (r *recorder) addWriter(w *writer) {
	class := linearizability.Idempotent
	if w.topic == nonIdempotentTopic {
		class = linearizability.Retrying
	}
	r.writers[w.id] = r.ops.AddClient(linearizability.Client{Class: class})
}

func (r *recorder) value(of recordID) linearizability.Value {
	return linearizability.MakeValue(r.writers[of.writer], uint32(of.sequence))
}

// recordSend records a send, whose outcome is unknown until it is acknowledged.
func (r *recorder) recordSend(p topicPartition, of recordID) (at int) {
	return r.ops.Add(linearizability.Operation{
		Kind: linearizability.Send, Outcome: linearizability.Unknown, Client: r.writers[of.writer], Partition: r.partitions[p],
		Epoch: linearizability.NoEpoch, Offset: -1, First: r.value(of), Count: 1, Call: r.now(), Return: linearizability.Never,
	})
}

func (r *recorder) recordAck(at int, offset int64) {
	o := &r.ops.Operations[at]
	o.Outcome, o.Offset, o.Return = linearizability.OK, offset, r.now()
}

// recordSeek records that the next poll of the partition starts at the offset.
func (r *recorder) recordSeek(p topicPartition, offset int64) { r.seeks[p] = offset }

// pollCall is one poll, which may return records of many partitions.
type pollCall struct {
	*history
	call    int64
	opIndex map[topicPartition]int // index of each partition's operation in the history
}

func (h *history) beginPoll() *pollCall { return &pollCall{h, h.now(), make(map[topicPartition]int)} }

// addRecord adds a record that the poll returned.
func (o *pollCall) addRecord(p topicPartition, record *kgo.Record, of recordID) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	from, chosen := o.seeks[p]
	at, ok := o.opIndex[p]
	if !ok || chosen {
		if ok {
			o.call = o.now() // a client's polls must not overlap
		}
		at = o.ops.Add(linearizability.Operation{
			Kind: linearizability.Poll, Client: o.reader, Partition: o.partitions[p], Epoch: linearizability.NoEpoch, Offset: -1,
			Call: o.call, Return: o.now(),
		})
		o.opIndex[p] = at
	}
	operation := &o.ops.Operations[at]
	if chosen {
		operation.Offset = from
		delete(o.seeks, p)
	}
	operation.Runs = appendRun(operation.Runs, linearizability.Run{
		Offset: record.Offset, First: o.value(of), Count: 1, Epoch: record.LeaderEpoch,
	})
}

// appendRun appends a record to runs, extending the last run if possible.
func appendRun(runs []linearizability.Run, next linearizability.Run) []linearizability.Run {
	if n := len(runs); n > 0 {
		last := &runs[n-1]
		if last.Offset+int64(last.Count) == next.Offset && last.First+linearizability.Value(last.Count) == next.First && last.Epoch == next.Epoch {
			last.Count++
			return runs
		}
	}
	return append(runs, next)
}

// recordListOffsets records a start or end offset. It is treated as the leader's, which always
// holds with one broker.
func (r *recorder) recordListOffsets(kind linearizability.Kind, call int64, p topicPartition, offset kadm.ListedOffset) {
	r.ops.Add(linearizability.Operation{
		Kind: kind, Client: r.reader, Partition: r.partitions[p], Epoch: linearizability.NoEpoch, Offset: offset.Offset,
		Final: kind == linearizability.Latest, Call: call, Return: r.now(),
	})
}

// checkLinearizability runs the history checker on everything recorded.
func (h *history) checkLinearizability(t *testing.T) *linearizability.Report {
	t.Helper()
	h.mutex.Lock()
	defer h.mutex.Unlock()
	start := time.Now()
	report, err := linearizability.CheckAll(h.recorder.ops, linearizability.Windows{MaxPerPartition: checkedWindows})
	must(t, err)
	t.Logf("%d client operations checked in %v: %d findings", len(h.recorder.ops.Operations), time.Since(start).Round(time.Millisecond), len(report.Findings))
	return report
}

// requireLinearizable fails the test for each finding of the history checker.
func (h *history) requireLinearizable() {
	h.t.Helper()
	report := h.checkLinearizability(h.t)
	h.save(h.t, !report.Clean())
	for i := range report.Findings {
		h.t.Error(h.ops.Describe(&report.Findings[i]))
	}
}

// save writes the history to the -kill.history file, or else to a temporary file if the check
// failed.
func (h *history) save(t *testing.T, failed bool) {
	t.Helper()
	path := *killHistory
	if path == "" && failed {
		dir, err := os.MkdirTemp("", "barnabas-history-")
		must(t, err)
		path = filepath.Join(dir, "history")
	}
	if path == "" {
		return
	}
	h.mutex.Lock()
	defer h.mutex.Unlock()
	file, err := os.Create(path)
	must(t, err)
	_, err = h.recorder.ops.WriteTo(file)
	must(t, errors.Join(err, file.Close()))
	t.Logf("the history was saved: barnabas check %s", path)
}
