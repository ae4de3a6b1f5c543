//go:build linux

package main

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"barnabas/fuzz/harness"
)

const (
	latencyBatchBytes   = 16_000
	latencySegmentBytes = 32 << 20
)

// measureTieredLatency produces at a fixed rate, in turns to a topic that deletes each closed segment
// and to one that uploads it first. The last phase has tiering on and the store down. It shows
// the noise. The latencies with tiering include the store's share of the processors and the disk.
func measureTieredLatency(r *run, megabytesPerSecond int) {
	store := r.startStore()
	defer store.close(r)
	r.createBrokers(1, append(store.brokerConfigs(), "log.retention.check.interval.ms=1000")...)
	interval := time.Second * latencyBatchBytes / time.Duration(megabytesPerSecond*1e6)
	rounds := int(r.phase / interval)
	plain, tiered := r.newTopics("plain", 1, rounds, latencyBatchBytes), r.newTopics("tiered", 1, rounds, latencyBatchBytes)
	segment := fmt.Sprint("segment.bytes=", latencySegmentBytes)
	plain.configs = []string{segment, "retention.bytes=1"}
	tiered.configs = []string{segment, "remote.storage.enable=true", "local.retention.bytes=1"}
	syncAll := func() error { syscall.Sync(); return nil } // earlier writes of other programs
	// The warm-up makes the journal allocate its segments.
	warmUp := r.newTopics("warm-up", 1, 512, 1<<20)
	r.step("create", plain.create, tiered.create, warmUp.create, warmUp.produceAll(2), syncAll, r.awaitIdle)
	var off, on, down []time.Duration
	for range 2 {
		r.step("without tiering", plain.produceAtRate(interval, &off), r.awaitIdle)
		r.step("with tiering", tiered.produceAtRate(interval, &on), tiered.awaitEvicted(2*latencySegmentBytes), r.awaitIdle)
	}
	store.isDown.Store(true)
	r.step("with the store down", tiered.produceAtRate(interval, &down))
	if r.err != nil {
		return
	}
	r.report("PUTs", store.takeCounts().puts)
	for _, percent := range []int{50, 99} {
		name := fmt.Sprint("p", percent)
		r.report(name+" without tiering: ms", percentile(off, percent))
		r.report(name+" with tiering: ms", percentile(on, percent))
		r.report(name+" with tiering: ratio", percentile(on, percent)/percentile(off, percent))
		r.report(name+" with the store down: ratio", percentile(down, percent)/percentile(off, percent))
	}
}

// produceAtRate returns an action that sends a round at each interval, and appends the latencies. A
// round that finds all senders busy is timed from when it was due.
func (t *topics) produceAtRate(interval time.Duration, latencies *[]time.Duration) func() error {
	return func() error {
		const senders = 32
		batch, began := newBatch(harness.NoProducer, t.batchBytes), time.Now()
		measured := make([]time.Duration, len(t.offsets))
		err := t.forEachRound(senders, func(s *sender, round int) error {
			start := began.Add(time.Duration(round) * interval)
			if early := time.Until(start); early > 0 {
				time.Sleep(early)
				start = time.Now() // without the timer's own delay
			}
			_, err := t.produce(s, round, batch)
			measured[round] = time.Since(start)
			return err
		})()
		*latencies = append(*latencies, measured...)
		return err
	}
}

// percentile sorts the latencies, and returns a percentile in milliseconds.
func percentile(latencies []time.Duration, percent int) float64 {
	slices.Sort(latencies)
	return latencies[len(latencies)*percent/100].Seconds() * 1000
}
