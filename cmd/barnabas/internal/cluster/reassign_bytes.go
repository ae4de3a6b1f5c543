package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/core/controller"
)

// usableSpacePercent is how much of a broker's free space a plan may fill.
const usableSpacePercent = 80

// planByBytes is planReassignments for --balance bytes.
func (f *reassignFlags) planByBytes(
	s *client.Session, topics []kadm.TopicDetail, current map[string][][]int32, candidates []controller.BrokerLoad,
	logf func(string, ...any),
) (*reassignmentPlan, error) {
	described, describeErr := s.Admin.DescribeAllLogDirs(s.Ctx, nil)
	sizes, b := newReplicaSizes(described), byteBalancer{brokers: make(map[int32]*sizedBroker)}
	for _, c := range candidates {
		free, isKnown := freeBytes(described[c.Broker])
		if !isKnown && !c.Away {
			return nil, errors.Join(fmt.Errorf("broker %d did not report its sizes and free space", c.Broker), describeErr)
		}
		b.brokers[c.Broker] = &sizedBroker{BrokerLoad: c, room: free / 100 * usableSpacePercent}
	}
	for topic, partitions := range current {
		for index, replicas := range partitions {
			for _, id := range replicas {
				if broker := b.brokers[id]; broker != nil {
					broker.bytes += max(sizes.largest(topic, int32(index)), 0)
				}
			}
		}
	}
	var partitions []*sizedPartition
	for _, t := range topics {
		selected, err := selectPartitions(t, f.partitions[t.Topic])
		if err != nil {
			return nil, err
		}
		for _, index := range selected {
			before := current[t.Topic][index]
			partitions = append(partitions, &sizedPartition{
				topicPartition: topicPartition{t.Topic, index}, bytes: max(sizes.largest(t.Topic, index), 0),
				before: before, replicationFactor: cmp.Or(f.replicationFactor, len(before)),
			})
		}
	}
	if err := b.balance(partitions); err != nil {
		return nil, err
	}
	for _, c := range candidates {
		logf("broker %d will have %s", c.Broker, cli.FormatBytes(b.brokers[c.Broker].bytes))
	}
	plan := &reassignmentPlan{}
	for _, p := range partitions {
		if !slices.Equal(p.before, p.after) {
			plan.partitions = append(plan.partitions, plannedReassignment{
				Topic: p.topic, Partition: p.index, Replicas: p.before, NewReplicas: p.after, CopiedTo: without(p.after, p.before),
			})
		}
	}
	plan.estimateBytes(sizes)
	return plan, nil
}

// freeBytes returns the free space of a broker. Kafka may put a replica into any of its directories,
// so the fullest one counts.
func freeBytes(dirs kadm.DescribedLogDirs) (free int64, isKnown bool) {
	for _, d := range dirs {
		if d.Err == nil && d.UsableBytes >= 0 && (!isKnown || d.UsableBytes < free) {
			free, isKnown = d.UsableBytes, true
		}
	}
	return free, isKnown
}
