package api_test

import (
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/tier"
	"barnabas/sim/simstore"
)

// The sizes of tiered storage in these tests have the proportions of the defaults.
const (
	tieredChunkBytes  = 2 << 10
	tieredObjectBytes = 32 * tieredChunkBytes
	tieredCacheBytes  = 64 * tieredChunkBytes
	// batchesPerChunk batches of numberedBatch fill a chunk.
	batchesPerChunk = 4
)

// tieredHarness is a broker with the tiered topic "led".
type tieredHarness struct {
	*harness
	partitions int32
	gets       []*simstore.Request     // since evictAll
	intercept  func(*simstore.Request) // if set, is called for each Get
}

func newTieredHarness(t *testing.T, partitions int32, cacheBytes int, configs ...string) *tieredHarness {
	r := &tieredHarness{harness: &harness{wrap: plainDisk, limits: make(simhook.Knobs, len(simhook.AllKnobs()))}, partitions: partitions}
	r.limits[simhook.KnobChunkBytes], r.limits[simhook.KnobObjectBytes] = tieredChunkBytes, tieredObjectBytes
	r.limits[simhook.KnobRemoteCache], r.limits[simhook.KnobPartitionsPerStep] = cacheBytes, 128
	r.open(t, slices.Concat(largeMemoryConfigs, configs, []string{
		"remote.log.storage.system.enable", "true", "remote.log.storage.url", "file:///store",
		"remote.log.manager.task.interval.ms", "1000", "scrub.bytes.per.second", "0",
	}))
	r.store.Intercept = func(q *simstore.Request) {
		if q.Op != simstore.OpGet {
			return
		}
		if r.gets = append(r.gets, q); r.intercept != nil {
			r.intercept(q)
		}
	}
	me := []int32{1}
	records := topic("led", 1, me, me, "remote.storage.enable", "true", "retention.ms", "-1", "local.retention.ms", "-1")
	for i := int32(1); i < partitions; i++ {
		p := *records[1].Message.(*protocol.PartitionRecord)
		p.PartitionId = i
		records = append(records, protocol.Record{Message: &p})
	}
	r.publish(append(records, topic("local", 1, me, me)...)...)
	return r
}

func (r *tieredHarness) partition(i int32) *replica.Partition {
	return r.broker.Replicas().Find(idOf("led"), i)
}

// numberedBatch returns a batch of one record, with the timestamp 1000+10*n and a value that begins
// with n.
func numberedBatch(n int) []byte {
	const overhead = 70
	return batchAt(1000+10*int64(n), fmt.Sprintf("%-*d", tieredChunkBytes/batchesPerChunk-overhead, n))
}

// fill appends numbered batches to each partition, and evicts them.
func (r *tieredHarness) fill(batches int) { r.fillWith(batches, numberedBatch) }

// fillWith is fill for the batches that the function returns.
func (r *tieredHarness) fillWith(batches int, batch func(n int) []byte) {
	for partition := range r.partitions {
		n := 0
		r.waitUntil("the appends", func() bool {
			r.onLoop(func() {
				for ; n < batches; n++ {
					p := batch(n)
					h, _ := record.ParseHeader(p)
					if _, err := r.partition(partition).Append(p, h, replica.AcksAll); errors.Is(err, storage.ErrBusy) {
						return
					} else if err != nil {
						r.t.Error(err)
					}
				}
			})
			return n == batches
		})
	}
	r.evictAll()
}

// evictAll waits until all records are remote only. Later records stay local.
func (r *tieredHarness) evictAll() {
	r.t.Helper()
	r.publish(configRecord(metadata.ResourceTopic, "led", "local.retention.ms", "1"))
	for partition := range r.partitions {
		log := r.partition(partition).Log
		r.waitUntil("the eviction", func() bool { return log.LocalStart() == log.End() })
	}
	r.publish(configRecord(metadata.ResourceTopic, "led", "local.retention.ms", "-1"))
	r.gets = nil
}

// objects returns the names of the first partition's objects in offset order.
func (r *tieredHarness) objects() (names []string, objects []tier.Object) {
	prefix := tier.PartitionPrefix("cluster", idOf("led"), 0)
	for _, name := range r.store.Names(prefix) {
		content, _ := r.store.Read(name)
		if o, ok := tier.ParseObject(strings.TrimPrefix(name, prefix), int64(len(content))); ok {
			names, objects = append(names, name), append(objects, o)
		}
	}
	return names, objects
}

func (r *tieredHarness) downloadedBytes() (chunks, trailers int) {
	for _, q := range r.gets {
		if o, _ := tier.ParseObject(path.Base(q.Name), math.MaxInt32); q.Offset < o.BatchBytes {
			chunks += len(q.Bytes)
		} else {
			trailers += len(q.Bytes)
		}
	}
	return chunks, trailers
}

