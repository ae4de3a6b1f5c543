package records

// The fetch model tracks what a consumer requests from each partition and what its session has been
// told. This determines the errors, offsets and batches of every Fetch response. A broker may omit
// batches that it must first read from disk, so only a warm broker has to fill its responses.

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The first Fetch versions that support each feature.
const (
	minFetchVersionWithZstd    = 10 // implies sessions and leader epochs, which are older
	minFetchVersionWithLeader  = 12 // also adds LastFetchedEpoch
	minFetchVersionWithTopicID = 13
)

const largeFetchBytes = 1 << 20

// fetchTarget is what a consumer requests from one partition.
type fetchTarget struct {
	p                *partition
	offset           int64
	maxBytes         int32
	leaderEpoch      int32
	changed          bool     // changed since it was last sent to the session
	knownRange       [2]int64 // log start offset and high watermark last sent to the session
	starvedResponses int      // consecutive responses that omitted available records
}

type consumer struct {
	*fetchHarness
	conn          *scenario.Conn
	version       int16
	readCommitted bool
	maxBytes      int32 // per response
	targets       []*fetchTarget
}

// fetchHarness is a harness with consumers.
type fetchHarness struct {
	*harness
	warm bool // the brokers have all batches in memory
}

func (f *fetchHarness) newConsumer(broker int32) *consumer {
	version := f.Version(protocol.NewFetchRequest(), minFetchVersionWithZstd, scenario.Latest)
	return &consumer{fetchHarness: f, conn: f.Connect(broker, scenario.Identity{}), version: version, readCommitted: f.OneIn(2), maxBytes: largeFetchBytes}
}

func (c *consumer) usesTopicIDs() bool { return c.version >= minFetchVersionWithTopicID }

// resolve returns the partition that the broker resolves a target to. Without topic IDs, it may
// belong to a recreated topic of the same name.
func (c *consumer) resolve(x *fetchTarget) *partition {
	for _, p := range c.partitions() {
		if !c.usesTopicIDs() && p.name == x.p.name && p.index == x.p.index {
			return p
		}
	}
	return x.p
}

// available returns the batches that the consumer may receive for a target.
func (c *consumer) available(x *fetchTarget) []scenario.Batch {
	if p := c.resolve(x); c.expectedError(x) == protocol.ErrNone {
		return p.batchesBetween(x.offset, p.readLimit(c.readCommitted))
	}
	return nil
}

func (c *consumer) expectedError(x *fetchTarget) protocol.Error {
	p := c.resolve(x)
	code := c.routingError(p, c.conn.Broker, x.leaderEpoch, c.usesTopicIDs())
	if code == protocol.ErrNone && (x.offset < p.start || x.offset > p.end) {
		return protocol.ErrOffsetOutOfRange
	}
	return code
}

// fullRequest returns a fetch of all targets. It groups them by topic, as the broker does.
func (c *consumer) fullRequest() *protocol.FetchRequest {
	before := slices.Clone(c.targets)
	rank := func(x *fetchTarget) int {
		return slices.IndexFunc(before, func(other *fetchTarget) bool {
			return other.p.name == x.p.name && (!c.usesTopicIDs() || other.p.id == x.p.id)
		})
	}
	slices.SortStableFunc(c.targets, func(a, b *fetchTarget) int { return rank(a) - rank(b) })
	return c.request(c.targets)
}

// request returns a fetch of the given targets with no wait and no session.
func (c *consumer) request(targets []*fetchTarget) *protocol.FetchRequest {
	var partitions []*partition
	var rows []protocol.FetchPartition
	for _, x := range targets {
		row := protocol.NewFetchPartition()
		row.Partition, row.FetchOffset, row.PartitionMaxBytes, row.CurrentLeaderEpoch = x.p.index, x.offset, x.maxBytes, x.leaderEpoch
		partitions, rows, x.changed = append(partitions, x.p), append(rows, row), false
	}
	request := protocol.NewFetchRequest()
	if request.MaxBytes = c.maxBytes; c.readCommitted {
		request.IsolationLevel = 1
	}
	request.Topics = groupByTopic(partitions, rows, func(t *topic, rows []protocol.FetchPartition) protocol.FetchTopic {
		return protocol.FetchTopic{Topic: t.name, TopicId: t.id, Partitions: rows}
	})
	c.Step("fetch at most %d bytes in version %d, read_committed %t, from %v",
		c.maxBytes, c.version, c.readCommitted, targets)
	return request
}

