package restore_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/restore"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/sim/simstore"
)

// offsets returns the numbers from 0 to end.
func offsets(end record.Offset) (all []record.Offset) {
	for offset := range end + 1 {
		all = append(all, offset)
	}
	return all
}

func TestPartitionHistory(t *testing.T) {
	const many = restore.OvertakingObjects
	for name, c := range map[string]struct {
		fill       func(f *fixture) (named string) // returns the object that the only problem must name
		start, end record.Offset
		workaround string
	}{
		"overlapping objects of two leaders": {start: 0, end: 9, fill: func(f *fixture) string {
			h := f.history().add(1, 6).add(2, 3)
			h.upload(0, 4)
			h.upload(0, 2, 6, 9)
			return ""
		}},
		"a corrupt chunk": {start: 0, end: 12, workaround: "offsets 4 to 7 are corrupt", fill: func(f *fixture) string {
			name := f.history().add(1, 12).upload(0, 4, 8, 12)[1]
			f.store.Corrupt(name, 70)
			return name
		}},
		"a corrupt chunk in the last object": {start: 0, end: 8, workaround: "keeps the object", fill: func(f *fixture) string {
			name := f.history().add(1, 8).upload(0, 4, 8)[1]
			f.store.Corrupt(name, 70)
			return name
		}},
		"a corrupt earlier trailer": {start: 0, end: 8, workaround: "offsets 0 to 3 are corrupt", fill: func(f *fixture) string {
			return f.corruptEnd(f.history().add(1, 8).upload(0, 4, 8)[0])
		}},
		"corrupt objects that were uploaded again": {start: 0, end: 8, fill: func(f *fixture) string {
			h := f.history().add(1, 8)
			for _, name := range h.upload(0, 4, 8) {
				f.corruptEnd(name)
			}
			h.upload(0, 2, 6, 8)
			return ""
		}},
		"a corrupt object that was uploaded again in part": {start: 0, end: 8, workaround: "are corrupt", fill: func(f *fixture) string {
			h := f.history().add(1, 8)
			h.upload(0, 3)
			return f.corruptEnd(h.upload(0, 4, 8)[0])
		}},
		"a corrupt object below the start": {start: 4, end: 8, fill: func(f *fixture) string {
			h := f.history().add(1, 8)
			h.start = 4
			f.corruptEnd(h.upload(0, 4, 8)[0])
			return ""
		}},
		"another history does not fill a gap": {start: 0, end: 3, workaround: "ends the partition there", fill: func(f *fixture) string {
			f.history().add(1, 20).upload(0, 3, 20)
			return f.history().add(1, 3).add(2, 4).upload(5, 7)[0]
		}},
		"tiered after the start had moved": {start: 5, end: 8, fill: func(f *fixture) string {
			h := f.history().add(1, 8)
			h.start = 5
			h.upload(5, 8)
			return ""
		}},
		"a start marker": {start: 5, end: 8, fill: func(f *fixture) string {
			f.history().add(1, 8).upload(4, 8)
			f.putMarker(5, 1)
			return ""
		}},
		"a start marker spares a later epoch": {start: 3, end: 8, fill: func(f *fixture) string {
			f.history().add(1, 3).add(2, 5).upload(3, 8)
			f.putMarker(100, 1)
			return ""
		}},
		"a start marker beyond the objects": {start: 100, end: 100, fill: func(f *fixture) string {
			f.history().add(1, 8).upload(4, 8)
			f.putMarker(100, 1)
			return ""
		}},
		"a missing first object": {start: 4, end: 8, workaround: "starts the partition after", fill: func(f *fixture) string {
			return f.history().add(1, 8).upload(4, 8)[0]
		}},
		"an interrupted upload": {start: 0, end: 2 * many, workaround: "ends the partition there", fill: func(f *fixture) string {
			names := f.history().add(1, 3*many+1).upload(offsets(3*many + 1)...)
			f.store.Remove(names[2*many])
			return names[2*many+1]
		}},
		"a gap before many objects": {start: 0, end: 3*many + 2, workaround: "keeps the gap", fill: func(f *fixture) string {
			names := f.history().add(1, 3*many+2).upload(offsets(3*many + 2)...)
			f.store.Remove(names[2*many])
			return names[2*many+1]
		}},
		"a truncated object": {start: 0, end: 4, workaround: "keeps the gap", fill: func(f *fixture) string {
			names := f.history().add(1, 4).upload(offsets(4)...)
			f.store.Write(names[1], []byte("short"))
			return names[2]
		}},
		"a truncated last object": {start: 0, end: 4, workaround: "ends the partition before it", fill: func(f *fixture) string {
			names := f.history().add(1, 8).upload(0, 4, 8)
			f.store.Write(names[1], nil)
			return names[1]
		}},
		"a corrupt trailer": {start: 0, end: 4, workaround: "ends the partition before it", fill: func(f *fixture) string {
			return f.corruptEnd(f.history().add(1, 8).upload(0, 4, 8)[1])
		}},
		"no intact trailer": {start: 0, end: 0, workaround: "ends the partition before it", fill: func(f *fixture) string {
			return f.corruptEnd(f.history().add(1, 8).upload(0, 8)[0])
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			named := c.fill(f)
			plan := f.read()
			if p := plan.Topics[0].Partitions[0]; p.Start != c.start || p.End != c.end {
				t.Errorf("offsets: got [%d, %d), want [%d, %d)", p.Start, p.End, c.start, c.end)
			}
			got := fmt.Sprint(plan.Problems)
			if len(plan.Problems) != min(len(named), 1) || !strings.Contains(got, named) || !strings.Contains(got, c.workaround) {
				t.Errorf("problems: got %s, want %q and %q", got, named, c.workaround)
			}
		})
	}
}

