package replicas

// A replica of a compact,delete topic returns with the old and the new value of each key, and alone
// exceeds retention.bytes. It must delete nothing, whatever its role, nor may all replicas together while
// they have yet to compact (rule S28).

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/sim/scenario"
)

const (
	boundedTopic        = "bounded"
	boundedBytes        = 40000 // retention.bytes
	boundedSegmentBytes = 4096
	boundedValueBytes   = 1000
	coldKeys, hotKeys   = 4, 24 // together they have about three quarters of boundedBytes
	cleanupIntervalMs   = "50"
)

func retentionSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 4, Voters: 1, Apart: true, NoRandomization: true}.With("min.insync.replicas", "1",
		"log.cleaner.backoff.ms", cleanupIntervalMs, "log.retention.check.interval.ms", cleanupIntervalMs,
		"log.initial.task.delay.ms", "0", "replica.fetch.wait.max.ms", "50")
}

// boundedTable is the model of the topic.
type boundedTable struct {
	run      *scenario.Run
	replicas []int32
	newest   map[string]int64 // the offset of each key's last record
}

func playRetention(r *scenario.Run) {
	t := &boundedTable{r, scenario.Shuffled(r, r.Brokers())[:r.Between(2, 3)], make(map[string]int64)}
	r.MakeTopicOn(boundedTopic, [][]int32{t.replicas}, "cleanup.policy", "compact,delete", "min.cleanable.dirty.ratio", "0",
		"retention.bytes", strconv.Itoa(boundedBytes), "internal.segment.bytes", strconv.Itoa(boundedSegmentBytes))
	large, others := t.replicas[0], t.replicas[1:]
	t.write("cold", coldKeys, boundedBytes)
	t.write("hot", hotKeys, boundedBytes)

	r.Step("no replica compacts an update of each key")
	for _, id := range t.replicas {
		t.setCleanerBackoff(id, neverMillis)
	}
	r.Sleep(200 * time.Millisecond)
	t.write("hot", hotKeys, 2*boundedBytes)
	t.expectNoDeletion()
	for _, id := range t.replicas {
		t.setCleanerBackoff(id, cleanupIntervalMs)
	}
	t.write("hot", 1, boundedBytes)

	r.Step("broker %d misses an update of each key, and returns without compacting", large)
	r.Stop(large)
	r.Settle()
	t.setCleanerBackoff(large, neverMillis)
	t.write("hot", hotKeys, boundedBytes)
	r.Start(large)
	r.Calm()
	t.expectNoDeletion()

	r.Step("broker %d leads", large)
	r.ElectLeader(boundedTopic, 0, large)
	t.expectNoDeletion()

	r.Step("the other replicas stop")
	for _, id := range others {
		r.Stop(id)
		r.Settle()
		t.expectNoDeletion()
	}

	// The limit leaves room for the segment in which it falls, the active one, and one that awaits
	// compaction or ends elsewhere on another replica.
	const maxBytes = boundedBytes + 3*boundedSegmentBytes
	r.Step("new keys exceed retention.bytes while broker %d is alone", large)
	t.setCleanerBackoff(large, cleanupIntervalMs)
	t.write("alone", 2*hotKeys, maxBytes)

	r.Step("new keys exceed retention.bytes on all replicas")
	r.Start(others...)
	r.Calm()
	t.write("together", hotKeys, maxBytes)
	r.Sleep(time.Second)
	start := r.Offset(boundedTopic, 0, scenario.Earliest, false)
	t.expectStart(start)
	if kept := t.expectKeys(start); kept*(boundedValueBytes+200) < boundedBytes {
		r.Wrong("%d keys are left, which have less than retention.bytes", kept)
	}
}

func (t *boundedTable) setCleanerBackoff(broker int32, ms string) {
	t.run.Set(scenario.BrokerSettings, strconv.Itoa(int(broker)), "log.cleaner.backoff.ms", ms)
}

func (t *boundedTable) running() []int32 {
	return slices.DeleteFunc(slices.Clone(t.replicas), func(id int32) bool { return !t.run.IsServing(id) })
}

// write writes the keys of a group. After each, all running replicas must shrink below maxBytes.
func (t *boundedTable) write(group string, keys int, maxBytes int64) {
	for i := range keys {
		key, b := fmt.Sprint(group, i), t.run.Values(strings.Repeat("x", boundedValueBytes))
		b.Records[0].Key, b.Codec = []byte(key), 0
		t.newest[key] = t.run.Write(boundedTopic, 0, b)
		t.run.Within(scenario.RecoveryTimeout, func() string {
			for _, id := range t.running() {
				if bytes := replicaAt(t.run, id, boundedTopic, 0).Log.Bytes(); bytes >= maxBytes {
					return fmt.Sprintf("bytes on broker %d: got %d, want less than %d", id, bytes, maxBytes)
				}
			}
			return ""
		})
	}
}

func (t *boundedTable) expectNoDeletion() {
	t.run.Sleep(500 * time.Millisecond)
	t.expectStart(0)
	t.expectKeys(0)
}

func (t *boundedTable) expectStart(want int64) {
	for _, id := range t.running() {
		got := int64(replicaAt(t.run, id, boundedTopic, 0).Log.Start())
		scenario.Same(t.run, fmt.Sprintf("log start offset of broker %d", id), got, want)
	}
}

// expectKeys checks that the leader has the newest record of each key, unless that is below the start
// offset, and returns their number.
func (t *boundedTable) expectKeys(start int64) int {
	got, want := make(map[string]int64), maps.Clone(t.newest)
	maps.DeleteFunc(want, func(_ string, offset int64) bool { return offset < start })
	for _, record := range t.run.Read(boundedTopic, 0, start, false) {
		got[string(record.Key)] = record.Offset
	}
	scenario.Same(t.run, "newest offsets by key", got, want)
	return len(got)
}
