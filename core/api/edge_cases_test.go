package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/coordinator"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

// These tests cover orders of events that the simulator reaches too rarely. Each check returns its
// failure, so that TestEdgeCasesFindMutants can require one.

func mustPass(t *testing.T, check func(*testing.T) error) {
	t.Helper()
	if err := check(t); err != nil {
		t.Error(err)
	}
}

func wantCode(what string, response protocol.Message, want protocol.Error) error {
	if got := codeIn(response); got != want {
		return fmt.Errorf("%s: got %s, want %s", what, got.Name(), want.Name())
	}
	return nil
}

func newCountingCoordinator(r *harness, topic string) *coordinator.Coordinator[*countingMachine] {
	e := r.env
	e.Log = event.Func(func(line string) { r.t.Error(line) })
	return coordinator.New(e, coordinator.Options[*countingMachine]{
		Topic: topic, CommitTimeout: time.Second, MaxBatchBytes: 1 << 20,
		New: func(*coordinator.Shard[*countingMachine]) *countingMachine { return &countingMachine{} },
	})
}

// The transaction coordinator sends markers from a commit callback, so the callback must run
// however late the commit is.
func TestCommitCallbackOutlastsTheTimeout(t *testing.T) { mustPass(t, checkLateCommit) }

func checkLateCommit(t *testing.T) error {
	r := newScriptedHarness(t)
	c, p := newCountingCoordinator(r, "halted"), r.broker.Replicas().Find(idOf("halted"), 0)
	r.onLoop(func() { c.LeaderChanged(p) })
	r.advance(100 * time.Millisecond)
	shard, err := c.Find(0)
	if err != nil {
		t.Fatal(err)
	}
	calls := 0
	r.onLoop(func() {
		shard.Decide(100, func() {
			shard.Append([]byte("key"), []byte("value"))
			shard.OnCommit(func() { calls++ })
		}, func(err error) { t.Error(err) })
	})
	if r.advance(5 * time.Second); calls > 0 {
		t.Fatal("the callback ran before the follower had the record")
	}
	r.onLoop(func() { p.FollowerFetched(2, p.Log.End(), 0) })
	if r.advance(time.Second); calls != 1 {
		return fmt.Errorf("calls of the commit callback: got %d, want 1", calls)
	}
	return nil
}

func TestLoadingShardDoesNotBlockOthers(t *testing.T) { mustPass(t, checkLoadingShard) }

func checkLoadingShard(t *testing.T) error {
	r := newHarness(t)
	r.createTopic("state", 2)
	c, id := newCountingCoordinator(r, "state"), r.broker.Image().Topics.At("state").ID
	r.onLoop(func() { c.LeaderChanged(r.broker.Replicas().Find(id, 0)) })
	r.advance(time.Second)
	var loaded, loading error
	r.onLoop(func() {
		c.LeaderChanged(r.broker.Replicas().Find(id, 1))
		_, loaded = c.Find(0)
		_, loading = c.Find(1)
	})
	if loading != protocol.ErrCoordinatorLoadInProgress {
		t.Fatalf("loading shard: got %v, want COORDINATOR_LOAD_IN_PROGRESS", loading)
	}
	return loaded
}

// Under transaction.version 2, a marker has the producer epoch of the next transaction. A copy that
// arrives during that transaction must not end it (KAFKA-19446).
func TestDelayedMarkerIsRejected(t *testing.T) { mustPass(t, checkDelayedMarker) }

func checkDelayedMarker(t *testing.T) error {
	r := newScriptedHarness(t)
	begin := func(epoch int16) {
		b := record.NewBuilder(nil, record.TransactionalBatch, 0)
		b.SetProducer(7, epoch, 0)
		b.Append(1000, nil, []byte("value"))
		r.appendTxnBatch("led", b.Finish(0))
	}
	marker := &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{{
		ProducerId: 7, ProducerEpoch: 1, TransactionVersion: 2,
		Topics: []protocol.WritableTxnMarkerTopic{{Name: "led", PartitionIndexes: []int32{0}}},
	}}}
	begin(0)
	if err := wantCode("marker", r.request(marker, 2), protocol.ErrNone); err != nil {
		t.Fatal(err)
	}
	begin(1)
	return wantCode("delayed copy of the marker", r.request(marker, 2), protocol.ErrInvalidProducerEpoch)
}

