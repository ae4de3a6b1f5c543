package client

import (
	"barnabas/core/task"
	"barnabas/sim/plan"
)

func (p *Producer) recordAck(b *producerBatch) {
	if p.ackedAt != nil {
		p.ackedAt[b.plan] = p.client.Now()
	}
}

// checkLatency reports the first batch that misses MaxLatency. It goes by the planned times, so it also
// covers the batches that a stalled producer sends late, never sends or gives up.
func (p *Producer) checkLatency(t *task.Task) {
	if p.ackedAt == nil { // otherwise the client has restarted
		p.ackedAt = make(map[*plan.Send]task.Instant)
	}
	for i := range p.plan.Sends {
		send := &p.plan.Sends[i]
		deadline := task.Instant(send.At).Add(p.plan.MaxLatency)
		t.Sleep(deadline)
		if p.abandoned || task.Instant(send.At) >= p.plan.StopAt {
			return
		}
		if at, isAcked := p.ackedAt[send]; !isAcked || at > deadline {
			p.client.Hooks().reportf("ProduceLatencyExceeded", "produce to %s: the batch of %v was not acknowledged within %v",
				p.plan.Partition, send.At, p.plan.MaxLatency)
			return
		}
	}
}
