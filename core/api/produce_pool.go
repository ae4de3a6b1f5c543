package api

import (
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/simhook"
)

// producePool recycles produceOps. Each takes about a dozen allocations, and a broker serves
// hundreds of thousands per second.
type producePool struct{ free []*produceOp }

// maxPooledPartitions bounds the topics, and the partitions, of a produceOp that is recycled.
// maxPooledProduces bounds the size of the pool.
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

// recycle returns p to the pool. It must be unreferenced: responded to, without pending waits, and
// not queued.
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

// partitionWait waits for the acknowledgement of one partition's batch.
type partitionWait struct {
	produce   *produceOp
	result    *protocol.PartitionProduceResponse // nil once completed
	partition *replica.Partition
	wait      *replica.Wait
}

// newWait registers a wait for one partition, reusing a pooled one if possible.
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

// complete records the partition's outcome, and finishes the request if it was the last.
func (w *partitionWait) complete(err error) {
	p, row := w.produce, w.result
	w.result = nil
	p.pending--
	if err != nil {
		p.fail(row, err)
		p.setLeaderHint("", w.partition.Log.TopicID, row)
	} else if p.appended && p.acks == replica.AcksAll {
		p.handlers.env.Probe.Hit(simhook.ProbeProduceCompletedAtHW)
	}
	if p.pending == 0 && p.appended {
		p.finish()
	}
}

// resize returns a slice of n elements with unspecified content, reusing s if its capacity allows.
func resize[T any](s []T, n int) []T {
	if n <= cap(s) {
		return s[:n]
	}
	return make([]T, n)
}