func (x *fetchTarget) String() string {
	return fmt.Sprintf("%v from %d (%d bytes, epoch %d)", x.p, x.offset, x.maxBytes, x.leaderEpoch)
}

// partitionResult is the part of a response that belongs to one target.
type partitionResult struct {
	*fetchTarget
	row     *protocol.FetchPartitionData // nil if the response omits the partition
	batches []scenario.Batch
}

// splitResponse returns one result per target: first those in the response, in its order, then the
// omitted ones.
func (c *consumer) splitResponse(response *protocol.FetchResponse) (results []partitionResult) {
	left := slices.Clone(c.targets)
	for _, t := range response.Responses {
		for i := range t.Partitions {
			row := &t.Partitions[i]
			at := slices.IndexFunc(left, func(x *fetchTarget) bool {
				return x.p.index == row.PartitionIndex && (c.usesTopicIDs() && x.p.id == t.TopicId || !c.usesTopicIDs() && x.p.name == t.Topic)
			})
			if at < 0 {
				c.Wrong("the response has partition %d of %s %v twice or unrequested",
					row.PartitionIndex, t.Topic, t.TopicId)
			}
			batches, err := scenario.ParseBatches(row.Records.Bytes)
			if err != nil {
				c.Wrong("%v: %v", left[at], err)
			}
			results = append(results, partitionResult{left[at], row, batches})
			left = slices.Delete(left, at, at+1)
		}
	}
	for _, x := range left {
		results = append(results, partitionResult{fetchTarget: x})
	}
	return results
}

// checkResponse compares a response with the model and returns its results. An incremental response
// must contain exactly the partitions that have changes.
func (c *consumer) checkResponse(response *protocol.FetchResponse, incremental bool) []partitionResult {
	scenario.Same(c.Run, "fetch error", response.ErrorCode, protocol.ErrNone)
	results := c.splitResponse(response)
	for i, s := range results {
		p := c.resolve(s.fetchTarget)
		hasChanges := !incremental || c.expectedError(s.fetchTarget) != protocol.ErrNone || len(s.batches) > 0 || s.knownRange != [2]int64{p.start, p.end}
		switch {
		case hasChanges != (s.row != nil):
			c.Wrong("%v has offsets %d to %d and the session last saw %v, but included in the response is %t",
				s.fetchTarget, p.start, p.end, s.knownRange, s.row != nil)
		case !incremental && s.fetchTarget != c.targets[i]:
			c.Wrong("partition %d of the response: got %v, want %v", i, s.fetchTarget, c.targets[i])
		case hasChanges:
			c.checkPartition(s, p)
		}
	}
	c.checkByteLimits(results)
	return results
}

func (c *consumer) checkPartition(s partitionResult, p *partition) {
	row, what := s.row, "the fetch of "+s.String()
	scenario.Same(c.Run, what+": the error", row.ErrorCode, c.expectedError(s.fetchTarget))
	available := c.available(s.fetchTarget)
	c.failIf(p, diffBatches(s.batches, available[:min(len(available), len(s.batches))]))
	s.knownRange = [2]int64{-1, -1}
	switch row.ErrorCode {
	case protocol.ErrNone:
		s.knownRange = [2]int64{p.start, p.end}
		got := []int64{row.LogStartOffset, row.LastStableOffset, row.HighWatermark, int64(row.PreferredReadReplica)}
		scenario.Same(c.Run, what+": log start offset, last stable offset, high watermark and preferred replica",
			got, []int64{p.start, p.readLimit(true), p.end, -1})
		c.checkAborted(s, p)
	case protocol.ErrNotLeaderOrFollower, protocol.ErrFencedLeaderEpoch:
		if c.version >= minFetchVersionWithLeader {
			scenario.Same(c.Run, what+": the leader", row.CurrentLeader, protocol.FetchLeaderIdAndEpoch{LeaderId: c.leader(p), LeaderEpoch: c.leaderEpoch(p)})
		}
	}
}

