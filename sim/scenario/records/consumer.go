package records

// The model knows what a consumer wants of each partition, and what its session was told. From these follow the errors, the ends and the batches
// of every answer to Fetch. A broker may leave out batches that it has to read from its disk first, so only a warm one must fill its answers.

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The first versions of Fetch that have these things.
const (
	fetchZstdSince   = 10 // also sessions and leader epochs, which came before
	fetchLeaderSince = 12 // also the epoch of the last record
	fetchByIDSince   = 13
)

const plenty = 1 << 20 // bytes

// want is what a consumer asks of one partition.
type want struct {
	p          *partition
	from       int64
	most       int32 // bytes
	epoch      int32
	unsent     bool     // the session does not know these yet
	told       [2]int64 // the start and the end that the session was told
	passedOver int      // how many answers in a row had none of the records that are there
}

type consumer struct {
	*fetching
	conn      *scenario.Conn
	version   int16
	committed bool
	most      int32 // bytes in one answer
	wants     []*want
}

// fetching is a world with consumers.
type fetching struct {
	*world
	warm bool // the brokers have all batches in memory
}

func (f *fetching) newConsumer(broker int32) *consumer {
	version := f.Version(protocol.NewFetchRequest(), fetchZstdSince, scenario.Latest)
	return &consumer{fetching: f, conn: f.Connect(broker, scenario.Who{}), version: version, committed: f.OneIn(2), most: plenty}
}

func (c *consumer) byID() bool { return c.version >= fetchByIDSince }

// meant returns the partition that the broker takes a want for. By its name, that may be one of a new topic.
func (c *consumer) meant(x *want) *partition {
	for _, p := range c.partitions() {
		if !c.byID() && p.name == x.p.name && p.index == x.p.index {
			return p
		}
	}
	return x.p
}

// available returns the batches that the consumer may get for a want.
func (c *consumer) available(x *want) []scenario.Batch {
	if p := c.meant(x); c.errorOf(x) == protocol.ErrNone {
		return p.between(x.from, p.limit(c.committed))
	}
	return nil
}

func (c *consumer) errorOf(x *want) protocol.Error {
	p := c.meant(x)
	code := c.reach(p, c.conn.Broker, x.epoch, c.byID())
	if code == protocol.ErrNone && (x.from < p.start || x.from > p.end) {
		return protocol.ErrOffsetOutOfRange
	}
	return code
}

// full returns a fetch of all wants. It puts those of one topic together, as the broker does.
func (c *consumer) full() *protocol.FetchRequest {
	before := slices.Clone(c.wants)
	rank := func(x *want) int {
		return slices.IndexFunc(before, func(other *want) bool { return other.p.name == x.p.name && (!c.byID() || other.p.id == x.p.id) })
	}
	slices.SortStableFunc(c.wants, func(a, b *want) int { return rank(a) - rank(b) })
	return c.request(c.wants)
}

// request returns a fetch of these wants that does not wait, without a session.
func (c *consumer) request(wants []*want) *protocol.FetchRequest {
	var some []*partition
	var rows []protocol.FetchPartition
	for _, x := range wants {
		row := protocol.NewFetchPartition()
		row.Partition, row.FetchOffset, row.PartitionMaxBytes, row.CurrentLeaderEpoch = x.p.index, x.from, x.most, x.epoch
		some, rows, x.unsent = append(some, x.p), append(rows, row), false
	}
	request := protocol.NewFetchRequest()
	if request.MaxBytes = c.most; c.committed {
		request.IsolationLevel = 1
	}
	request.Topics = byTopic(some, rows, func(t *topic, rows []protocol.FetchPartition) protocol.FetchTopic {
		return protocol.FetchTopic{Topic: t.name, TopicId: t.id, Partitions: rows}
	})
	c.Step("fetch at most %d bytes in version %d, committed: %t, of %v", c.most, c.version, c.committed, wants)
	return request
}

func (x *want) String() string {
	return fmt.Sprintf("%v from %d (%d bytes, epoch %d)", x.p, x.from, x.most, x.epoch)
}

// share is what one answer has for a want.
type share struct {
	*want
	row     *protocol.FetchPartitionData // nil: the answer leaves it out
	batches []scenario.Batch
}

// shares returns a share for each want: first those that the answer has, in its order.
func (c *consumer) shares(answer *protocol.FetchResponse) (shares []share) {
	left := slices.Clone(c.wants)
	for _, t := range answer.Responses {
		for i := range t.Partitions {
			row := &t.Partitions[i]
			at := slices.IndexFunc(left, func(x *want) bool {
				return x.p.index == row.PartitionIndex && (c.byID() && x.p.id == t.TopicId || !c.byID() && x.p.name == t.Topic)
			})
			if at < 0 {
				c.Wrong("the answer has partition %d of %s %v, which was not asked for, or has it twice", row.PartitionIndex, t.Topic, t.TopicId)
			}
			batches, err := scenario.ParseBatches(row.Records.Bytes)
			if err != nil {
				c.Wrong("%v: %v", left[at], err)
			}
			shares = append(shares, share{left[at], row, batches})
			left = slices.Delete(left, at, at+1)
		}
	}
	for _, x := range left {
		shares = append(shares, share{want: x})
	}
	return shares
}

