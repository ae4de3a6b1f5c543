package tiered

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const (
	fetchWait = 500 * time.Millisecond // the default of fetch.max.wait.ms
	// minFetchVersion is the first version with follower fetching.
	minFetchVersion = 11
)

// consumer is a position in a partition at one broker.
type consumer struct {
	*partition
	broker          int32
	offset          int64
	maxBytes        int32
	isReadCommitted bool
}

// newConsumer returns a consumer with random options at a random replica.
func (h *harness) newConsumer(p *partition, offset int64) *consumer {
	return &consumer{
		partition: p, broker: scenario.Pick(h, h.servingReplicas(p)...), offset: offset,
		maxBytes: scenario.Pick[int32](h, 1, 1500, 1<<20, 1<<20), isReadCommitted: h.OneIn(2),
	}
}

func (c *consumer) isDone() bool { return c.offset >= c.readLimit(c.isReadCommitted) }

func (c *consumer) String() string {
	return fmt.Sprintf("a fetch of %v from offset %d at broker %d", c.partition, c.offset, c.broker)
}

func (h *harness) fetchRequest(c *consumer) *protocol.FetchRequest {
	request := h.FetchRequest(c.topic, c.index, c.offset)
	request.MinBytes, request.MaxWaitMs = 1, int32(fetchWait.Milliseconds())
	if request.Topics[0].Partitions[0].PartitionMaxBytes = c.maxBytes; c.isReadCommitted {
		request.IsolationLevel = 1
	}
	return request
}

// fetch sends one fetch, checks any records and advances past them. It returns the error code.
func (h *harness) fetch(c *consumer) protocol.Error {
	request := h.fetchRequest(c)
	version := h.Version(request, minFetchVersion, scenario.Latest)
	response := scenario.Call[*protocol.FetchResponse](h.To(c.broker), request, version)
	h.consume(c, &response.Responses[0].Partitions[0])
	return scenario.Code(response)
}

// consume compares the batches of a response with the model, and advances past them.
func (h *harness) consume(c *consumer, row *protocol.FetchPartitionData) {
	got, err := scenario.ParseBatches(row.Records.Bytes)
	if err != nil {
		h.Wrong("%v: %v", c, err)
	}
	want, visible := c.batchesFrom(c.offset), scenario.WithoutAborted(got, row)
	for i := range got {
		b := &got[i]
		switch isVisible := slices.ContainsFunc(visible, func(v scenario.Batch) bool { return v.First == b.First }); {
		case i >= len(want) || want[i].First >= c.readLimit(c.isReadCommitted):
			h.Wrong("%v: got %s, want nothing from offset %d on", c, describe(b), c.readLimit(c.isReadCommitted))
		case !want[i].equals(b):
			h.Wrong("%v: got %s, want %s", c, describe(b), describe(&want[i].Batch))
		case c.isReadCommitted && isVisible == want[i].isAborted():
			h.Wrong("%v: the batch at offset %d is aborted: got %t, want %t", c, b.First, !isVisible, isVisible)
		}
	}
	if len(got) > 0 {
		c.offset = got[len(got)-1].Last + 1
	}
}

// advance fetches until the consumer gets records. Requires: it is not done.
func (h *harness) advance(c *consumer) {
	from := c.offset
	h.Within(h.patience(), func() string {
		code := h.fetch(c)
		isTransient := code == protocol.ErrOffsetNotAvailable || code == protocol.ErrKafkaStorageError && h.isStoreUnreliable
		if code != protocol.ErrNone && !isTransient {
			h.Wrong("%v: got %v, want records", c, code)
		}
		return unless(c.offset > from, "%v returns no records", c)
	})
}

func (h *harness) readToEnd(c *consumer) {
	for !c.isDone() {
		h.advance(c)
	}
}

// checkRandomFetch checks one response for a random offset.
func (h *harness) checkRandomFetch(p *partition) {
	if c := h.newConsumer(p, h.randomOffset(p.start, p.end)); !c.isDone() {
		h.advance(c)
	}
}

// checkLog checks the leader's log start offset, and all records at one replica.
func (h *harness) checkLog(p *partition) {
	scenario.Same(h.Run, "log start offset of "+p.String(), h.logStart(p), p.start)
	h.readToEnd(h.newConsumer(p, p.start))
	if p.start > 0 {
		c := h.newConsumer(p, h.randomOffset(0, p.start-1))
		c.broker = h.leader(p)
		scenario.Same(h.Run, c.String(), h.fetch(c), protocol.ErrOffsetOutOfRange)
	}
}
