package storage

import (
	"math/rand/v2"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// compactedReplicas are logs with one model, which each compacts at other times.
type compactedReplicas struct {
	*harness
	logModel
	t      *rapid.T
	random *rand.Rand
}

// newCompactedPair returns two replicas with different segment boundaries.
func newCompactedPair(t *rapid.T) *compactedReplicas {
	r, c := newHarness(rapid.Uint64().Draw(t, "seed"), simdisk.PosixMin), compactedConfig()
	t.Cleanup(r.kernel.End)
	r.options.Compaction.KeyBytes, r.options.Compaction.Backoff = 16<<10, time.Second
	c.SegmentBytes, c.DeleteRetention = 2000, 0
	m := &compactedReplicas{r, logModel{config: c}, t, rand.New(rand.NewPCG(r.seed, rapid.Uint64().Draw(t, "batches")))}
	r.mustOpen()
	r.addReplica(0, c, nil)
	r.step(func() { _ = m.log().CheckTransactionFormat() })
	r.advance(time.Second)
	c.SegmentBytes = 3000
	r.addReplica(1, c, nil)
	return m
}

func (m *compactedReplicas) log() *Log { return m.replica(0) }

// checkpoint is that of the harness without the time for retries, since no disk operation fails.
func (m *compactedReplicas) checkpoint() {
	m.step(func() {
		m.directory.checkpointer.forced = true
		m.directory.checkpointer.wake.Raise()
	})
	m.advance(time.Second)
}

// growAndCompact appends committed batches to all replicas, and compacts one of them.
func (m *compactedReplicas) growAndCompact(id int32) {
	shape := batchShape{valueBytes: []int{0, 100, 900}, hasTransactions: true}
	m.step(func() {
		for range 14 {
			b := m.nextBatch(m.random, shape, record.LeaderEpoch(len(m.batches)/30), int64(m.clock.Wall()))
			m.add(b)
			for _, l := range m.replicas() {
				mustAppendAsFollower(l, b.bytes)
			}
		}
	})
	m.advance(time.Second)
	m.replicate(m.end)
	for _, l := range m.replicas() {
		m.step(func() { l.AdvanceHighWatermark(m.end) })
	}
	m.checkpoint()
	m.runTask(func(t *task.Task) { _ = m.directory.compactLog(t, m.replica(id)) })
	m.checkpoint()
}

// check compares replica 0 with the model.
func (m *compactedReplicas) check(when string) {
	m.t.Log(when)
	m.runTask(func(t *task.Task) {
		l := m.log()
		m.checkState(l, m.end)
		err := m.checkContents(t, l)
		mustHold(err == nil && len(l.corrupt) == 0, "got %v and the corrupt ranges %v", err, l.CorruptRanges())
	})
}

// restart stops or crashes the process, and checks replica 0 in a new one.
func (m *compactedReplicas) restart(t *rapid.T) {
	if rapid.Bool().Draw(t, "stops cleanly") {
		if err := m.stop(); err != nil {
			t.Fatal(err)
		}
	}
	m.crash(rapid.SampledFrom([]simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss}).Draw(t, "crash"))
	m.mustOpen()
	m.step(func() { m.log().Configure(m.config) })
	m.check("after a restart")
}
