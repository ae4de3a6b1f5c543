package workload

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/linearizability"
)

// startOffsets is the OffsetFetch with which the client library follows a member's assignment. Like
// the member's other reads, it is recorded only if the same broker then accepts a commit.
type startOffsets struct {
	call    int64   // the time of the assignment, which precedes the request
	brokers []int32 // those that have responded since then; a canceled request may add another
	reads   []linearizability.Operation
}

// OnBrokerRead implements kgo.HookBrokerRead for the member's consumer.
func (m *member) OnBrokerRead(broker kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	if key != kmsg.OffsetFetch.Int16() || err != nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.Contains(m.start.brokers, broker.NodeID) {
		m.start.brokers = append(m.start.brokers, broker.NodeID)
	}
}

func (m *member) onOffsetsFetched(_ context.Context, _ *kgo.Client, response *kmsg.OffsetFetchResponse) error {
	offsets, code := fetchedOffsets(response)
	if code != 0 {
		return nil
	}
	client := m.addClient(linearizability.Consumer) // the reads overlap the member's own operations
	m.update(func(_ *linearizability.History, now int64) {
		for _, o := range offsets {
			read := m.operation(linearizability.Get, o.partition, o.offset, o.metadata, m.start.call, now)
			read.Client = client
			m.start.reads = append(m.start.reads, read)
		}
	})
	return nil
}

// confirmStart records the start offsets, given a commit that was sent at the time call and that
// the broker has accepted. After a long time, that broker could have been deposed and elected
// again. It requires the lock.
func (m *member) confirmStart(h *linearizability.History, broker int32, call, now int64) {
	start := m.start
	if len(start.reads) == 0 || start.reads[len(start.reads)-1].Return > call {
		return
	}
	m.start.reads = nil
	isRecent := time.Duration(now-start.call) < requestTimeout+2*m.commitInterval()
	if isRecent && slices.Equal(start.brokers, []int32{broker}) {
		h.Operations = append(h.Operations, start.reads...)
		m.recording.Counts.StartOffsets += len(start.reads)
	}
}
