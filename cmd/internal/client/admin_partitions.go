package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrNotInResponse means that a broker has omitted something that it was asked for.
var ErrNotInResponse = errors.New("missing from the broker's response")

// ListStartOffsets returns the log start offsets of the topics, or of all that are not internal.
func (a *Admin) ListStartOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	return a.listOffsets(ctx, topics, a.partialAdmin.ListStartOffsets)
}

// ListEndOffsets is ListStartOffsets for the high watermarks.
func (a *Admin) ListEndOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	return a.listOffsets(ctx, topics, a.partialAdmin.ListEndOffsets)
}

// ListCommittedOffsets is ListStartOffsets for the last stable offsets.
func (a *Admin) ListCommittedOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	return a.listOffsets(ctx, topics, a.partialAdmin.ListCommittedOffsets)
}

// ListLocalLogStartOffsets is ListStartOffsets for the first offsets on the brokers' disks.
func (a *Admin) ListLocalLogStartOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	return a.listOffsets(ctx, topics, a.partialAdmin.ListLocalLogStartOffsets)
}

// ListOffsetsAfterMilli is ListStartOffsets for the first offsets at or after a time. A partition
// without such a record has its high watermark.
func (a *Admin) ListOffsetsAfterMilli(ctx context.Context, millis int64, topics ...string) (kadm.ListedOffsets, error) {
	return a.listOffsets(ctx, topics, func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
		return a.partialAdmin.ListOffsetsAfterMilli(ctx, millis, topics...)
	})
}

func (a *Admin) listOffsets(
	ctx context.Context, topics []string, list func(context.Context, ...string) (kadm.ListedOffsets, error),
) (kadm.ListedOffsets, error) {
	return Retry(ctx, a.Timeout, func() (kadm.ListedOffsets, error) {
		details, err := a.ListTopics(ctx, topics...)
		if err != nil {
			return nil, err
		}
		all, missing, sorted := make(kadm.ListedOffsets), &IncompleteError{}, details.Sorted()
		for _, names := range batchTopics(sorted) {
			part, err := list(ctx, names...)
			if err := missing.addShards(err); err != nil {
				return nil, err
			}
			maps.Copy(all, part)
		}
		hasFailedShards := missing.OrNil() != nil
		for _, t := range sorted {
			if t.Err != nil {
				missing.addDescribed(TopicError(t.Topic, t.Err, "").Error(), t.Err)
			}
			for _, n := range t.Partitions.Numbers() {
				if o, found := all.Lookup(t.Topic, n); o.Err != nil {
					missing.AddPartition(t.Topic, n, o.Err)
				} else if !found && !hasFailedShards {
					missing.AddPartition(t.Topic, n, ErrNotInResponse)
				}
			}
		}
		return all, missing.OrNil()
	})
}

// batchTopics groups whole topics into requests.
func batchTopics(topics []kadm.TopicDetail) (batches [][]string) {
	room := 0
	for _, t := range topics {
		size := max(len(t.Partitions), 1)
		if size > room {
			batches, room = append(batches, nil), maxPartitionsPerRequest
		}
		batches[len(batches)-1], room = append(batches[len(batches)-1], t.Topic), room-size
	}
	return batches
}

// DescribeProducers returns the producers of exactly the given partitions.
func (a *Admin) DescribeProducers(ctx context.Context, partitions kadm.TopicsSet) (kadm.DescribedProducersTopics, error) {
	var pairs []kadm.Partition
	for _, t := range partitions.Sorted() {
		for _, n := range t.Partitions {
			pairs = append(pairs, kadm.Partition{Topic: t.Topic, Partition: n})
		}
	}
	return Retry(ctx, a.Timeout, func() (kadm.DescribedProducersTopics, error) {
		all, missing := make(kadm.DescribedProducersTopics), &IncompleteError{}
		for batch := range slices.Chunk(pairs, maxPartitionsPerRequest) {
			part, err := a.partialAdmin.DescribeProducers(ctx, kadm.Partitions(batch).TopicsSet())
			if err := missing.addShards(err); err != nil {
				return nil, err
			}
			for _, p := range part.SortedPartitions() {
				if p.Err != nil {
					missing.AddPartition(p.Topic, p.Partition, p.Err)
					continue
				}
				if _, found := all[p.Topic]; !found {
					all[p.Topic] = kadm.DescribedProducersTopic{Topic: p.Topic, Partitions: make(kadm.DescribedProducersPartitions)}
				}
				all[p.Topic].Partitions[p.Partition] = p
			}
		}
		return all, missing.OrNil()
	})
}

