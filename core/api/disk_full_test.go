package api_test

import (
	"strings"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// On a full disk, produce requests fail with the reason and everything else keeps working. Produce
// resumes when space is freed, including by deleting records (rule J14). A broker can start on a
// full disk (rule J15).
func TestAFullDiskRejectsProduceOnly(t *testing.T) {
	r := newHarness(t, "journal.max.bytes", "1048576", "log.segment.delete.delay.ms", "0", "internal.log.segment.bytes", "65536")
	for _, name := range []string{"led", "other"} {
		if code := r.tryCreateTopic(name); code != protocol.ErrNone {
			t.Fatal(code)
		}
	}
	r.mustProduce("other", batch("x"))
	large := batch(string(make([]byte, 8000)))
	put := func() protocol.PartitionProduceResponse {
		return r.request(produce("led", -1, large, 12), 12).(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
	}
	stored := 0
	for ; stored < 20; stored++ {
		if row := put(); row.ErrorCode != protocol.ErrNone {
			t.Fatalf("%+v", row)
		}
	}
	r.machine.Disk.SetCapacity(r.machine.Disk.Used())
	rejected := put()
	for again := false; stored < 400; rejected = put() {
		if rejected.ErrorCode == protocol.ErrNone {
			stored++
			again = false
			continue
		}
		if again {
			break // the partition logs are full, and waiting does not free the journal
		}
		again = true
		r.advance(time.Second)
	}
	if rejected.ErrorCode != protocol.ErrKafkaStorageError || !strings.Contains(rejected.ErrorMessage.Value, "full") {
		t.Fatalf("%d batches of 8 kB went to a full disk, then %q: %s", stored, rejected.ErrorCode, rejected.ErrorMessage.Value)
	}
	var m core.Metrics
	r.onLoop(func() { r.machine.Node.Loop().Go("metrics", func(t *task.Task) { m = r.broker.Metrics(t) }) })
	if !m.Ready || len(m.Refused) != 1 || m.Refused[0].Error != protocol.ErrKafkaStorageError || m.Refused[0].Partitions < 2 {
		t.Errorf("ready %t, rejected %v: the metrics do not show the rejected records", m.Ready, m.Refused)
	}
	r.checkEveryVersion("the disk is full", protocol.KeyProduce, 3, protocol.ErrKafkaStorageError, func(version int16) protocol.Message {
		m := produce("led", -1, large, version)
		if version >= 13 {
			m.TopicData[0].TopicId = r.broker.Image().Topics.At("led").ID
		}
		return m
	})
	if got := r.values("led", 0); len(got) != stored {
		t.Errorf("%d records can be read, %d were stored", len(got), stored)
	}
	if code := r.tryCreateTopic("more"); code != protocol.ErrNone {
		t.Errorf("creating a topic: %s", code)
	}
	if code := codeIn(r.request(protocoltest.DeleteTopic("other", 0), 6)); code != protocol.ErrNone {
		t.Errorf("deleting a topic: %s", code)
	}
	r.crash(true)
	r.start()
	if got := r.values("led", 0); len(got) != stored {
		t.Errorf("%d records can be read after a start on a full disk, %d were stored", len(got), stored)
	}
	if row := firstDeleteResult(r.request(deleteRecords("led", -1), 2)); row.ErrorCode != protocol.ErrNone || row.LowWatermark != int64(stored) {
		t.Errorf("deleting records: %q, low watermark %d", row.ErrorCode, row.LowWatermark)
	}
	r.advance(10 * time.Second)
	if row := put(); row.ErrorCode != protocol.ErrNone {
		t.Errorf("produce did not resume after records were deleted: %q %s", row.ErrorCode, row.ErrorMessage.Value)
	}
	r.machine.Disk.SetCapacity(0)
	r.advance(10 * time.Second)
	for range 50 {
		if row := put(); row.ErrorCode != protocol.ErrNone {
			t.Fatalf("produce after space was freed: %q %s", row.ErrorCode, row.ErrorMessage.Value)
		}
	}
	full, room := 0, 0
	for _, line := range r.logs {
		full += strings.Count(line, "the disk is full")
		if room += strings.Count(line, "disk space is available again"); room > full {
			t.Fatalf("%q", r.logs)
		}
	}
	if full == 0 || room == 0 || full > 5 {
		t.Errorf("logged a full disk %d times and free space %d times: %q", full, room, r.logs)
	}
}

// tryCreateTopic creates a topic with one partition and returns the error code.
func (r *harness) tryCreateTopic(name string) protocol.Error {
	r.t.Helper()
	return codeIn(r.request(protocoltest.CreateTopic(name, 1, 1), 7))
}
