package workload

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/linearizability"
)

// Before this version of ListOffsets (KIP-207), a new leader could report a lower end.
const monotonicEndVersion = 5

// startEndQueries asks the leaders of the producers' topic for their end offsets.
func (r *Recorder) startEndQueries(ctx context.Context) {
	if r.LeaderAcks { // an acknowledged record may then lie beyond the high watermark
		return
	}
	for _, p := range r.plain {
		client := r.addClient(linearizability.Consumer)
		r.load.Go(func() {
			for r.pause(max(time.Second, r.producerInterval())) {
				state, call := r.stateOf(p), r.now()
				end, err := r.queryEnd(ctx, p, state, uncommittedLevel)
				if err != nil {
					continue
				}
				r.update(func(_ *linearizability.History, now int64) {
					p.endQueries = append(p.endQueries, linearizability.Operation{
						Kind: linearizability.Latest, Client: client, Partition: uint32(p.index),
						Epoch: state.LeaderEpoch, Offset: end, Call: call, Return: now,
					})
				})
			}
		})
	}
}

// The isolation levels of a request.
const (
	uncommittedLevel int8 = iota
	committedLevel
)

func (r *Recorder) queryEnd(ctx context.Context, p *partition, state partitionState, isolationLevel int8) (int64, error) {
	if state.Leader < 0 {
		return 0, kerr.LeaderNotAvailable
	}
	const latest = -1
	wanted := kmsg.NewListOffsetsRequestTopicPartition()
	wanted.Partition, wanted.CurrentLeaderEpoch, wanted.Timestamp = p.index, state.LeaderEpoch, latest
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = isolationLevel
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{wanted}}}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := request.RequestWith(ctx, r.admin.Broker(int(state.Leader)))
	if err != nil {
		return 0, err
	}
	for _, topic := range response.Topics {
		for _, listed := range topic.Partitions {
			if listed.ErrorCode != 0 || listed.Offset >= 0 && response.Version >= monotonicEndVersion {
				return listed.Offset, kerr.ErrorForCode(listed.ErrorCode)
			}
		}
	}
	return 0, errors.New("the ListOffsets response has no reliable end offset")
}

// confirmedEndQueries returns the queries around which all replicas knew the leader's epoch. Any
// other may have gone to a deposed leader, whose end offset is legally stale. It requires the lock.
func (p *partition) confirmedEndQueries() (confirmed []linearizability.Operation) {
	for _, query := range p.endQueries {
		if query.Epoch >= 0 && p.epochDuring(query.Call, query.Return) == query.Epoch {
			confirmed = append(confirmed, query)
		}
	}
	return confirmed
}
