package schemalog

import (
	"context"

	"barnabas/net/registry/internal/state"
)

// Mutant is a plausible but wrong variant of the protocol, which the linearizability test must
// detect. Only tests can select one: package registry has no such option.
type Mutant int

const (
	// ListOffsetsBarrier reads to the end offset that ListOffsets returns, instead of past a NOOP.
	ListOffsetsBarrier Mutant = iota + 1
	// FenceAfterBarrier decides on a state that was read before other writers were fenced.
	FenceAfterBarrier
)

func (l *Log) readToLatestOffset(ctx context.Context) (*state.State, error) {
	var end int64
	err := retry(ctx, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		leader, _, _ := l.client.PartitionLeader(l.options.Topic, 0)
		c := cursor{topic: l.options.Topic, leader: l.client.Broker(int(leader))}
		if end, err = c.listOffset(ctx, latestOffset); err != nil {
			l.client.ForceMetadataRefresh()
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	s, err := l.reader.request(barrierRequest{ctx: ctx, target: max(end, 1)})
	if err != nil {
		return nil, err
	}
	return s.state, nil
}

func (w *writer) readAndFence(ctx context.Context, t *transaction) (*state.State, error) {
	s, err := w.log.reader.barrier(ctx)
	if err != nil {
		return nil, err
	}
	return s, t.fence(ctx)
}