// checkAborted checks the response's aborted transactions. For read_committed they must cover every
// aborted batch returned, and none may end before the fetch offset.
func (c *consumer) checkAborted(s partitionResult, p *partition) {
	named := make(map[*transaction]int64)
	for _, a := range s.row.AbortedTransactions {
		t := p.transactionOf(&scenario.Batch{Transactional: true, Producer: &scenario.Producer{ID: a.ProducerId}, First: a.FirstOffset})
		if t == nil || !t.aborted || t.marker < s.offset {
			c.Wrong("the fetch of %v reports the transaction of producer %d from offset %d, which is not aborted or ends before the fetch offset",
				s.fetchTarget, a.ProducerId, a.FirstOffset)
		}
		named[t] = a.FirstOffset
	}
	for _, b := range s.batches {
		if first, ok := named[p.transactionOf(&b)]; c.readCommitted && p.isAborted(&b) && (!ok || first > b.First) {
			c.Wrong("the fetch of %v returned the aborted batch at offset %d, but does not report its transaction", s.fetchTarget, b.First)
		}
	}
}

func sizeOf(batches []scenario.Batch) (size int32) {
	for _, b := range batches {
		size += int32(b.Size)
	}
	return size
}

// checkByteLimits checks that a response is neither too large nor too small. Only its first batch
// may exceed the limits, and that batch must be returned regardless of them.
func (c *consumer) checkByteLimits(results []partitionResult) {
	limit, total := min(c.maxBytes, maxFetchBytes), int32(0)
	for _, s := range results {
		size := sizeOf(s.batches)
		if isFirst := total == 0 && len(s.batches) == 1; size > 0 && !isFirst && (size > s.maxBytes || total+size > limit) {
			c.Wrong("the fetch of %v returned %d bytes after %d bytes of other partitions; the response limit is %d",
				s.fetchTarget, size, total, limit)
		}
		total += size
	}
	// An error completes the fetch immediately. Otherwise a cold broker reads from disk until it
	// has data to send.
	respondsEarly := !c.warm && slices.ContainsFunc(c.targets, func(x *fetchTarget) bool { return c.expectedError(x) != protocol.ErrNone })
	for _, s := range results {
		rest := c.available(s.fetchTarget)[len(s.batches):]
		if len(rest) == 0 {
			continue
		}
		next := int32(rest[0].Size)
		if total == 0 && !respondsEarly || c.warm && sizeOf(s.batches)+next <= s.maxBytes && total+next <= limit {
			c.Wrong("the fetch of %v omits the batch at offset %d with %d bytes, although the response has only %d of %d bytes",
				s.fetchTarget, rest[0].First, next, total, limit)
		}
	}
}

// randomTarget returns a random target. Its byte limit is often the size of the next batches, or
// one byte less.
func (c *consumer) randomTarget(p *partition) *fetchTarget {
	x := &fetchTarget{p: p, offset: int64(c.Between(int(p.start), int(p.end))), leaderEpoch: anyEpoch, changed: true, knownRange: [2]int64{-1, -1}}
	if c.OneIn(6) {
		x.offset, x.leaderEpoch = scenario.Pick(c, p.start-1, p.start, p.end, p.end+1), c.randomClientEpoch(p)
	}
	next := c.available(x)
	x.maxBytes = scenario.Pick(c, largeFetchBytes, largeFetchBytes, int32(c.Below(2)), max(0, sizeOf(next[:min(len(next), c.Between(1, 3))])-int32(c.Below(2))))
	return x
}

// chooseMaxBytes chooses the response's byte limit: often the size of the first available batches,
// or one byte less.
func (c *consumer) chooseMaxBytes() {
	var next []scenario.Batch
	for _, x := range c.targets {
		next = append(next, c.available(x)...)
	}
	c.maxBytes = scenario.Pick(c, largeFetchBytes, int32(c.Below(600)), max(0, sizeOf(next[:min(len(next), c.Between(1, 6))])-int32(c.Below(2))))
}
