package api

import (
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/replica"
)

// producePool are produce requests that are over, to be used again: one takes a dozen pieces of memory, and there are hundreds
// of thousands a second.
type producePool struct{ free []*produceOp }

// maxPooledPartitions is how many topics, and how many partitions, a request may have had for its memory to be used again; maxPooledProduces
// how many are kept.
const (
	maxPooledPartitions = 64
	maxPooledProduces   = 4096
)

func (s *producePool) get(h *Handlers) *produceOp {
	last := len(s.free) - 1
	if last < 0 {
		p := &produceOp{handlers: h}
		p.onExpire, p.onEncoded = p.expire, p.recycle
		return p
	}
	p := s.free[last]
	s.free = s.free[:last]
	return p
}

// recycle makes the request ready to be used again. Nothing refers to it: it was answered, nothing waits for it, and it is
// not held.
func (p *produceOp) recycle() {
	h := p.handlers
	if len(p.waits) > maxPooledPartitions || len(p.response.Responses) > maxPooledPartitions || len(h.producePool.free) >= maxPooledProduces {
		return
	}
	*p = produceOp{
		handlers: h, response: p.response, waits: p.waits, timer: p.timer, onExpire: p.onExpire, onEncoded: p.onEncoded,
	}
	h.producePool.free = append(h.producePool.free, p)
}

// partitionWait is the wait of one row.
type partitionWait struct {
	produce   *produceOp
	result    *protocol.PartitionProduceResponse // nil: it is over
	partition *replica.Partition
	wait      *replica.Wait
}

// newWait returns the wait of one more row.
func (p *produceOp) newWait(row *protocol.PartitionProduceResponse, part *replica.Partition) *replica.Wait {
	if p.waitsUsed == len(p.waits) {
		w := &partitionWait{produce: p}
		w.wait = replica.NewWait(w.complete)
		p.waits = append(p.waits, w)
	}
	w := p.waits[p.waitsUsed]
	w.result, w.partition = row, part
	p.waitsUsed++
	p.pending++
	return w.wait
}

// complete is told that the row can be answered.
func (w *partitionWait) complete(err error) {
	p, row := w.produce, w.result
	w.result = nil
	p.pending--
	if err != nil {
		p.fail(row, err)
		p.setLeaderHint("", w.partition.Log.TopicID, row)
	} else if p.appended && p.acks == replica.AcksAll {
		p.handlers.env.Probe.Sometimes(env.ProbeProduceCompletedAtHW)
	}
	if p.pending == 0 && p.appended {
		p.finish()
	}
}

// resize returns an array of n elements of any content, in the memory of s if it has room.
func resize[T any](s []T, n int) []T {
	if n <= cap(s) {
		return s[:n]
	}
	return make([]T, n)
}