func TestTwoHistories(t *testing.T) {
	const restored = 1001 // the leader epoch after a restore
	for name, c := range map[string]struct {
		fill          func(f *fixture) (named string) // returns the object that the only conflict must name
		end           record.Offset
		text          string
		hasWorkaround bool
	}{
		"an unclean election": {end: 5, text: "from offset 3 on", hasWorkaround: true, fill: func(f *fixture) string {
			f.history().add(1, 3).add(2, 2).upload(3, 5)
			return f.history().add(1, 20).upload(0, 10, 20)[0]
		}},
		"a backup with a lower epoch": {end: 6, text: "offsets 3 to 19 in leader epochs 2 to 2", hasWorkaround: true, fill: func(f *fixture) string {
			f.history().add(1, 3).add(4, 3).upload(0, 3, 6)
			return f.history().add(1, 3).add(2, 17).upload(3, 10, 20)[0]
		}},
		"a history that was trimmed": {end: 6, text: "start marker", hasWorkaround: true, fill: func(f *fixture) string {
			f.history().add(1, 3).add(4, 3).upload(3, 6)
			f.putMarker(6, 4)
			return f.history().add(1, 3).add(2, 17).upload(3, 20)[0]
		}},
		"one epoch twice, with a common first batch": {end: 9, text: "different records at offset 5", fill: func(f *fixture) string {
			f.history().add(1, 6).upload(0, 6)
			h := f.history().add(1, 4)
			h.value = "other"
			return h.add(1, 5).upload(0, 2, 9)[1]
		}},
		"a trial restore": {end: 6, text: "from offset 4 on", hasWorkaround: true, fill: func(f *fixture) string {
			f.history().add(1, 4).add(restored, 2).upload(4, 6)
			return f.history().add(1, 12).upload(0, 4, 8, 12)[1]
		}},
		"what a partial restore has left out": {end: 6, fill: func(f *fixture) string {
			f.history().add(1, 4).add(restored, 2).upload(4, 6)
			f.store.Remove(f.history().add(1, 12).upload(0, 4, 8, 12)[1])
			return ""
		}},
		"a fork below the start": {end: 9, fill: func(f *fixture) string {
			f.history().add(1, 6).upload(0, 6)
			f.history().add(1, 3).add(2, 6).upload(3, 9)
			f.putMarker(6, 2)
			return ""
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			named := c.fill(f)
			plan := f.read()
			if end := plan.Topics[0].Partitions[0].End; end != c.end || len(plan.Problems) != min(len(named), 1) {
				t.Fatalf("got end offset %d and problems %v, want %d and %q", end, plan.Problems, c.end, named)
			}
			for _, p := range plan.Problems {
				if text := p.Err.Error(); !p.IsConflict || (p.Workaround != "") != c.hasWorkaround ||
					!strings.Contains(text, named) || !strings.Contains(text, c.text) {
					t.Errorf("got %+v, want a conflict with %q and %q", p, named, c.text)
				}
			}
		})
	}
}

