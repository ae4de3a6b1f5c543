package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A sharePartition is what the client expects of a share partition, given this broker's responses.
// Brokers load states and release records asynchronously, so the expectation selects offsets to
// acknowledge and decides how long a step polls.
type sharePartition struct {
	wasOmitted bool // it had no state when the start offset of only the other partition was set
	hasState   bool
	isLoaded   bool          // records were acquired, and some member has fetched it or held locks ever since
	records    []shareRecord // by offset

	isRequested bool // a fetch has asked for its records since the last eviction
}

type shareRecord struct {
	holder     *shareMember
	deliveries int16
	isDone     bool
}

// The acknowledgement types.
const (
	ackGap int8 = iota
	ackAccept
	ackRelease
	ackReject
	ackRenew
	ackInvalid
)

// shareDeliveryLimit is the default of group.share.delivery.count.limit.
const shareDeliveryLimit = 5

func (r *shareRecord) release() { r.holder, r.isDone = nil, r.deliveries >= shareDeliveryLimit }

func (r shareRecord) isAvailable() bool { return r.holder == nil && !r.isDone }

// isComparable reports whether the result of an acknowledgement is independent of timing: the share
// partition is either certainly loaded or certainly not.
func (p *sharePartition) isComparable() bool { return p.hasState && (p.isLoaded || !p.isRequested) }

func (p *sharePartition) reset(hasState bool, start int64) {
	p.hasState, p.isLoaded, p.wasOmitted = hasState, false, false
	for i := range p.records {
		p.records[i] = shareRecord{isDone: int64(i) < start}
	}
}

func (p *sharePartition) release(m *shareMember) {
	for i := range p.records {
		if p.records[i].holder == m {
			p.records[i].release()
		}
	}
}

func (p *sharePartition) progress() (start, lag int64) {
	for _, r := range p.records {
		if !r.isDone {
			lag++
		} else if lag == 0 {
			start++
		}
	}
	return start, lag
}

func (p *sharePartition) acknowledge(m *shareMember, a *shareAcks) {
	for offset := a.first; offset <= min(a.last, int64(len(p.records))-1); offset++ {
		r := &p.records[offset]
		switch kind := a.types[min(int(offset-a.first), len(a.types)-1)]; {
		case r.holder != m || kind == ackRenew:
		case kind == ackRelease:
			r.release()
		default:
			r.holder, r.isDone = nil, true
		}
	}
}

// setFetched sets the partitions of the member's share session.
func (c *shareClient) setFetched(m *shareMember, partitions []int32) {
	m.fetched = partitions
	for i := range c.partitions {
		p := &c.partitions[i]
		isUsed := slices.ContainsFunc(p.records, func(r shareRecord) bool { return r.holder != nil })
		for _, other := range c.members {
			isUsed = isUsed || slices.Contains(other.fetched, int32(i))
		}
		p.isLoaded = p.isLoaded && isUsed
	}
}

// awaitReleased waits until the share state has the delivery counts of the released records. Until
// then Kafka passes over these records.
func (c *shareClient) awaitReleased(partition int32) {
	req := &kmsg.ReadShareGroupStateRequest{GroupID: c.group, Topics: []kmsg.ReadShareGroupStateRequestTopic{{
		TopicID: c.topic.id, Partitions: []kmsg.ReadShareGroupStateRequestTopicPartition{{Partition: partition}},
	}}}
	c.poll(func() bool {
		state := call[*kmsg.ReadShareGroupStateResponse](c.session, 0, req).Topics[0].Partitions[0]
		for i, r := range c.partitions[partition].records {
			offset := int64(i)
			isStored := r.holder != nil || r.deliveries == 0 || offset < state.StartOffset
			for _, b := range state.StateBatches {
				isStored = isStored || b.FirstOffset <= offset && offset <= b.LastOffset && b.DeliveryCount >= r.deliveries
			}
			if !isStored {
				return false
			}
		}
		return true
	})
}

// poll waits until done returns true, for an expectation that may be wrong. Unlike await, it gives
// up early and does not fail the step.
func (c *shareClient) poll(done func() bool) {
	deadline := time.Now().Add(c.broker.timeout / 4)
	c.await("the expected share state", func() bool { return done() || time.Now().After(deadline) })
}

// shareAcks is one acknowledgement batch.
type shareAcks struct {
	partition   int32
	first, last int64
	types       []int8
	isRenewAck  bool
}

// A shareAckPlan describes an acknowledgement batch before its offsets are known.
type shareAckPlan struct {
	partition int32
	// offsets is "held" for the member's first acquired range, "tail" for its last acquired record,
	// "first" for offset 0 whatever its state, or "beyond" for an offset past the log end offset.
	offsets      string
	types        []int8 // one for the batch, or one for each offset in rotation
	omitsRenewal bool   // IsRenewAck is not set
}

func randomShareAcks(r *rand.Rand, partition int32) shareAckPlan {
	plan := shareAckPlan{
		partition: partition, omitsRenewal: r.IntN(10) == 0,
		offsets: pick(r, "held", "held", "held", "held", "held", "tail", "tail", "first", "first", "beyond"),
	}
	for range pick(r, 1, 1, 3) {
		plan.types = append(plan.types, pick(r, ackAccept, ackRelease, ackRelease, ackRelease, ackReject, ackGap, ackRenew))
	}
	if r.IntN(30) == 0 {
		plan.types[0] = ackInvalid
	}
	return plan
}

func (plan shareAckPlan) String() string {
	return fmt.Sprintf("p%d %s types=%v omit-renew-flag=%t", plan.partition, plan.offsets, plan.types, plan.omitsRenewal)
}

// resolve returns the batch, or nil if the member holds none of the records that the plan asks for.
func (plan shareAckPlan) resolve(c *shareClient, m *shareMember) *shareAcks {
	a, p := &shareAcks{partition: plan.partition}, &c.partitions[plan.partition]
	var held []int64
	for offset, r := range p.records {
		if r.holder == m {
			held = append(held, int64(offset))
		}
	}
	switch {
	case !p.isComparable():
		return nil
	case plan.offsets == "first":
	case plan.offsets == "beyond":
		a.first, a.last = int64(len(p.records)), int64(len(p.records))
	case len(held) == 0:
		return nil
	case plan.offsets == "tail":
		a.first, a.last = held[len(held)-1], held[len(held)-1]
	default:
		a.first, a.last = held[0], held[0]
		for i := 1; i < len(held) && held[i] == a.last+1; i++ {
			a.last++
		}
	}
	for i := range int(a.last-a.first) + 1 {
		if i == 0 || len(plan.types) > 1 {
			a.types = append(a.types, plan.types[i%len(plan.types)])
			a.isRenewAck = a.isRenewAck || a.types[i] == ackRenew && !plan.omitsRenewal
		}
	}
	return a
}
