package tier

import (
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/simstore"
)

// register records a registration as the controller does.
func (b *testBroker) register(broker int32, incarnation byte) {
	id, epoch := protocol.UUID{incarnation}, b.image.End
	b.apply(&protocol.RegisterBrokerRecord{BrokerId: broker, BrokerEpoch: int64(epoch), IncarnationId: id})
	b.apply(b.image.RegistrationRecords(id, epoch)[0].Message)
}

// newClaimingBroker returns a leader that has claimed the store, and evicted the offsets 0 to 7.
func newClaimingBroker(t *testing.T) *testBroker {
	b := newTestBroker(t, 1)
	b.register(1, 1)
	b.produce(9)
	b.advance(10 * testInterval)
	b.wantStarts(0, 8)
	return b
}

// backUp returns a function that restarts the broker from its current disk and metadata.
func (b *testBroker) backUp() (restore func()) {
	disk, records, end, epoch := b.Disk.Snapshot(), b.image.Records(), b.image.End, b.epoch
	return func() {
		b.Crash(false)
		b.Disk.Restore(disk)
		b.image, b.epoch = metadata.Image{}, epoch
		for _, r := range records {
			b.apply(r.Message)
		}
		b.image.End = end
		b.register(1, 2)
		b.start()
	}
}

func (b *testBroker) wantNames(want []string) {
	b.t.Helper()
	if got := b.Store.Names(""); !slices.Equal(got, want) {
		b.t.Errorf("names: got %q, want %q", got, want)
	}
}

func TestBackupOfARunningBrokerLeavesTheStoreAlone(t *testing.T) {
	for name, future := range map[string]func(*testBroker){
		"upload": func(b *testBroker) { b.produce(8) },
		"marker": func(b *testBroker) { b.deleteRecords(9) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newClaimingBroker(t)
			restore := b.backUp()
			future(b)
			b.advance(3 * testInterval)
			restore()
			before := b.Store.Names("")
			b.produce(12)
			b.advance(5 * time.Minute)
			b.wantStarts(0, 8)
			b.wantNames(before)
			b.wantLines("from a backup")
		})
	}
}

func TestBackupWithoutALaterWriteContinues(t *testing.T) {
	b := newClaimingBroker(t)
	restore := b.backUp()
	b.advance(5 * time.Minute)
	restore()
	b.produce(8)
	b.advance(10 * testInterval)
	b.wantStarts(0, 16)
	b.wantLines()
}

func TestIdleBrokerContestsTheClaimOfItsCopy(t *testing.T) {
	b := newClaimingBroker(t)
	copied := b.image.End
	b.storeWriter(copied+1, 9)
	b.advance(writersMaxAge + 3*testInterval)
	names := b.Store.Names(WritersPrefix("cluster"))
	if !slices.ContainsFunc(names, func(name string) bool {
		w, _ := ParseWriter(path.Base(name))
		return w.Broker == 1 && w.Epoch >= copied
	}) {
		t.Errorf("writers: got %q, want one of broker 1 that a copy at offset %d does not know", names, copied)
	}
	before := b.Store.Names("")
	b.advance(10 * time.Minute)
	b.wantNames(before)
}

func TestNewPartitionIsNotUploadedToAnotherStore(t *testing.T) {
	b := newTestBroker(t, 1)
	b.register(1, 1)
	b.register(2, 2)
	peers := Writer{b.image.End - 2, 2, protocol.UUID{2}}.Name()
	b.Store.Intercept = func(r *simstore.Request) { // the peer's first claim is recorded just before this one
		if r.Op == simstore.OpPut && b.image.LastWriter() == "" {
			b.apply(metadata.LastWriterRecord(peers).Message)
		}
	}
	b.produce(9)
	b.advance(time.Minute)
	b.wantObjects()
	b.wantStarts(0, 0)
	b.wantLines(peers)

	b.Store.Write(WritersPrefix("cluster")+peers, nil)
	b.advance(3 * testInterval)
	b.wantStarts(0, 8)
}

// Both stores have the last writer from before the move.
func TestOnlyOneCopyOfAMovedStoreIsUsed(t *testing.T) {
	b := newClaimingBroker(t)
	b.register(1, 2)
	b.register(2, 3)
	peers := Writer{b.image.End - 2, 2, protocol.UUID{3}}.Name()
	b.Store.Intercept = func(r *simstore.Request) { // the peer's claim on the other store is recorded first
		if r.Op == simstore.OpPut {
			b.Store.Intercept = nil
			b.apply(metadata.LastWriterRecord(peers).Message)
		}
	}
	b.restart()
	b.produce(8)
	b.advance(time.Minute)
	b.wantObjects(0, 8)
	if b.wantLines(peers); b.image.LastWriter() != peers {
		t.Errorf("last writer: got %s, want %s", b.image.LastWriter(), peers)
	}
}

