package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// The read path's sizes in these tests are an eighth of the defaults, or less.
const (
	coldCacheBytes = 2 << 20
	coldFetchBytes = 128 << 10
)

// coldTopic describes a topic that is only on disk.
type coldTopic struct {
	partitions, batches, batchBytes, segmentBytes int
}

// newColdHarness writes the topic "cold", with one record per batch, and restarts the broker after
// a crash, so that active segments have no index.
func newColdHarness(t *testing.T, c coldTopic) *harness {
	r := &harness{wrap: plainDisk, limits: make(simhook.Knobs, len(simhook.AllKnobs()))}
	r.limits[simhook.KnobColdCache], r.limits[simhook.KnobColdRetained] = coldCacheBytes, coldCacheBytes/4
	r.limits[simhook.KnobRead], r.limits[simhook.KnobSequentialRead] = coldFetchBytes/4, coldFetchBytes
	r.limits[simhook.KnobPartitionsPerStep], r.limits[simhook.KnobColdReads] = 32, 8
	r.limits[simhook.KnobIOWindow] = coldCacheBytes / 8
	r.open(t, []string{
		"message.max.bytes", "200000", "journal.commit.max.bytes", "262144", "journal.segment.bytes", "1048576",
		"journal.checkpoint.bytes", "1048576", "arena.max.bytes", "4194304", "arena.chunk.bytes", "524288",
		"log.segment.bytes", fmt.Sprint(c.segmentBytes), "scrub.bytes.per.second", "0",
	})
	r.createTopic("cold", int32(c.partitions))
	records := batch(strings.Repeat("v", c.batchBytes))
	for partition := range int32(c.partitions) {
		for range c.batches {
			m := produce("cold", -1, records, 12)
			m.TopicData[0].PartitionData[0].Index = partition
			r.request(m, 12)
		}
	}
	r.createTopic("filler", 1) // pushes the topic out of the journal
	for range 2 * (4 << 20) / 100_000 {
		r.mustProduce("filler", batch(strings.Repeat("f", 100_000)))
	}
	r.advance(10 * time.Second)
	r.crash(false)
	r.start()
	r.advance(time.Second)
	return r
}

// coldConsumer reads partitions to their ends, and rotates them as clients do.
type coldConsumer struct {
	partitions []protocol.FetchPartition
	pending    *call
}

// poll handles the response to the last fetch, if it has arrived, and sends the next. It returns
// the bytes received.
func (c *coldConsumer) poll(r *harness, end int) (bytes int) {
	if c.pending != nil && !c.pending.done || len(c.partitions) == 0 {
		return 0
	}
	if c.pending != nil {
		if c.pending.err != nil {
			r.t.Fatal(c.pending.err)
		}
		var waiting, served []protocol.FetchPartition
		for i, row := range c.pending.response.(*protocol.FetchResponse).Responses[0].Partitions {
			p, count := c.partitions[i], len(valuesOf(row.Records.Bytes))
			if h, err := record.ParseHeader(row.Records.Bytes); row.ErrorCode != protocol.ErrNone ||
				err == nil && int64(h.BaseOffset) != p.FetchOffset {
				r.t.Fatalf("fetch at offset %d: got offset %d, error %s", p.FetchOffset, h.BaseOffset, row.ErrorCode)
			}
			bytes, p.FetchOffset = bytes+len(row.Records.Bytes), p.FetchOffset+int64(count)
			if count == 0 {
				waiting = append(waiting, p)
			} else if p.FetchOffset < int64(end) {
				served = append(served, p)
			}
		}
		c.partitions = slices.Concat(waiting, served)
	}
	m := fetch("cold", 0, 12)
	m.MaxBytes, m.Topics[0].Partitions = 6<<20, c.partitions
	c.pending = r.send(m, 12)
	return bytes
}

// coldLoad describes the readers of a coldTopic. Each group reads all partitions, and starts when
// the one before has received lag bytes.
type coldLoad struct {
	groups, members, lag, from int
}

// consumeCold returns the bytes that the consumers received, and the number of responses with records.
func (r *harness) consumeCold(c coldTopic, load coldLoad) (served, responses int) {
	var consumers []*coldConsumer
	for i := range load.groups * load.members {
		one := &coldConsumer{}
		for partition := i % load.members; partition < c.partitions; partition += load.members {
			p := protocoltest.FetchPartition(int32(partition), int64(load.from), coldFetchBytes)
			one.partitions = append(one.partitions, p)
		}
		consumers = append(consumers, one)
	}
	for slices.ContainsFunc(consumers, func(c *coldConsumer) bool { return len(c.partitions) > 0 }) {
		for i, one := range consumers {
			if served >= i/load.members*load.lag {
				bytes := one.poll(r, c.batches)
				served, responses = served+bytes, responses+min(bytes, 1)
			}
		}
		r.advance(5 * time.Millisecond)
	}
	return served, responses
}

func TestColdReadsTakeEachByteFromTheDiskOnce(t *testing.T) {
	const large = 1 << 30
	for name, c := range sample.EveryKey(t, 4, map[string]struct {
		coldTopic
		coldLoad
	}{
		"4 partitions":                   {coldTopic{4, 32, 10_000, large}, coldLoad{groups: 1, members: 1}},
		"40 partitions":                  {coldTopic{40, 32, 10_000, large}, coldLoad{groups: 1, members: 1}},
		"20 consumers of large batches":  {coldTopic{40, 4, 75_000, large}, coldLoad{groups: 1, members: 20}},
		"batches larger than a read":     {coldTopic{20, 3, 150_000, large}, coldLoad{groups: 1, members: 4}},
		"two groups":                     {coldTopic{2, 40, 75_000, large}, coldLoad{groups: 2, members: 1, lag: 3 << 20}},
		"from within closed segments":    {coldTopic{3, 20, 110_000, 1 << 20}, coldLoad{groups: 1, members: 1, from: 7}},
		"two groups and closed segments": {coldTopic{2, 40, 75_000, 1 << 20}, coldLoad{groups: 2, members: 1, lag: 3 << 20}},
	}) {
		t.Run(name, func(t *testing.T) {
			r := newColdHarness(t, c.coldTopic)
			read, inflight, peak := 0, 0, 0
			r.machine.Disk.OnProgress = func(p simdisk.Progress) {
				switch {
				case p.Kind != simdisk.OpReadAt:
				case p.Stage == simdisk.Submitted:
					read, inflight = read+len(p.Memory), inflight+len(p.Memory)
					peak = max(peak, inflight)
				default:
					inflight -= len(p.Memory)
				}
			}
			served, _ := r.consumeCold(c.coldTopic, c.coldLoad)
			if read < served/c.groups || read > served*6/5 {
				t.Errorf("bytes read: got %d, want %d to %d", read, served/c.groups, served*6/5)
			}
			if limit := coldCacheBytes/8 + 2*coldFetchBytes; peak > limit {
				t.Errorf("bytes being read at once: got %d, want at most %d", peak, limit)
			}
		})
	}
}

// Each fetch visits all of its partitions, so their number must not determine the number of fetches.
func TestManySmallColdPartitionsNeedFewFetches(t *testing.T) {
	for _, partitions := range []int{32, 320} {
		c := coldTopic{partitions, 1, 100, 1 << 30}
		if _, responses := newColdHarness(t, c).consumeCold(c, coldLoad{groups: 1, members: 1}); responses > 12 {
			t.Errorf("fetches for %d partitions: got %d, want at most 12", partitions, responses)
		}
	}
}
