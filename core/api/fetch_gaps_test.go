package api_test

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
)

// If Kafka's compaction removed all records from a consumer's position to the log end, the consumer
// receives an empty batch that moves it past the gap.
func TestAConsumerLeavesAGapAtTheEnd(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	for range 3 {
		r.request(produce("t", -1, batch("a", "b"), 9), 9)
	}
	r.onLoop(func() { r.broker.Stop() })
	r.advance(10 * time.Second)
	r.crash(true)
	// Simulate a run of Apache Kafka that removed the last two batches and rolled a new segment.
	left := false
	e := r.machine.Start()
	e.Loop.Go("be Kafka", func(s *task.Task) {
		file := func(name string, keep int64, more []byte) {
			f, err := e.Disk.Open("data/"+name, env.OpenCreate).Wait(s)
			if err == nil {
				_, err = f.Truncate(keep).Wait(s)
			}
			if err == nil {
				_, err = f.WriteAt(more, keep).Wait(s)
			}
			if err == nil {
				_, err = f.Sync().Wait(s)
			}
			if err != nil {
				t.Error(name, err)
			}
			f.Close()
		}
		file(fmt.Sprintf("t-0/%020d.log", 0), int64(len(batch("a", "b"))), nil)
		file(fmt.Sprintf("t-0/%020d.log", 6), 0, nil)
		file(".kafka_cleanshutdown", 0, []byte(`{"version":0,"brokerEpoch":77}`))
		_, _ = e.Disk.SyncDir("data/t-0").Wait(s)
		left = true
	})
	r.waitUntil("Kafka's stop", func() bool { return left })
	r.crash(true)
	r.start()
	fetch := protocoltest.Fetch("t", 0, 3)
	fetch.MaxWaitMs, fetch.MinBytes = 30_000, 1
	begun := r.machine.Kernel.Now()
	row := r.request(fetch, 11).(*protocol.FetchResponse).Responses[0].Partitions[0]
	h, err := record.ParseHeader(row.Records.Bytes)
	if err != nil || h.BaseOffset != 3 || h.EndOffset() != 6 || h.Count != 0 || r.machine.Kernel.Now().Sub(begun) > time.Second {
		t.Fatalf("after %v: %+v %v", r.machine.Kernel.Now().Sub(begun), h, err)
	}
}