// judge compares an answer with the model, and returns its shares. An incremental answer has exactly the rows that are news.
func (c *consumer) judge(answer *protocol.FetchResponse, incremental bool) []share {
	scenario.Same(c.Run, "the error of a fetch", answer.ErrorCode, protocol.ErrNone)
	shares := c.shares(answer)
	for i, s := range shares {
		p := c.meant(s.want)
		isNews := !incremental || c.errorOf(s.want) != protocol.ErrNone || len(s.batches) > 0 || s.told != [2]int64{p.start, p.end}
		switch {
		case isNews != (s.row != nil):
			c.Wrong("%v goes from %d to %d, and the consumer was told %v; the answer has a row for it: %t", s.want, p.start, p.end, s.told, s.row != nil)
		case !incremental && s.want != c.wants[i]:
			c.Wrong("row %d of the answer is for %v, and that of the request for %v", i, s.want, c.wants[i])
		case isNews:
			c.judgeRow(s, p)
		}
	}
	c.judgeBytes(shares)
	return shares
}

func (c *consumer) judgeRow(s share, p *partition) {
	row, what := s.row, "the fetch of "+s.String()
	scenario.Same(c.Run, what+": the error", row.ErrorCode, c.errorOf(s.want))
	available := c.available(s.want)
	c.must(p, difference(s.batches, available[:min(len(available), len(s.batches))]))
	s.told = [2]int64{-1, -1}
	switch row.ErrorCode {
	case protocol.ErrNone:
		s.told = [2]int64{p.start, p.end}
		got := []int64{row.LogStartOffset, row.LastStableOffset, row.HighWatermark, int64(row.PreferredReadReplica)}
		scenario.Same(c.Run, what+": start, stable offset, end, and replica to read from", got, []int64{p.start, p.limit(true), p.end, -1})
		c.judgeAborted(s, p)
	case protocol.ErrNotLeaderOrFollower, protocol.ErrFencedLeaderEpoch:
		if c.version >= fetchLeaderSince {
			scenario.Same(c.Run, what+": the leader", row.CurrentLeader, protocol.FetchLeaderIdAndEpoch{LeaderId: c.leader(p), LeaderEpoch: c.epoch(p)})
		}
	}
}

// judgeAborted checks that a consumer of committed records learns of each aborted batch that it gets, and of no transaction that is behind it.
func (c *consumer) judgeAborted(s share, p *partition) {
	named := make(map[*transaction]int64)
	for _, a := range s.row.AbortedTransactions {
		t := p.transactionOf(&scenario.Batch{Transactional: true, Producer: &scenario.Producer{ID: a.ProducerId}, First: a.FirstOffset})
		if t == nil || !t.aborted || t.marker < s.from {
			c.Wrong("the fetch of %v calls %+v aborted, and the transaction there is %+v", s.want, a, t)
		}
		named[t] = a.FirstOffset
	}
	for _, b := range s.batches {
		if first, ok := named[p.transactionOf(&b)]; c.committed && p.isAborted(&b) && (!ok || first > b.First) {
			c.Wrong("the fetch of %v brings the aborted batch at %d, and calls %+v aborted", s.want, b.First, s.row.AbortedTransactions)
		}
	}
}

func sizeOf(batches []scenario.Batch) (size int32) {
	for _, b := range batches {
		size += int32(b.Size)
	}
	return size
}

// judgeBytes checks the limits from both sides. Only the first batch of an answer may exceed them, and it comes whatever they are.
func (c *consumer) judgeBytes(shares []share) {
	most, total := min(c.most, fetchBytesMax), int32(0)
	for _, s := range shares {
		size := sizeOf(s.batches)
		if isFirst := total == 0 && len(s.batches) == 1; size > 0 && !isFirst && (size > s.most || total+size > most) {
			c.Wrong("the fetch of %v brings %d bytes after %d of others, and the answer may have %d", s.want, size, total, most)
		}
		total += size
	}
	// An error is told at once. Otherwise a cold broker reads from its disk until it has something to send.
	isHurried := !c.warm && slices.ContainsFunc(c.wants, func(x *want) bool { return c.errorOf(x) != protocol.ErrNone })
	for _, s := range shares {
		rest := c.available(s.want)[len(s.batches):]
		if len(rest) == 0 {
			continue
		}
		next := int32(rest[0].Size)
		if total == 0 && !isHurried || c.warm && sizeOf(s.batches)+next <= s.most && total+next <= most {
			c.Wrong("the fetch of %v lacks the batch at %d with %d bytes; the answer has %d of %d", s.want, rest[0].First, next, total, most)
		}
	}
}

// drawWant draws a want. Its limit is often the size of the next batches, or a byte less.
func (c *consumer) drawWant(p *partition) *want {
	x := &want{p: p, from: int64(c.Between(int(p.start), int(p.end))), epoch: anyEpoch, unsent: true, told: [2]int64{-1, -1}}
	if c.OneIn(6) {
		x.from, x.epoch = scenario.Pick(c, p.start-1, p.start, p.end, p.end+1), c.drawEpoch(p)
	}
	next := c.available(x)
	x.most = scenario.Pick(c, plenty, plenty, int32(c.Below(2)), max(0, sizeOf(next[:min(len(next), c.Between(1, 3))])-int32(c.Below(2))))
	return x
}

// drawMost draws the limit of an answer: often the size of the first batches that it could have, or a byte less.
func (c *consumer) drawMost() {
	var next []scenario.Batch
	for _, x := range c.wants {
		next = append(next, c.available(x)...)
	}
	c.most = scenario.Pick(c, plenty, int32(c.Below(600)), max(0, sizeOf(next[:min(len(next), c.Between(1, 6))])-int32(c.Below(2))))
}