func TestTopicsToRestore(t *testing.T) {
	f := newFixture(t)
	f.env.Knobs = simhook.Knobs{}.With(simhook.KnobListPage, 2)
	upload := func(id byte, partition int32) {
		h := f.history().add(0, 1)
		h.topic, h.partition = protocol.UUID{id}, partition
		h.upload(0, 1)
	}
	upload(1, 2) // the topic object has one partition
	upload(1, 1+restore.MaxAddedPartitions)
	f.putTopic(tier.Topic{ID: protocol.UUID{2}, Name: "orders", Partitions: 1, ImageEnd: 400})
	f.putTopic(tier.Topic{ID: protocol.UUID{3}, Name: "recreated", Partitions: 1, ImageEnd: 10})
	f.putTopic(tier.Topic{ID: protocol.UUID{4}, Name: "recreated", Partitions: 1, ImageEnd: 20})
	named := []string{
		f.corruptEnd(f.putTopic(tier.Topic{ID: protocol.UUID{5}, Name: "corrupt", Partitions: 1})),
		f.putTopic(tier.Topic{ID: protocol.UUID{6}, Name: "../outside", Partitions: 1}),
		tier.TopicsPrefix(cluster) + protocol.UUID{7}.String(),
		tier.PartitionPrefix(cluster, ordersID, 1+restore.MaxAddedPartitions),
		"two topics are named orders",
		"two topics are named recreated",
	}
	for _, id := range []byte{2, 3, 5, 6, 7} {
		upload(id, 0)
	}
	foreign := []string{tier.PartitionPrefix(cluster, ordersID, 0) + "notes", cluster + "/readme"}
	for _, name := range foreign {
		f.store.Write(name, nil)
	}
	plan := f.read()
	if len(plan.Topics) != 1 || plan.Topics[0].ID != ordersID || len(plan.Topics[0].Partitions) != 3 || plan.Topics[0].Partitions[2].End != 1 {
		t.Errorf("topics: got %+v, want the later orders with 3 partitions", plan.Topics)
	}
	var deleted []byte
	for _, d := range plan.Deleted {
		deleted = append(deleted, d.ID[0])
	}
	if !slices.Equal(deleted, []byte{2, 4, 3}) || !slices.Equal(plan.Ignored, foreign) {
		t.Errorf("got deleted IDs %d and ignored names %q", deleted, plan.Ignored)
	}
	for _, name := range named {
		if got := fmt.Sprint(plan.Problems); len(plan.Problems) != len(named) || !strings.Contains(got, name) {
			t.Errorf("problems: got %s, want %s among %d", got, name, len(named))
		}
	}
}

func TestClusters(t *testing.T) {
	f := newFixture(t)
	f.history().add(1, 20).upload(offsets(20)...)
	for _, name := range []string{"file", "lost-2/topics/x", "lost0/topics/x", "photos/cat"} {
		f.store.Write(name, nil)
	}
	var ids []string
	err := f.run(func(t *task.Task) (err error) {
		ids, err = restore.Options{}.Clusters(t, f.env)
		return err
	})
	if lists := f.store.Requests[simstore.OpList]; err != nil || !slices.Equal(ids, []string{"lost-2", "lost", "lost0"}) || lists != 10 {
		t.Errorf("got %q and %v after %d listings", ids, err, lists)
	}
}

// A failing store must not look like missing objects, which the user may choose to give up.
func TestStoreFailures(t *testing.T) {
	for _, c := range []struct {
		effect   simstore.Effect
		failures int
		timeout  time.Duration
		want     error
	}{
		{simstore.Down, 3, 0, nil},
		{simstore.Down, 4, 0, env.ErrStoreUnavailable},
		{simstore.Down, 4, time.Minute, nil},
		{simstore.Down, 100, 3 * time.Second, env.ErrStoreUnavailable},
		{simstore.Deny, 1, time.Minute, env.ErrStoreDenied},
		{simstore.FlipBit, 1, 0, nil},
	} {
		f := newFixture(t)
		name := f.history().add(1, 8).upload(0, 8)[0]
		f.store.Intercept = func(r *simstore.Request) {
			if r.Name == name && c.failures > 0 {
				r.Effect, c.failures = c.effect, c.failures-1
			}
		}
		err := f.run(func(task *task.Task) error {
			plan, err := restore.Options{Timeout: c.timeout}.Read(task, f.env, cluster)
			if err == nil && (len(plan.Problems) > 0 || c.failures > 0) {
				t.Errorf("%+v: got problems %v", c, plan.Problems)
			}
			return err
		})
		if !errors.Is(err, c.want) || err != nil && !strings.Contains(err.Error(), name) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestReadsAreConcurrentAndBounded(t *testing.T) {
	f := newFixture(t)
	h := f.history().add(1, 1)
	for h.partition = range 2 * restore.StoreWorkers {
		h.upload(0, 1)
	}
	perInstant, most := make(map[task.Instant]int), 0
	f.store.Intercept = func(r *simstore.Request) {
		now := f.env.Loop.Now()
		perInstant[now]++
		most = max(most, perInstant[now])
	}
	if last := f.read().Topics[0].Partitions[h.partition]; most != restore.StoreWorkers || last.End != 1 {
		t.Errorf("got %d reads at once, and the end offset %d", most, last.End)
	}
}

func TestExpired(t *testing.T) {
	f := newFixture(t)
	f.history().add(1, 12).upload(0, 4, 8, 12)
	p := f.read().Topics[0].Partitions[0]
	for configs, want := range map[[2]string]int64{
		{"retention.ms", "-1"}: 0, {"retention.ms", "93"}: 4, {"retention.ms", "1"}: 12,
		{"retention.bytes", fmt.Sprint(p.Bytes / 3)}: 8, {"retention.bytes", fmt.Sprint(p.Bytes)}: 0,
	} {
		settings, _, _ := config.Parse(nil)
		topic := settings.OfTopic(func(name string) (string, bool) { return configs[1], name == configs[0] })
		if got := p.Expired(100, topic); got != want {
			t.Errorf("%s: got %d offsets, want %d", configs, got, want)
		}
	}
}
