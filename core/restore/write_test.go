package restore_test

import (
	"slices"
	"strings"
	"testing"

	"barnabas/core"
	"barnabas/core/config"
	facts "barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/sim/simstore"
)

func brokerOptions(t *testing.T) core.Options {
	var pairs []config.Pair
	for word := range strings.FieldsSeq(`journal.segment.bytes=65536 message.max.bytes=16384 journal.commit.max.bytes=16384
		remote.log.storage.system.enable=true remote.log.storage.url=file:///store
		remote.log.manager.task.interval.ms=100 remote.log.delete.delay.ms=100`) {
		name, value, _ := strings.Cut(word, "=")
		pairs = append(pairs, config.Pair{Name: name, Value: value})
	}
	settings, _, err := config.Parse(pairs)
	if err != nil {
		t.Fatal(err)
	}
	return core.Options{Settings: settings, Dir: "data", Listeners: config.PlainListener("n0:9092")}
}

// openBroker cuts the power, and starts a broker.
func (f *fixture) openBroker(o core.Options) *core.Broker {
	f.Helper()
	f.machine.Crash(true)
	f.start()
	b := core.Open(f.env, o)
	if err := f.run(func(t *task.Task) error {
		_, err := b.Ready().Wait(t)
		return err
	}); err != nil {
		f.Fatal(err)
	}
	return b
}

func TestBrokerStartsOnTheRestoredDirectory(t *testing.T) {
	const committed, aborted, partitions = 7000, 8, 300
	f, o := newFixture(t), brokerOptions(t)
	f.putTopic(tier.Topic{ID: ordersID, Name: "orders", Partitions: partitions, ImageEnd: 500, Configs: []tier.TopicConfig{
		{Name: "remote.storage.enable", Value: "true"}, {Name: "retention.ms", Value: "-1"},
	}})
	h := f.history().add(1, 4)
	h.begin(4, committed)
	h.begin(4, aborted)
	h.aborted = []storage.AbortedTransaction{{Producer: committed, First: 0, Marker: 4}, {Producer: aborted, First: 5, Marker: 50}}
	restored := h.upload(0, 4, 6)
	f.putMarker(2, 2000)
	deleted := f.history().add(1, 1)
	deleted.topic = protocol.UUID{2}
	deleted.upload(0, 1)
	f.putTopic(tier.Topic{ID: deleted.topic, Name: "orders", Partitions: 1, ImageEnd: 400})

	plan := f.read()
	if err := f.run(func(t *task.Task) error { return plan.Write(t, f.env, core.StorageOptions(o), o.Settings) }); err != nil {
		t.Fatal(err)
	}
	if n := f.store.Requests[simstore.OpPut] + f.store.Requests[simstore.OpDelete]; n > 0 {
		t.Errorf("the restore changed the store with %d requests", n)
	}
	f.logs = nil
	for round := range 2 {
		b := f.openBroker(o)
		image, p := b.Image(), b.Replicas().Find(ordersID, 0)
		if retention, _ := image.Setting("orders", "retention.ms"); b.Directory().Identity.ClusterID != cluster || retention != "-1" ||
			image.Topics.Len() != 1 || b.Replicas().Len() != partitions || image.NextProducerID <= committed+1e6 {
			t.Fatalf("got cluster %s, retention.ms=%s, %d replicas, next producer ID %d",
				b.Directory().Identity.ClusterID, retention, b.Replicas().Len(), image.NextProducerID)
		}
		f.wait("the markers are committed", func() bool { return p.IsLeader() && p.LastStableOffset() == p.Log.End() })
		end := p.Log.End() // a gap precedes the two markers
		if l := p.Log; l.Start() != 2 || l.LocalStart() != 6 || l.Epochs().At(3) != 1 || l.Epochs().At(5) != 4 || l.Epochs().At(6) <= 2000 {
			t.Errorf("got start %d, local start %d, epochs %v", l.Start(), l.LocalStart(), l.Epochs().All())
		}
		if image.Partition(ordersID, 0).Recovering {
			t.Error("the leader was elected from outside the ISR")
		}
		if got := p.Log.AbortedIn(end-2, end); len(got) != 1 || got[0].Producer != aborted || got[0].First != 5 {
			t.Errorf("aborted transactions: got %+v, want that of producer %d", got, aborted)
		}
		if isHeld := facts.StoreHold.IsSet(image); isHeld != (round == 0) || end < 1e9 {
			t.Fatalf("start %d: the store is held: %t, and the log ends at %d", round, isHeld, end)
		}
		release := &protocol.ConfigRecord{
			ResourceType: metadata.ResourceBroker, ResourceName: facts.Broker, Name: string(facts.StoreHold),
		}
		_ = f.run(func(*task.Task) error { // it cannot fail
			b.Quorum().Append([]protocol.Record{{Message: release}}, func(error) {})
			return nil
		})
		f.wait("the deleted topic is swept", func() bool { return f.store.Names(tier.TopicPrefix(cluster, deleted.topic)) == nil })
	}
	for _, name := range restored {
		if _, found := f.store.Read(name); !found {
			t.Errorf("%s was deleted", name)
		}
	}
	if i := slices.IndexFunc(f.logs, func(line string) bool { return strings.Contains(strings.ToLower(line), "data loss") }); i >= 0 {
		t.Errorf("the broker logs %q", f.logs[i])
	}
}

func TestWriteRejectsADataDirectory(t *testing.T) {
	f, o := newFixture(t), brokerOptions(t)
	o.ClusterID = cluster
	f.history().add(1, 1).upload(0, 1)
	f.openBroker(o)
	f.machine.Crash(false)
	f.start()
	plan := f.read()
	err := f.run(func(t *task.Task) error { return plan.Write(t, f.env, core.StorageOptions(o), o.Settings) })
	if err == nil || !strings.Contains(err.Error(), "already a data directory") {
		t.Errorf("got %v", err)
	}
}
