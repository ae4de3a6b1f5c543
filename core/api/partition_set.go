package api

import (
	"fmt"

	"barnabas/core/protocol"
)

// partitionSet detects partitions that a request lists more than once, so that repeating one cannot
// multiply the broker's work.
type partitionSet map[topicPartition]bool

type topicPartition struct {
	topic string
	index int32
}

// add records a partition, or returns INVALID_REQUEST if it was already listed.
func (all partitionSet) add(topic string, index int32) error {
	key := topicPartition{topic, index}
	if all[key] {
		return fmt.Errorf("%w: partition %d of topic %q appears more than once in the request", protocol.ErrInvalidRequest, index, topic)
	}
	all[key] = true
	return nil
}
