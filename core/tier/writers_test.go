package tier

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/simstore"
)

// register records a registration as the controller does, and returns the name of its writer object.
func (b *testBroker) register(broker int32, incarnation byte) string {
	w := Writer{b.image.End, broker, protocol.UUID{incarnation}}
	b.apply(&protocol.RegisterBrokerRecord{BrokerId: broker, BrokerEpoch: int64(w.Epoch), IncarnationId: w.Incarnation})
	b.apply(b.image.RegistrationRecords(w.Incarnation, w.Epoch)[0].Message)
	return WritersPrefix("cluster") + w.Name()
}

func (b *testBroker) storeWriter(epoch record.Offset, incarnation byte) string {
	name := WritersPrefix("cluster") + Writer{epoch, 2, protocol.UUID{incarnation}}.Name()
	b.Store.Write(name, nil)
	return name
}

func TestEachProcessReplacesItsWriter(t *testing.T) {
	b := newTestBroker(t, 1)
	for incarnation := range byte(3) {
		want := b.register(1, incarnation+1)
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
	if got := b.Store.Names(""); !slices.Equal(got, before) {
		t.Errorf("names: got %q, want %q", got, before)
	}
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

func TestFailingDeletesDoNotDelayOtherPartitions(t *testing.T) {
	const partitions = 6
	b := newTestBroker(t, partitions)
	fill := func(id int32) {
		b.append(id, slices.Repeat([][]byte{newBatch(testBatchBytes, b.wall(), 'a', 0)}, 9)...)
	}
	b.Store.Intercept = func(r *simstore.Request) {
		if r.Op == simstore.OpDelete {
			r.Effect = simstore.Down
		}
	}
	for id := int32(1); id < partitions; id++ {
		fill(id)
		b.advance(3 * testInterval)
		b.Do(func() { b.partition(id).AdvanceLogStart(8) })
	}
	b.advance(5 * time.Minute)
	fill(0)
	b.advance(3 * testInterval)
	b.wantStarts(0, 8)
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
