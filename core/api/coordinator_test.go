package api_test

import (
	"testing"
	"time"

	"barnabas/core/coordinator"
	"barnabas/core/event"
	"barnabas/core/protocol"
)

// countingMachine counts the batches that it replays.
type countingMachine struct{ batches, loaded int }

func (m *countingMachine) Replay([]byte) error { m.batches++; return nil }
func (m *countingMachine) Loaded()             { m.loaded++ }
func (*countingMachine) MaxDecisionBytes() int { return 0 }
func (*countingMachine) Resigned(error)        {}

// A new leader epoch may begin while the log is still loading for the previous one. Both loads then
// wait for the same read.
func TestALogIsLoadedForTwoEpochsAtOnce(t *testing.T) {
	r := newHarness(t)
	if created := r.createTopic("kept", 1); created.ErrorCode != protocol.ErrNone {
		t.Fatal(created.ErrorCode)
	}
	r.mustProduce("kept", batch("a"))
	r.mustProduce("kept", batch("b"))
	r.onLoop(func() { r.broker.Stop() }) // a clean stop writes the segment file
	r.advance(10 * time.Second)
	r.crash(false)
	r.start() // none of the log is in memory now
	var all []*countingMachine
	e := r.env
	e.Log = event.Func(func(line string) { t.Error(line) })
	c := coordinator.New(e, coordinator.Options[*countingMachine]{
		Topic: "kept", CommitTimeout: time.Second, MaxBatchBytes: 1 << 20,
		New: func(*coordinator.Shard[*countingMachine]) *countingMachine {
			all = append(all, &countingMachine{})
			return all[len(all)-1]
		},
	})
	p := r.broker.Replicas().Find(r.broker.Image().Topics.At("kept").ID, 0)
	r.machine.Disk.SlowDown(r.machine.Kernel.Now().Add(time.Second), 1000)
	r.machine.Do(func() { c.LeaderChanged(p) })
	r.machine.Do(func() { c.LeaderChanged(p) })
	r.advance(10 * time.Second)
	if first, second := all[0], all[1]; first.loaded != 0 || second.loaded != 1 || second.batches != 2 {
		t.Errorf("the first epoch: %+v, the second one: %+v", *first, *second)
	}
}
