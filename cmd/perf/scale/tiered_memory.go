//go:build linux

package main

import (
	"errors"
	"sync"
	"time"
)

const (
	widePartitions = 200
	wideConsumers  = 50
)

// measureTieredMemory compares brokers with and without tiering under the same load.
func measureTieredMemory(r *run, mebibytes int) {
	r.createBrokers(1)
	plainPeak, plainAnonymous := r.measureMixedLoad(mebibytes, nil)
	r.removeBrokers()
	store := r.startStore()
	defer store.close(r)
	store.delay.Store(int64(r.storeDelay))
	r.createBrokers(1, store.brokerConfigs()...)
	peak, anonymous := r.measureMixedLoad(mebibytes, store)
	r.report("extra peak resident MiB", peak-plainPeak)
	r.report("extra peak anonymous MiB", anonymous-plainAnonymous)
}

// measureMixedLoad has many consumers read a restarted broker while another topic is written at full
// speed, and returns the peaks of its memory in MiB. Without a store, no topic is tiered.
func (r *run) measureMixedLoad(mebibytes int, store *objectStore) (peak, anonymous float64) {
	name := "with tiering"
	wide, written := r.newEvictingTopics("wide", widePartitions, mebibytes), r.newEvictingTopics("written", 8, mebibytes)
	wideSettles, writtenSettles := wide.awaitEvicted(0), written.awaitEvicted(0)
	if store == nil {
		name, wide.configs, written.configs = "without tiering", nil, nil
		wideSettles, writtenSettles = wide.awaitInSync, written.awaitInSync
	}
	r.step(name, wide.create, written.create, wide.produceAll(2), wideSettles, r.terminate, r.start)
	if store != nil {
		store.takeCounts()
	}
	r.step(name, func() error {
		var running sync.WaitGroup
		var readErr, writeErr error
		running.Go(func() { readErr = wide.verifyWith(wideConsumers) })
		running.Go(func() { writeErr = errors.Join(written.produceAll(2)(), writtenSettles()) })
		done := make(chan struct{})
		go func() {
			running.Wait()
			close(done)
		}()
		for b := r.brokers[0]; ; {
			anonymous = max(anonymous, float64(b.Memory("RssAnon"))/mebibyte)
			select {
			case <-done:
				peak = float64(b.Memory("VmHWM")) / mebibyte
				return errors.Join(readErr, writeErr)
			case <-time.After(10 * time.Millisecond):
			}
		}
	})
	r.report(name+": peak resident MiB", peak)
	r.report(name+": peak anonymous MiB", anonymous)
	if store != nil {
		r.report(name+": bytes got per byte served", store.takeCounts().bytesSent/wide.bytes())
	}
	return peak, anonymous
}
