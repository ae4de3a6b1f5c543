package replicas

// In these scenarios a disk has a fixed size. Freeing its space must need neither more space nor a
// broker that is down (rules S28 and A9).

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

const (
	tableTopic      = "table"
	tableKeys       = 3
	tableValueBytes = 12000
)

// smallDiskSetup has a journal that hides a full disk for only a few records.
func smallDiskSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 3, Voters: 1, Apart: true, NoRandomization: true}.With(
		"journal.segment.bytes", "131072", "journal.max.bytes", "1048576", "journal.checkpoint.bytes", "131072",
		"journal.commit.max.bytes", "32768", "message.max.bytes", "32768", "internal.log.segment.bytes", "100000",
		"log.cleaner.backoff.ms", "200", "log.retention.check.interval.ms", "200", "min.insync.replicas", "1")
}

// table is the model of a topic whose keys are written in turn.
type table struct {
	run           *scenario.Run
	leader, other int32
	written       int
}

func newTable(r *scenario.Run, replicas int, configs ...string) *table {
	ids := scenario.Shuffled(r, r.Brokers())
	r.MakeTopicOn(tableTopic, [][]int32{ids[:replicas]}, configs...)
	return &table{run: r, leader: ids[0], other: ids[1]}
}

func tableValue(offset int) string {
	return fmt.Sprintf("value %d;%s", offset, strings.Repeat("x", tableValueBytes))
}

// tryWrite reports whether the leader has space for the next record.
func (t *table) tryWrite() bool {
	b := t.run.Values(tableValue(t.written))
	b.Records[0].Key = fmt.Append(nil, t.written%tableKeys)
	response := scenario.Call[protocol.Message](t.run.To(t.leader), t.run.ProduceRequest(tableTopic, 0, b.Bytes()), scenario.Latest)
	t.run.Expect(response, protocol.ErrNone, protocol.ErrKafkaStorageError)
	if scenario.Code(response) != protocol.ErrNone {
		return false
	}
	t.written++
	return true
}

func (t *table) write(records int) {
	for range records {
		t.await("the leader rejects records", t.tryWrite)
	}
}

func (t *table) await(failure string, condition func() bool) {
	t.run.Within(2*scenario.RecoveryTimeout, func() string {
		if condition() {
			return ""
		}
		return failure
	})
}

// check reads the partition, which must end with the newest value of each key, and returns its
// offsets.
func (t *table) check() (offsets []int) {
	for _, record := range t.run.Read(tableTopic, 0, t.run.Offset(tableTopic, 0, scenario.Earliest, false), false) {
		scenario.Same(t.run, "a value", string(record.Value), tableValue(int(record.Offset)))
		offsets = append(offsets, int(record.Offset))
	}
	newest := offsets[max(0, len(offsets)-tableKeys):]
	scenario.Same(t.run, "the newest offsets", newest, []int{t.written - 3, t.written - 2, t.written - 1})
	return offsets
}

// playAbsentFollower writes more than the leader's disk holds, which must never fill up.
func playAbsentFollower(r *scenario.Run) {
	t := newTable(r, 2, "cleanup.policy", scenario.Pick(r, "compact", "delete"), "retention.bytes", "200000",
		"file.delete.delay.ms", "0")
	t.write(tableKeys)
	r.Step("the only follower, broker %d, is down", t.other)
	r.Stop(t.other)
	r.Settle()
	if r.OneIn(2) {
		r.Stop(t.leader)
		r.Start(t.leader)
		r.Settle()
	}
	r.Disk(t.leader).SetCapacity(r.Disk(t.leader).Used() + 2<<20)
	for range 220 {
		t.write(1)
		r.Sleep(30 * time.Millisecond)
		if r.Process(t.leader).Directory().IsFull() {
			r.Missing("the leader's disk is full of records that its config removes")
		}
	}
	r.Start(t.other)
	r.Calm()
	t.check()
}

// playFullCompaction allows compaction only once the disk is full.
func playFullCompaction(r *scenario.Run) {
	t := newTable(r, r.Between(1, 2), "cleanup.policy", "compact", "min.compaction.lag.ms", neverMillis)
	r.Stop(t.other)
	r.Settle()
	t.write(110)
	r.Sleep(time.Second)
	r.Step("the disk of broker %d fills up", t.leader)
	r.Disk(t.leader).SetCapacity(r.Disk(t.leader).Used() + int64(r.Below(300000)))
	t.await("a full disk accepts records", func() bool { return !t.tryWrite() })
	ops.AwaitBlocked(r, t.leader, "disk-full")
	r.Set(scenario.TopicSettings, tableTopic, "min.compaction.lag.ms", "0")
	ops.AwaitUnblocked(r, t.leader, "disk-full")
	t.write(tableKeys)
	r.Start(t.other)
	r.Calm()
	t.check()
}

// playFullFollower trims a topic whose follower cannot append the records that it fetches.
func playFullFollower(r *scenario.Run) {
	t := newTable(r, 2, "file.delete.delay.ms", "0")
	t.write(60)
	r.Sleep(time.Second)
	r.Step("the disk of the follower, broker %d, fills up", t.other)
	r.Disk(t.other).SetCapacity(r.Disk(t.other).Used())
	t.await("a full follower stays in sync", func() bool { return t.tryWrite() && len(r.Partition(tableTopic, 0).ISR) == 1 })
	t.write(tableKeys)
	ops.AwaitBlocked(r, t.other, "disk-full")
	end := int64(replicaAt(r, t.other, tableTopic, 0).Log.End())
	r.Step("trim the topic within the follower's log")
	trim := protocoltest.DeleteRecords(tableTopic, 0, end-1, time.Second)
	r.Expect(scenario.Call[protocol.Message](r.To(t.leader), trim, scenario.Latest), protocol.ErrNone, protocol.ErrRequestTimedOut)
	ops.AwaitUnblocked(r, t.other, "disk-full")
	r.Calm()
	t.check()
}