func TestLostTopicObjectIsStoredAgain(t *testing.T) {
	b := newClaimingBroker(t)
	name := TopicsPrefix("cluster") + testTopicID.String()
	b.Store.Remove(name)
	b.advance(simhook.KnobTopicObjectTrust.DefaultDuration())
	b.produce(8)
	b.advance(10 * testInterval)
	if _, found := b.Store.Read(name); !found {
		t.Errorf("names: got %q, want %s among them", b.Store.Names(""), name)
	}
}

func TestOldCopyOfTheStoreIsNotUsed(t *testing.T) {
	b := newClaimingBroker(t)
	old := b.Store.Names("")
	b.produce(8)
	b.advance(3 * testInterval)
	b.Do(func() { b.heartbeat(nil, func() {}) })
	b.advance(testInterval)
	for _, name := range b.Store.Names(WritersPrefix("cluster")) {
		b.Store.Remove(name)
	}
	b.Store.Write(old[len(old)-1], nil)
	b.register(1, 2)
	b.restart()
	b.produce(8)
	b.advance(time.Minute)
	b.wantStarts(0, 16)
	b.wantLines(b.image.LastWriter())
}

func TestUpgradedClusterDoesNotChooseAnEmptyStore(t *testing.T) {
	b := newEvictedBroker(t)
	for _, name := range b.Store.Names("") {
		b.Store.Remove(name)
	}
	b.register(1, 1)
	b.restart()
	b.advance(time.Minute)
	b.wantNames(nil)
}

func TestUploadsWaitForTheController(t *testing.T) {
	b := newClaimingBroker(t)
	b.isControllerDown = true
	b.produce(8)
	b.advance(time.Minute)
	b.wantObjects(0, 8)
	b.wantLines("controller")
	b.isControllerDown = false
	b.advance(10 * testInterval)
	b.wantStarts(0, 16)
}

func TestPartitionsShareAClaim(t *testing.T) {
	const partitions = 20
	b := newTestBroker(t, partitions, func(b *testBroker) { b.config.CopyDisabled = true })
	for id := range int32(partitions) {
		b.append(id, slices.Repeat([][]byte{newBatch(testBatchBytes, b.wall(), 'a', 0)}, 33)...)
	}
	b.register(1, 1)
	b.restart()
	b.config.CopyDisabled = false
	b.publish()
	b.advance(10 * testInterval)
	if b.wantStarts(0, 32); b.tier.claims.attempts > 2 {
		t.Errorf("claims: got %d, want at most 2", b.tier.claims.attempts)
	}
}

func (b *testBroker) storeWriter(epoch record.Offset, incarnation byte) string {
	name := WritersPrefix("cluster") + Writer{epoch, 2, protocol.UUID{incarnation}}.Name()
	b.Store.Write(name, nil)
	return name
}

func TestEachProcessReplacesItsWriter(t *testing.T) {
	b := newTestBroker(t, 1)
	for incarnation := range byte(3) {
		b.register(1, incarnation+1)
		want := WritersPrefix("cluster") + Writer{b.image.End, 1, protocol.UUID{incarnation + 1}}.Name()
		b.restart()
		b.advance(10 * testInterval)
		if got := b.Store.Names(""); !slices.Equal(got, []string{want}) {
			t.Fatalf("names: got %q, want %q", got, want)
		}
	}
	b.wantLines()
}

func TestUnknownWriterStopsTiering(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.LocalRetentionBytes = -1 })
	b.produce(9)
	b.advance(3 * testInterval)
	writer := b.storeWriter(1, 9)
	b.Store.Write(testPrefix(0)+StartMarker{9, 1}.Name(), nil)
	before := b.Store.Names("")

	b.register(1, 1)
	b.config.LocalRetentionBytes = 1
	b.restart()
	b.produce(12)
	b.advance(5 * time.Minute)
	b.wantStarts(0, 0)
	b.wantLines(writer)
	b.wantNames(before)
	if status, _ := b.tier.Status(b.partition(0)); status.Err == nil || !strings.Contains(status.Err.Error(), writer) {
		t.Errorf("status: got error %v, want one with %s", status.Err, writer)
	}
}

func TestTieringResumesOnceTheWriterIsKnown(t *testing.T) {
	for name, learn := range map[string]func(*testBroker){
		"stale image": func(b *testBroker) { b.register(2, 9) },
		"restore":     func(b *testBroker) { b.apply(metadata.TakeoverRecord(b.image.End + 1).Message) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newTestBroker(t, 1)
			b.storeWriter(b.image.End, 9)
			b.produce(9)
			b.advance(time.Minute)
			b.wantObjects()
			learn(b)
			b.advance(3 * testInterval)
			b.wantStarts(0, 8)
		})
	}
}

