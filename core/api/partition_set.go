package api

import (
	"fmt"

	"barnabas/core/protocol"
)

// partitionSet notes which partitions a request has named so far, so that naming one a million times costs as much as naming
// it twice.
type partitionSet map[topicPartition]bool

type topicPartition struct {
	topic string
	index int32
}

// add refuses a partition that was named before.
func (all partitionSet) add(topic string, index int32) error {
	key := topicPartition{topic, index}
	if all[key] {
		return fmt.Errorf("%w: partition %d of topic %q is named twice in this request", protocol.ErrInvalidRequest, index, topic)
	}
	all[key] = true
	return nil
}
