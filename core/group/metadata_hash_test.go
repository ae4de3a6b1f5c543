package group

import (
	"testing"

	"barnabas/core/protocol"
)

// twoTopics are the topics a and b, which have so many partitions.
type twoTopics struct {
	Topics
	id         byte
	partitions int32
}

func (two twoTopics) Topic(name string) (protocol.UUID, int32) {
	return protocol.UUID{two.id, name[0]}, two.partitions
}

// If the hash stayed, the group would never be given the new partitions.
func TestTheHashChangesWhenTwoTopicsGrowAtOnce(t *testing.T) {
	both := func(f func(string)) { f("a"); f("b") }
	for id := range byte(100) {
		for partitions := int32(1); partitions < 20; partitions++ {
			if metadataHash(twoTopics{id: id, partitions: partitions}, both) == metadataHash(twoTopics{id: id, partitions: partitions + 1}, both) {
				t.Fatalf("topics %d grow from %d partitions by one, and the hash stays", id, partitions)
			}
		}
	}
}