func TestNothingIsUploadedToAStoreWithoutTheRemoteRecords(t *testing.T) {
	b := newEvictedBroker(t)
	for _, name := range b.Store.Names("") {
		b.Store.Remove(name)
	}
	b.restart()
	b.produce(8)
	b.advance(time.Minute)
	b.wantStarts(0, 24)
	b.wantObjects()
	b.wantLines("remote.log.storage.url")
	b.deleteRecords(24)
	b.advance(time.Minute)
	b.wantStarts(24, 32)
}

func TestFullStoreStillDeletesWhatIsMarked(t *testing.T) {
	b := newEvictedBroker(t)
	b.deleteRecords(8)
	b.advance(2 * testInterval)
	b.Store.Intercept = func(r *simstore.Request) {
		if r.Op == simstore.OpPut {
			r.Effect = simstore.Down
		}
	}
	b.deleteRecords(16)
	b.advance(2 * time.Minute)
	b.wantObjects(8, 16, 16, 24)
}

// Deletions that wait for the backoff must hold neither the workers nor the slots of listings. More
// partitions than workers, and more tasks than slots, have something to delete.
func TestFailingDeletesDoNotDelayOtherPartitions(t *testing.T) {
	partitions := int32(2*jobMaintenance.maxWorkers() + 1)
	b := newTestBroker(t, int(partitions))
	fill := func(id int32) {
		b.append(id, slices.Repeat([][]byte{newBatch(testBatchBytes, b.wall(), 'a', 0)}, 8)...)
	}
	b.Store.Intercept = func(r *simstore.Request) {
		if r.Op == simstore.OpDelete {
			r.Effect = simstore.Deny
		}
	}
	b.produce(1)
	for id := int32(1); id < partitions; id++ {
		fill(id)
		b.advance(3 * testInterval)
		b.Do(func() { b.partition(id).AdvanceLogStart(4) })
	}
	for range maxBackgroundOther { // as the sweep and the deletion of old writers do
		b.Do(func() {
			b.env.Loop.Go("delete", func(t *task.Task) {
				for b.tier.deleteName(t, "name") != nil {
				}
			})
		})
	}
	b.advance(5 * time.Minute)
	for round := range record.Offset(10) {
		b.elect(1) // so that a listing is needed
		fill(0)
		b.advance(3 * testInterval)
		b.wantStarts(0, 8*(round+1))
	}
}

func TestFewObjectsOvertakeAHungUpload(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.CopyDisabled = true })
	b.produce(8*(MaxOvertaking+4) + 1)
	var held *simstore.Request
	b.Store.Intercept = func(r *simstore.Request) {
		if held == nil && r.Op == simstore.OpPut && strings.HasPrefix(r.Name, testPrefix(0)) {
			r.Effect, held = simstore.Hold, r
		}
	}
	b.config.CopyDisabled = false
	b.publish()
	b.advance(10 * testInterval)
	if objects, _ := b.stored(0); len(objects) != MaxOvertaking {
		t.Errorf("objects: got %d, want %d", len(objects), MaxOvertaking)
	}
	held.Release(simstore.None)
	b.advance(10 * testInterval)
	b.wantStarts(0, 8*(MaxOvertaking+4))
}

// The operator recreates only the writer object that the metadata names.
func TestClaimThatWasLostWithTheStoreIsNotNamed(t *testing.T) {
	b := newClaimingBroker(t)
	b.run(func(t *task.Task) { _ = b.tier.storeClaim(t) })
	named, lost := b.image.LastWriter(), b.tier.claims.stored.Name()
	if named == lost {
		t.Fatal("the metadata already names the new claim")
	}
	b.Store.Remove(WritersPrefix("cluster") + lost)
	b.Store.Write(WritersPrefix("cluster")+named, nil)
	b.run(func(t *task.Task) { _ = b.tier.listWriters(t) })
	b.Do(func() { b.heartbeat(nil, func() {}) })
	b.advance(writersMaxAge + testInterval)
	if b.image.LastWriter() == lost {
		t.Errorf("the metadata names %s, which is not in the store", lost)
	}
	b.produce(8)
	b.advance(10 * testInterval)
	b.wantStarts(0, 16)
}

// A peer's heartbeat with its claim was in flight when the store was lost.
func TestEachMissingWriterIsLogged(t *testing.T) {
	b := newClaimingBroker(t)
	first, second := b.image.LastWriter(), Writer{Epoch: b.image.End, Broker: 2}.Name()
	b.Store.Remove(WritersPrefix("cluster") + first)
	b.advance(writersMaxAge + 5*testInterval)
	b.wantLines(first)
	b.apply(metadata.LastWriterRecord(second).Message)
	b.advance(5 * testInterval)
	b.wantLines(first) // with a wrong URL, the last writer changes all the time
	b.Store.Write(WritersPrefix("cluster")+first, nil)
	b.advance(5 * testInterval)
	b.wantLines(first, second)
}
