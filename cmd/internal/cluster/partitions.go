package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

type topicPartition struct {
	topic string
	index int32
}

// parsePartitionArgs is client.ParsePartitions for positional arguments.
func parsePartitionArgs(args []string) (map[string][]int32, error) {
	wanted, err := client.ParsePartitions(args)
	if err != nil {
		return nil, cli.Usagef("%s", strings.TrimPrefix(err.Error(), "--topic "))
	}
	return wanted, nil
}

// listPartitions returns the wanted partitions in order, or all. It fails if one does not exist.
func listPartitions(s *client.Session, wanted map[string][]int32) (partitions []topicPartition, err error) {
	topics, err := s.Admin.ListTopicsWithInternal(s.Ctx, slices.Collect(maps.Keys(wanted))...)
	if err != nil {
		return nil, err
	}
	for _, t := range topics.Sorted() {
		if t.Err != nil {
			return nil, client.TopicError(t.Topic, t.Err, "")
		}
		selected, err := selectPartitions(t, wanted[t.Topic])
		if err != nil {
			return nil, err
		}
		for _, index := range selected {
			partitions = append(partitions, topicPartition{t.Topic, index})
		}
	}
	return partitions, nil
}

// selectPartitions returns the wanted partitions of a topic in order, or all if wanted is nil.
func selectPartitions(t kadm.TopicDetail, wanted []int32) ([]int32, error) {
	if wanted == nil {
		wanted = t.Partitions.Numbers()
	}
	for _, index := range wanted {
		if _, exists := t.Partitions[index]; !exists {
			return nil, fmt.Errorf("topic %s has no partition %d; its partitions are 0 to %d", t.Topic, index, len(t.Partitions)-1)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(wanted))), nil
}
