package controller_test

import (
	"fmt"
	"testing"
)

// The work for one broker depends on its replicas, not on the size of the cluster.
func TestVisitsDoNotGrowWithTheCluster(t *testing.T) {
	visits := func(brokers int) uint64 {
		r := newHarness(t, brokers)
		r.create(topic("t", int32(10*brokers), 3))
		before := r.c.Visits()
		r.c.LeaderCount(1)
		r.append(r.c.Fence(1))
		r.append(r.c.ElectUnclean(500))
		r.register(1)
		r.append(r.c.Unfence(1))
		r.append(r.c.CompleteReassignments())
		r.create(topic("u", 1, 3))
		return r.c.Visits() - before
	}
	if small, large := visits(10), visits(100); small == 0 || large > small*5/4 {
		t.Errorf("visits: got %d with 10 brokers and %d with 100, want about the same", small, large)
	}
}

// fenceInChunks calls between after each chunk but the last.
func (r *harness) fenceInChunks(id int32, limit int, between func()) {
	for {
		records, all := r.c.FenceChunk(id, limit)
		if len(records) > limit {
			r.t.Fatal(fmt.Sprintf("records in a chunk: got %d, want at most %d", len(records), limit))
		}
		if r.append(records); all {
			return
		}
		between()
	}
}

func TestFencingInChunksTakesLinearWork(t *testing.T) {
	for _, partitions := range []int32{100, 1000} {
		r := newHarness(t, 3)
		r.create(topic("t", partitions, 3))
		before := r.c.Visits()
		r.fenceInChunks(1, 7, func() {})
		if got, want := r.c.Visits()-before, 2*uint64(partitions); got > want {
			t.Errorf("visits for %d partitions: got %d, want at most %d", partitions, got, want)
		}
	}
}

// The broker is unfenced until the last chunk, so it can rejoin an ISR or get new partitions.
func TestFencingInChunksCoversConcurrentChanges(t *testing.T) {
	r := newHarness(t, 3)
	r.create(topic("t", 20, 3))
	chunks := 0
	r.fenceInChunks(1, 7, func() {
		if chunks++; chunks == 1 {
			r.alterISRAt(r.partition("t", 0), []int32{1, 2, 3})
			r.create(topic("a", 20, 3))
		}
	})
	for name, topic := range r.c.Image().Topics.All {
		for id, p := range topic.Partitions.All {
			if p.IsInISR(1) || p.Leader == 1 {
				t.Errorf("%s-%d has leader %d and ISR %d after broker 1 was fenced", name, id, p.Leader, p.ISR)
			}
		}
	}
	if !r.c.Image().Brokers.At(1).Fenced {
		t.Error("broker 1 is not fenced")
	}
}
