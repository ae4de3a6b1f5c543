//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
)

const (
	tieredBatchBytes = 128 << 10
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

// measureTieredReads measures consumers of evicted records.
func measureTieredReads(r *run, mebibytes int) {
	store := r.startStore()
	defer store.close(r)
	store.delay.Store(int64(r.storeDelay))
	r.createBrokers(1, store.brokerConfigs()...)
	r.measureOneReader(mebibytes, store)
	// The smaller partition fits into the broker's read-ahead buffers, which precede the cache.
	r.measureRepeatedReaders(48, store)
	r.measureRepeatedReaders(96, store)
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
