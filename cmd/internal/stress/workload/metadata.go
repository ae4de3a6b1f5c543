package workload

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
	"barnabas/linearizability"
)

const metadataInterval = 500 * time.Millisecond

// partition is a partition of one of the run's topics.
type partition struct {
	workload, topic string
	index           int32
	name            string // in the history
	mayExpire       bool   // its retention is not the run's own

	endQueries []linearizability.Operation
	state      partitionState
	epochs     []epochSpan
	// finalEnd follows the first record that was sent and acknowledged after the last fault, or is 0.
	finalEnd    int64
	earlyWrites int64 // acknowledged, and sent before the last fault ended
}

// partitionState is the newest known metadata of a partition.
type partitionState struct {
	kmsg.MetadataResponseTopicPartition
	topicID     [16]byte
	lastLeader  int32 // unlike Leader, it stays while the partition is offline
	sampled     int64 // when the request was sent
	isUnanimous bool  // all replicas have responded with this leader epoch
}

func (s partitionState) String() string {
	return fmt.Sprintf("leader %d, replicas %v and ISR %v", s.Leader, s.Replicas, s.ISR)
}

// epochSpan is a time during which all replicas knew the same leader epoch.
type epochSpan struct {
	from, to int64
	epoch    int32
}

func newPartition(workload, topic string, index int32) *partition {
	p := &partition{workload: workload, topic: topic, index: index, name: fmt.Sprintf("%s-%d", workload, index)}
	p.state.Leader, p.state.lastLeader, p.state.LeaderEpoch = -1, -1, linearizability.NoEpoch
	return p
}

// epochDuring returns the leader epoch in which a request was served, or NoEpoch.
func (p *partition) epochDuring(call, ret int64) int32 {
	for _, span := range p.epochs {
		if span.from <= call && ret <= span.to {
			return span.epoch
		}
	}
	return linearizability.NoEpoch
}

func (r *Recorder) partitions() []*partition {
	return slices.Concat(r.plain, r.transacted, r.compacted, r.outputs, r.fenced)
}

// findPartition returns nil for a partition that the run does not use.
func (r *Recorder) findPartition(topic string, index int32) *partition {
	for _, all := range [][]*partition{r.plain, r.transacted, r.compacted, r.outputs, r.fenced} {
		if index >= 0 && int(index) < len(all) && all[index].topic == topic {
			return all[index]
		}
	}
	return nil
}

func (r *Recorder) stateOf(p *partition) partitionState {
	r.mu.Lock()
	defer r.mu.Unlock()
	return p.state
}

func (r *Recorder) watch(ctx context.Context) {
	for Sleep(ctx, metadataInterval) {
		r.sampleMetadata(ctx)
	}
}

// anyBroker stands for a broker of the client's choice.
const anyBroker = -1

// sampleMetadata asks every replica, because one that has just returned may have stale metadata.
// One more request goes to any broker, which also refreshes the client's addresses.
func (r *Recorder) sampleMetadata(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout/2)
	defer cancel()
	brokers := map[int32]kmsg.Requestor{anyBroker: cancelable{r.admin}}
	views := map[*partition]map[int32]partitionState{}
	for _, p := range r.partitions() {
		views[p] = map[int32]partitionState{}
		for _, id := range r.stateOf(p).Replicas {
			brokers[id] = r.admin.Broker(int(id))
		}
	}
	began := r.now()
	var requests sync.WaitGroup
	for id, broker := range brokers {
		requests.Go(func() {
			request := kmsg.NewPtrMetadataRequest()
			for topic := range r.createdTopics {
				request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
			}
			response, err := request.RequestWith(ctx, broker)
			if err != nil {
				return
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			for _, t := range response.Topics {
				for _, view := range t.Partitions {
					if p := r.findPartition(client.StringOrEmpty(t.Topic), view.Partition); p != nil {
						views[p][id] = partitionState{view, t.TopicID, view.Leader, began, false}
					}
				}
			}
		})
	}
	requests.Wait()
	r.update(func(_ *linearizability.History, now int64) {
		for p, byBroker := range views {
			p.applyViews(byBroker, now, &r.recording)
		}
	})
}

// applyViews adopts the view with the highest leader epoch and, among those, the smallest ISR.
func (p *partition) applyViews(views map[int32]partitionState, now int64, recording *Recording) {
	if len(views) == 0 {
		return
	}
	newest := slices.MaxFunc(slices.Collect(maps.Values(views)), func(a, b partitionState) int {
		if a.LeaderEpoch != b.LeaderEpoch {
			return int(a.LeaderEpoch - b.LeaderEpoch)
		}
		return len(b.ISR) - len(a.ISR)
	})
	switch {
	case newest.LeaderEpoch < p.state.LeaderEpoch:
		return
	case newest.Leader < 0:
		newest.lastLeader = p.state.lastLeader
	case p.state.lastLeader >= 0 && newest.Leader != p.state.lastLeader:
		recording.LeaderChanges = append(recording.LeaderChanges, time.Duration(now))
		recording.Counts.LeaderChanges++
	}
	if len(newest.ISR) < len(p.state.ISR) {
		recording.Counts.ISRShrinks++
	}
	newest.isUnanimous = !slices.ContainsFunc(newest.Replicas, func(id int32) bool {
		view, hasResponded := views[id]
		return !hasResponded || view.LeaderEpoch != newest.LeaderEpoch
	})
	p.state = newest
	if !newest.isUnanimous {
		return
	}
	if n := len(p.epochs); n == 0 || p.epochs[n-1].epoch != newest.LeaderEpoch {
		p.epochs = append(p.epochs, epochSpan{from: now, epoch: newest.LeaderEpoch})
	}
	p.epochs[len(p.epochs)-1].to = newest.sampled
}

// AwaitRecovery waits until every replica of the run's partitions responds and is in sync.
func (r *Recorder) AwaitRecovery(ctx context.Context) error {
	since := r.now()
	return r.retry(ctx, func(context.Context) error {
		return r.checkPartitions(func(s partitionState) bool {
			return s.sampled >= since && s.isUnanimous && s.Leader >= 0 && len(s.ISR) == len(s.Replicas)
		})
	})
}

func (r *Recorder) checkPartitions(isReady func(partitionState) bool) error {
	for _, p := range r.partitions() {
		if s := r.stateOf(p); !isReady(s) {
			return fmt.Errorf("%s is not ready; it last had %v", p.name, s)
		}
	}
	return nil
}
