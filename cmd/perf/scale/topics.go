//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const partitionsPerTopic = 1000

// topics is a set of topics with the same configs. Its partitions are identified by an
// index that runs through all topics.
type topics struct {
	*run
	names      []string
	first      map[string]int // the index of each topic's partition 0
	leaders    []int32        // by index, as of the last refresh
	outOfSync  int            // partitions with an incomplete ISR, as of the last refresh
	batchBytes int
	offsets    [][]int64 // acknowledged offsets, by round and index

	configs  []string // of the topics, as KEY=VALUE
	replicas int      // 0 means one on every broker
}

// newTopics prepares a load of several rounds. A round is one batch for each partition.
func (r *run) newTopics(prefix string, partitions, rounds, batchBytes int) *topics {
	t := &topics{run: r, first: map[string]int{}, leaders: make([]int32, partitions), batchBytes: batchBytes, offsets: make([][]int64, rounds)}
	for first := 0; first < partitions; first += partitionsPerTopic {
		name := fmt.Sprintf("%s.%04d", prefix, len(t.names))
		t.names, t.first[name] = append(t.names, name), first
	}
	return t
}

func (t *topics) partition(index int) (topic string, partition int32) {
	return t.names[index/partitionsPerTopic], int32(index % partitionsPerTopic)
}

func (t *topics) describe(index int) string {
	topic, partition := t.partition(index)
	return fmt.Sprintf("%s-%d", topic, partition)
}

func (t *topics) allIndexes() []int {
	indexes := make([]int, len(t.leaders))
	for i := range indexes {
		indexes[i] = i
	}
	return indexes
}

// bytes returns the size of the whole load.
func (t *topics) bytes() float64 {
	return float64(len(t.offsets)) * float64(len(t.leaders)) * float64(t.batchBytes)
}

func (t *topics) replicationFactor() int { return cmp.Or(t.replicas, len(t.brokers)) }

func (t *topics) create() error {
	c := t.newClient()
	defer c.close()
	for _, name := range t.names {
		request := &kmsg.CreateTopicsRequest{TimeoutMillis: 60_000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: name, NumPartitions: int32(min(partitionsPerTopic, len(t.leaders)-t.first[name])), ReplicationFactor: int16(t.replicationFactor()),
		}}}
		for _, config := range t.configs {
			key, value, _ := strings.Cut(config, "=")
			request.Topics[0].Configs = append(request.Topics[0].Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
		}
		err := t.retry(100*time.Millisecond, func() error {
			response, err := call[*kmsg.CreateTopicsResponse](c[0], request, 7)
			if err != nil {
				return err
			}
			switch code := response.Topics[0].ErrorCode; code {
			case kerr.TopicAlreadyExists.Code: // created by an attempt that timed out
				return nil
			case kerr.InvalidReplicationFactor.Code: // a broker is still fenced
				return kerr.InvalidReplicationFactor
			default:
				return codeError(code)
			}
		})
		if err != nil {
			return fmt.Errorf("topic %q: %w", name, err)
		}
	}
	return t.awaitInSync()
}

// refresh reads the metadata from the first running broker.
func (t *topics) refresh() error {
	c := t.newClient()
	defer c.close()
	request := &kmsg.MetadataRequest{}
	for _, name := range t.names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	running := slices.IndexFunc(t.brokers, func(b *broker) bool { return b.Process != nil })
	response, err := call[*kmsg.MetadataResponse](c[running], request, 12)
	if err != nil {
		return err
	}
	t.outOfSync = len(t.leaders)
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			t.leaders[t.first[*topic.Topic]+int(p.Partition)] = p.Leader
			if p.Leader > 0 && len(p.ISR) == t.replicationFactor() && len(p.Replicas) == len(p.ISR) {
				t.outOfSync--
			}
		}
	}
	return nil
}

// pollInterval grows with the size of a Metadata response, so that polling costs the brokers little.
func (t *topics) pollInterval() time.Duration {
	return max(50*time.Millisecond, time.Duration(len(t.leaders))*5*time.Microsecond)
}

func (t *topics) awaitInSync() error {
	return t.retry(t.pollInterval(), func() error {
		if err := t.refresh(); err != nil || t.outOfSync == 0 {
			return err
		}
		return fmt.Errorf("%d partitions are not in sync", t.outOfSync)
	})
}

// forEachLeader calls send with chunks of the partitions that a broker leads, until send has
// finished them all. send returns the partitions that need another request. After an error the
// metadata is refreshed, unless there is only one broker.
func (t *topics) forEachLeader(c client, pending []int, send func(*conn, []int) ([]int, error)) error {
	return t.retry(t.pollInterval(), func() (err error) {
		for len(pending) > 0 && err == nil {
			byLeader := make([][]int, 1+len(c))
			for _, index := range pending {
				leader := max(0, t.leaders[index])
				byLeader[leader] = append(byLeader[leader], index)
			}
			if pending = byLeader[0]; len(pending) > 0 {
				err = errors.New("no leader")
			}
			for i, indexes := range byLeader[1:] {
				for chunk := range slices.Chunk(indexes, partitionsPerTopic) {
					rest, sendErr := send(c[i], chunk)
					pending, err = append(pending, rest...), worse(err, sendErr)
				}
			}
		}
		if err == nil {
			return nil
		}
		if len(c) > 1 {
			err = worse(err, t.refresh())
		}
		return fmt.Errorf("%d partitions remain: %w", len(pending), err)
	})
}