// DescribeReachableLogDirs returns the log directories of the live brokers that respond. It is for
// callers that treat an absent broker as unknown. Its error does not cover the brokers that are offline.
func (a *Admin) DescribeReachableLogDirs(ctx context.Context) (kadm.DescribedAllLogDirs, error) {
	return a.partialAdmin.DescribeAllLogDirs(ctx, nil)
}

// ReplicaSizes has an entry for each broker that has responded, with the bytes of its replicas by
// topic and partition.
type ReplicaSizes map[int32]map[string]map[int32]int64

var errOffline = errors.New("it is offline; see barnabas cluster status")

// DescribeReplicaSizes asks each broker that has a replica of the topics.
func (a *Admin) DescribeReplicaSizes(ctx context.Context, topics kadm.TopicDetails) (ReplicaSizes, error) {
	assigned := make(map[int32]kadm.TopicsSet)
	topics.EachPartition(func(p kadm.PartitionDetail) {
		for _, id := range p.Replicas {
			set := assigned[id]
			set.Add(p.Topic, p.Partition)
			assigned[id] = set
		}
	})
	return Retry(ctx, a.Timeout, func() (ReplicaSizes, error) {
		live, err := a.ListBrokers(ctx)
		if err != nil {
			return nil, err
		}
		ids := slices.Sorted(maps.Keys(assigned))
		sizes, errs := make([]map[string]map[int32]int64, len(ids)), make([]error, len(ids))
		var requests sync.WaitGroup
		for i, id := range ids {
			if errs[i] = errOffline; slices.Contains(live.NodeIDs(), id) {
				requests.Go(func() { sizes[i], errs[i] = a.describeBrokerSizes(ctx, id, assigned[id]) })
			}
		}
		requests.Wait()
		all, missing := make(ReplicaSizes), &IncompleteError{}
		for i, id := range ids {
			if errs[i] != nil {
				missing.Add(fmt.Sprint("broker ", id), ExplainUnsupported(errs[i], "DescribeLogDirs"))
			} else {
				all[id] = sizes[i]
			}
		}
		return all, missing.OrNil()
	})
}

func (a *Admin) describeBrokerSizes(ctx context.Context, id int32, partitions kadm.TopicsSet) (map[string]map[int32]int64, error) {
	request, sizes := kmsg.NewPtrDescribeLogDirsRequest(), make(map[string]map[int32]int64)
	for _, t := range partitions.Sorted() {
		request.Topics = append(request.Topics, kmsg.DescribeLogDirsRequestTopic{Topic: t.Topic, Partitions: t.Partitions})
		sizes[t.Topic] = make(map[int32]int64)
	}
	for _, part := range Split(request) {
		response, err := part.(*kmsg.DescribeLogDirsRequest).RequestWith(ctx, a.client.Broker(int(id)))
		if err != nil {
			return nil, err
		}
		if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
			return nil, err
		}
		if len(response.Dirs) == 0 { // how versions without an error code deny the request
			return nil, kerr.ClusterAuthorizationFailed
		}
		for _, dir := range response.Dirs {
			if err := kerr.ErrorForCode(dir.ErrorCode); err != nil {
				return nil, err
			}
			for _, t := range dir.Topics {
				for _, p := range t.Partitions {
					if partitions.Lookup(t.Topic, p.Partition) {
						sizes[t.Topic][p.Partition] += p.Size
					}
				}
			}
		}
	}
	return sizes, nil
}
