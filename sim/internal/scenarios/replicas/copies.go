package replicas

// In this scenario a replica of a compacted topic is stopped at random points of its copy, while the
// others change keys, compact, purge and elect leaders (rule S33). It must end with the model's table.

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/storage"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// tombstoneRetention passes only when the scenario advances the clocks.
const tombstoneRetention = 2 * time.Minute

func copiesSetup(d *scenario.Draws) scenario.Setup {
	return purgesSetup(d).With("replica.fetch.max.bytes", "1") // a fetch returns one batch
}

type copyModel struct {
	purgeModel
	replica         int32
	others          []int32
	hasTransactions bool
	table           map[string]string
}

func playCopies(r *scenario.Run) {
	ids := scenario.Shuffled(r, r.Brokers())
	r.MakeTopicOn(purgeTopic, [][]int32{ids}, "cleanup.policy", "compact", "delete.retention.ms", millis(tombstoneRetention),
		"min.cleanable.dirty.ratio", "0", "internal.segment.bytes", "1024")
	m := &copyModel{purgeModel{r: r}, ids[2], ids[:2], r.OneIn(3), map[string]string{}}
	if m.hasTransactions {
		m.producer = ops.InitTransactions(r, purgeTopic, 10*time.Minute)
	}
	for i := 0; len(m.table) < 20; i += 2 {
		m.change([]byte("first"), fmt.Sprintf("k%02d", i), fmt.Sprintf("k%02d", i+1))
	}
	m.compact()
	// A new copy would hide what an earlier one got wrong, so each absence is checked.
	for range 3 {
		m.playAbsence()
		m.check()
	}
}

func (m *copyModel) playAbsence() {
	r := m.r
	r.End(m.replica)
	r.Settle()
	isWiped := r.OneIn(2)
	if isWiped {
		r.Wipe(m.replica)
		m.copyFewBatches()
	}
	for range scenario.Pick(r, 1, 1, 1, 3) {
		oldest := slices.Sorted(maps.Keys(m.table))[0] // it is copied first
		m.change(scenario.Pick(r, nil, nil, nil, []byte("changed")), oldest)
	}
	for _, step := range []func(){m.compact, m.purge} {
		step()
		if r.OneIn(4) {
			r.ElectLeader(purgeTopic, 0, scenario.Pick(r, m.others...))
		}
		if isWiped != r.OneIn(4) {
			m.copyFewBatches()
		}
	}
	r.Step("broker %d returns", m.replica)
	r.Start(m.replica)
	r.Calm()
}

// change sets or deletes keys, in one batch each. A transaction may abort that.
func (m *copyModel) change(value []byte, keys ...string) {
	commits := !m.hasTransactions || !m.r.OneIn(4)
	m.r.Step("set %s to %q (commits: %t)", keys, value, commits)
	for _, key := range keys {
		if m.hasTransactions {
			m.write(key, value)
		} else {
			m.writePlain(key, value)
		}
		if commits && value == nil {
			delete(m.table, key)
		} else if commits {
			m.table[key] = string(value)
		}
	}
	if m.hasTransactions {
		m.end(commits)
		m.r.AwaitMarkersRecorded(purgeTopic)
	}
}

func (m *copyModel) writePlain(key string, value []byte) {
	m.r.Write(purgeTopic, 0, &scenario.Batch{Records: []scenario.Record{{Time: m.r.Wall(), Key: []byte(key), Value: value}}})
}

// compact writes until the running replicas have compacted all that they have now.
func (m *copyModel) compact() {
	end := m.r.Offset(purgeTopic, 0, scenario.End, false)
	m.r.Within(scenario.RecoveryTimeout, func() string {
		m.writePlain("filler", make([]byte, 600))
		m.r.Sleep(300 * time.Millisecond)
		for _, id := range m.others {
			if got := int64(m.logOf(id).CleanEnd()); got < end {
				return fmt.Sprintf("the clean end of broker %d: got %d, want at least %d", id, got, end)
			}
		}
		return ""
	})
}

func (m *copyModel) purge() {
	m.r.Step("the tombstones expire")
	m.r.SetClocksAhead(tombstoneRetention)
	m.compact()
}

// copyFewBatches runs the replica until its log end has changed a few times, or it has caught up.
func (m *copyModel) copyFewBatches() {
	r := m.r
	left, end := r.Between(3, 6), int64(-1)
	r.Step("broker %d copies about %d batches", m.replica, left)
	r.BeginStart(m.replica)
	for deadline := r.Now().Add(scenario.RecoveryTimeout); left > 0 && !r.Partition(purgeTopic, 0).IsInISR(m.replica); r.Sleep(time.Millisecond) {
		if l := m.logOf(m.replica); l != nil && int64(l.DurableEnd()) != end {
			left, end = left-1, int64(l.DurableEnd())
		}
		if r.Now() > deadline {
			r.Missing("the copy of broker %d stays at offset %d", m.replica, end)
		}
	}
	r.Kill(m.replica)
	r.Settle()
}

// logOf returns a broker's log of the topic, or nil.
func (m *copyModel) logOf(id int32) *storage.Log {
	if p := m.r.Process(id); p != nil && p.Directory() != nil {
		return p.Directory().Find(m.r.TopicID(purgeTopic), 0)
	}
	return nil
}

func (m *copyModel) check() {
	m.r.ElectLeader(purgeTopic, 0, m.replica)
	m.r.Calm()
	table := map[string]string{}
	for _, one := range m.r.Read(purgeTopic, 0, 0, true) {
		table[string(one.Key)] = string(one.Value)
	}
	maps.DeleteFunc(table, func(key, value string) bool { return key == "filler" || value == "" })
	scenario.Same(m.r, "the table", table, m.table)
	m.r.ElectLeader(purgeTopic, 0, m.others[0])
	m.r.Calm()
}
