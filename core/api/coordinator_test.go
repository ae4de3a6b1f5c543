package api_test

import (
	"testing"
	"time"

	"barnabas/core/coordinator"
	"barnabas/core/protocol"
)

// machine counts the batches that it is shown.
type machine struct{ batches, loaded int }

func (m *machine) Replay([]byte) error { m.batches++; return nil }
func (m *machine) Loaded()             { m.loaded++ }
func (*machine) BytesMax() int         { return 0 }
func (*machine) Resigned(error)        {}

// A new leader epoch may begin while the log is read for the one before. Both loads then wait for the same read.
func TestALogIsLoadedForTwoEpochsAtOnce(t *testing.T) {
	r := newRig(t)
	if made := r.made("kept", 1); made.ErrorCode != protocol.ErrNone {
		t.Fatal(made.ErrorCode)
	}
	r.produced("kept", batch("a"))
	r.produced("kept", batch("b"))
	r.in(func() { r.process.Stop() }) // which writes the partition's file
	r.pass(10 * time.Second)
	r.crash(false)
	r.start() // and nothing of the log is in memory
	var all []*machine
	c := coordinator.New(r.env, coordinator.Options[*machine]{
		Topic: "kept", CommitTimeout: time.Second, BatchBytesMax: 1 << 20, Say: func(_ int32, text string) { t.Error(text) },
		New: func(*coordinator.Shard[*machine]) *machine { all = append(all, &machine{}); return all[len(all)-1] },
	})
	p := r.process.Replicas().Find(r.process.Image().Topics.At("kept").ID, 0)
	r.machine.Disk.Limp(r.machine.Kernel.Now().Add(time.Second), 1000)
	r.machine.Do(func() { c.LeaderChanged(p) })
	r.machine.Do(func() { c.LeaderChanged(p) })
	r.pass(10 * time.Second)
	if first, second := all[0], all[1]; first.loaded != 0 || second.loaded != 1 || second.batches != 2 {
		t.Errorf("the first epoch: %+v, the second one: %+v", *first, *second)
	}
}
