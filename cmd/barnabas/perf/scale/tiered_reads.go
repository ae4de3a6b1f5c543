//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	tieredBatchBytes = 128 << 10
	widePartitions   = 200
	wideConsumers    = 50
	repeatedReaders  = 10
	mebibyte         = 1 << 20
	gibibyte         = 1 << 30
)

// newEvictingTopics prepares a load whose active segments are also evicted, a few seconds after the
// last write.
func (r *run) newEvictingTopics(prefix string, partitions, mebibytes int) *topics {
	t := r.newTopics(prefix, partitions, max(mebibytes*mebibyte/partitions/tieredBatchBytes, 1), tieredBatchBytes)
	t.configs = []string{"remote.storage.enable=true", "segment.bytes=134217728", "local.retention.ms=5000"}
	return t
}

// measureTieredReads measures consumers of evicted records. It compares the broker's memory with
// that of a broker without tiering under the same load.
func measureTieredReads(r *run, mebibytes int) {
	r.createBrokers(1)
	plainPeak, plainAnonymous := r.measureMixedLoad(mebibytes, nil)
	r.removeBrokers()

	store := r.startStore()
	defer store.close(r)
	store.delay.Store(int64(r.storeDelay))
	r.createBrokers(1, store.brokerConfigs()...)
	r.measureOneReader(mebibytes, store)
	for _, size := range []int{24, 48, 96} {
		r.measureRepeatedReaders(size, store)
	}
	peak, anonymous := r.measureMixedLoad(mebibytes, store)
	r.report("mixed load: extra peak resident MiB", peak-plainPeak)
	r.report("mixed load: extra peak anonymous MiB", anonymous-plainAnonymous)
}

func (r *run) measureOneReader(mebibytes int, store *objectStore) {
	t := r.newEvictingTopics("deep", 1, mebibytes)
	gibibytes := t.bytes() / gibibyte
	upload := r.step("upload", t.create, t.produceAll(2), t.awaitEvicted(0))
	counts := store.takeCounts()
	r.report("produce and upload: CPU s per GiB", upload.cpu.Seconds()/gibibytes)
	r.report("produce and upload: PUTs per GiB", counts.puts/gibibytes)
	r.report("produce and upload: other requests per GiB", (counts.gets+counts.others)/gibibytes)
	r.step("restart", r.terminate, r.start)
	store.takeCounts()
	read := r.step("one reader", t.verify)
	counts = store.takeCounts()
	r.report("one reader: MB/s", t.bytes()/1e6/read.elapsed.Seconds())
	r.report("one reader: CPU s per GiB", read.cpu.Seconds()/gibibytes)
	r.report("one reader: GETs per GiB", counts.gets/gibibytes)
}

// measureRepeatedReaders has consumers read the same partition, one after the other.
func (r *run) measureRepeatedReaders(mebibytes int, store *objectStore) {
	name := fmt.Sprintf("%d readers of %d MiB", repeatedReaders, mebibytes)
	t := r.newEvictingTopics(fmt.Sprint("repeated-", mebibytes), 1, mebibytes)
	r.step(name, t.create, t.produceAll(2), t.awaitEvicted(0), r.terminate, r.start)
	store.takeCounts()
	for range repeatedReaders {
		r.step(name, t.verify)
	}
	r.step(name, func() error {
		samples, err := r.brokers[0].readMetrics()
		hits := samples[`barnabas_remote_cache_reads_total{result="hit"}`]
		misses := samples[`barnabas_remote_cache_reads_total{result="miss"}`]
		if misses == 0 {
			return cmp.Or(err, errors.New("the broker has counted no cache misses"))
		}
		r.report(name+": cache hit rate", hits/(hits+misses))
		return nil
	})
	r.report(name+": bytes got per byte served", store.takeCounts().bytesSent/(repeatedReaders*t.bytes()))
}

// measureMixedLoad has many consumers read a restarted broker while another topic is written at full
// speed, and returns the peaks of its memory in MiB. Without a store, no topic is tiered.
func (r *run) measureMixedLoad(mebibytes int, store *objectStore) (peak, anonymous float64) {
	name := "mixed load with tiering"
	wide, written := r.newEvictingTopics("wide", widePartitions, mebibytes), r.newEvictingTopics("written", 8, mebibytes)
	wideSettles, writtenSettles := wide.awaitEvicted(0), written.awaitEvicted(0)
	if store == nil {
		name, wide.configs, written.configs = "mixed load without tiering", nil, nil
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
			anonymous = max(anonymous, float64(b.memory("RssAnon"))/mebibyte)
			select {
			case <-done:
				peak = float64(b.memory("VmHWM")) / mebibyte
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