// A batch whose transaction ends during its verification must not begin or join another one
// (KAFKA-14884).
func TestMarkerOvertakesBatchVerification(t *testing.T) { mustPass(t, checkOvertakenVerification) }

func checkOvertakenVerification(t *testing.T) error {
	r := newTxnHarness(t)
	add := r.addRequest()
	r.expect("AddPartitionsToTxn", add, 3, protocol.ErrNone)
	r.advance(time.Second)                                                      // the journal creates its next segment
	r.machine.Disk.SlowDown(r.machine.Kernel.Now().Add(2*time.Millisecond), 20) // delays the abort marker
	r.send(&protocol.EndTxnRequest{TransactionalId: "shop", ProducerId: r.producer}, 3)
	r.advance(time.Millisecond)
	late := r.send(r.produceRequest(0), 11) // its verification is retried until the next transaction begins
	r.waitUntil("the next transaction", func() bool { return codeIn(r.request(add, 3)) == protocol.ErrNone })
	r.waitUntil("the response", func() bool { return late.done })
	return wantCode("late batch", late.response, protocol.ErrInvalidTxnState)
}

func TestTimestampLookupReportsReadErrors(t *testing.T) { mustPass(t, checkUnreadableLookup) }

func checkUnreadableLookup(t *testing.T) error {
	return wantCode("lookup", requestFromUnreadableLog(t, listOffsets("orders", 1000), 7), protocol.ErrKafkaStorageError)
}

// Unreadable blocks take their offsets offline. A lookup must not point past them.
func TestTimestampLookupDoesNotSkipCorruptRanges(t *testing.T) {
	response := requestDuringDiskFault(t, simdisk.OpReadAt, listOffsets("orders", 1000), 7)
	if err := wantCode("lookup", response, protocol.ErrKafkaStorageError); err != nil {
		t.Error(err)
	}
}

func TestFetchReportsReadErrors(t *testing.T) { mustPass(t, checkUnreadableFetch) }

func checkUnreadableFetch(t *testing.T) error {
	return wantCode("fetch", requestFromUnreadableLog(t, fetch("orders", 0, 12), 12), protocol.ErrKafkaStorageError)
}

// requestFromUnreadableLog sends a request while the segment file of topic "orders" cannot be opened.
func requestFromUnreadableLog(t *testing.T, m protocol.Message, version int16) protocol.Message {
	return requestDuringDiskFault(t, simdisk.OpOpen, m, version)
}

// requestDuringDiskFault sends a request that must read topic "orders" from its segment file, while
// one kind of disk operation fails.
func requestDuringDiskFault(t *testing.T, failing simdisk.Kind, m protocol.Message, version int16) protocol.Message {
	r := newHarness(t)
	r.createTopic("orders", 1)
	value := strings.Repeat("a", 10_000)                               // recovery keeps a file's last block in memory
	r.mustProduce("orders", batchAt(int64(r.env.Clock.Wall()), value)) // too recent for retention
	r.onLoop(func() { r.broker.Stop() })                               // a clean stop writes the segment file
	r.advance(10 * time.Second)
	r.crash(false)
	r.start() // none of the log is in memory now
	fault := r.machine.Disk.Inject(simdisk.Rule{Kinds: 1 << failing, Effect: simdisk.FailBefore})
	response := r.request(m, version)
	if fault.Fired == 0 {
		t.Fatalf("the request met no disk fault: %+v", response)
	}
	return response
}

func TestForgottenSharePartitionCanBeAddedAgain(t *testing.T) { mustPass(t, checkReaddedPartition) }

func checkReaddedPartition(t *testing.T) error {
	r := newShareHarness(t, 0)
	a := r.newShareConsumer("a")
	r.mustProduce("led", batch("0"))
	a.wantPoll("0-0×1")
	a.edit = forgetLed
	a.wantPoll("")
	r.mustProduce("led", batch("1"))
	a.edit = func(m *protocol.ShareFetchRequest) {
		m.Topics = []protocol.ShareFetchFetchTopic{{TopicId: idOf("led"), Partitions: []protocol.ShareFetchFetchPartition{{}}}}
	}
	if got := a.poll(); got != "1-1×1" {
		return fmt.Errorf("fetch that adds the partition again: got %q, want 1-1×1", got)
	}
	return nil
}