// timedFetch sends a fetch, and returns the response and how long it took.
func (r *tieredHarness) timedFetch(m *protocol.FetchRequest) (*protocol.FetchResponse, time.Duration) {
	r.t.Helper()
	start := r.machine.Kernel.Now()
	response := r.request(m, 12).(*protocol.FetchResponse)
	r.audit()
	return response, r.machine.Kernel.Now().Sub(start)
}

// fetchAt fetches one batch of the first partition, and returns its number or the error.
func (r *tieredHarness) fetchAt(offset int64, wait time.Duration) string {
	r.t.Helper()
	m := fetch("led", offset, 12)
	m.MaxWaitMs, m.Topics[0].Partitions[0].PartitionMaxBytes = int32(wait.Milliseconds()), 1
	response, took := r.timedFetch(m)
	row := firstFetchResult(response)
	if row.ErrorCode == protocol.ErrKafkaStorageError && took < wait {
		r.t.Errorf("a failure of the store completed a fetch after %s, want %s", took, wait)
	}
	if row.ErrorCode != protocol.ErrNone {
		return row.ErrorCode.Name()
	}
	return strings.TrimSpace(strings.Join(valuesOf(row.Records.Bytes), ""))
}

func (r *tieredHarness) wantFetchAt(offset int64, wait time.Duration, want string) {
	r.t.Helper()
	if got := r.fetchAt(offset, wait); got != want {
		r.t.Fatalf("fetch at offset %d: got %q, want %q", offset, got, want)
	}
}

// consume reads all partitions up to end in one session, and returns the bytes of the batches.
func (r *tieredHarness) consume(end int64, partitionBytes int32) (served int) {
	r.t.Helper()
	m := fetch("led", 0, 12)
	m.MaxWaitMs, m.MaxBytes, m.SessionEpoch = 500, 50*tieredChunkBytes, 0
	template, next := m.Topics[0].Partitions[0], make([]int64, r.partitions)
	template.PartitionMaxBytes, m.Topics[0].Partitions = partitionBytes, nil
	for template.Partition = 0; template.Partition < r.partitions; template.Partition++ {
		m.Topics[0].Partitions = append(m.Topics[0].Partitions, template)
	}
	for deadline := r.machine.Kernel.Now().Add(2 * time.Minute); slices.Min(next) < end; m.SessionEpoch++ {
		q := r.send(m, 12)
		r.waitUntil("a fetch", func() bool { return q.done })
		if r.audit(); q.err != nil || q.at > deadline {
			r.t.Fatalf("the consumer is at %v: %v", next, q.err)
		}
		response := q.response.(*protocol.FetchResponse)
		m.SessionId, m.Topics[0].Partitions = response.SessionId, nil
		for _, topic := range response.Responses {
			for _, row := range topic.Partitions {
				for _, value := range valuesOf(row.Records.Bytes) {
					if got := strings.TrimSpace(value); got != fmt.Sprint(next[row.PartitionIndex]) {
						r.t.Fatalf("partition %d: got record %s, want %d", row.PartitionIndex, got, next[row.PartitionIndex])
					}
					next[row.PartitionIndex]++
				}
				if served += len(row.Records.Bytes); row.ErrorCode != protocol.ErrNone {
					r.t.Fatalf("partition %d: %s", row.PartitionIndex, row.ErrorCode.Name())
				}
				template.Partition, template.FetchOffset = row.PartitionIndex, next[row.PartitionIndex]
				m.Topics[0].Partitions = append(m.Topics[0].Partitions, template)
			}
		}
	}
	return served
}

func (r *tieredHarness) audit() {
	r.t.Helper()
	var a assert.Audit
	if r.broker.Tier().AuditReads(&a); len(a.Found) > 0 {
		r.t.Fatal(a.Found)
	}
}

func (r *tieredHarness) wantLogged(text string, times int) {
	r.t.Helper()
	n := 0
	for _, line := range r.logs {
		if strings.HasPrefix(line, "cannot read remote records of led-0") && strings.Contains(line, text) {
			n++
		}
	}
	if n != times {
		r.t.Errorf("log lines with %q: got %d, want %d: %q", text, n, times, r.logs)
	}
}

// restart empties the broker's cache and catalogs.
func (r *tieredHarness) restart() {
	r.crash(false)
	r.start()
	r.advance(time.Second)
}

// changeLeader begins a new leader epoch of the first partition, in which the broker is a replica.
func (r *tieredHarness) changeLeader(leader int32) {
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.Leader = idOf("led"), 0, leader
	if leader != 1 {
		change.Replicas, change.Isr = []int32{1, leader}, []int32{1, leader}
	}
	r.publish(protocol.Record{Message: change, Version: 1})
}
