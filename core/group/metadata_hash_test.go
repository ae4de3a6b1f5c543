package group

import (
	"testing"

	"barnabas/core/protocol"
)

// twoTopics holds the partition counts of topics a and b.
type twoTopics struct {
	Topics
	id         byte
	partitions int32
}

func (two twoTopics) Topic(name string) (protocol.UUID, int32) {
	return protocol.UUID{two.id, name[0]}, two.partitions
}

// If the hash did not change, the new partitions would never be assigned.
func TestTheHashChangesWhenTwoTopicsGrowAtOnce(t *testing.T) {
	both := func(f func(string)) { f("a"); f("b") }
	for id := range byte(100) {
		for partitions := int32(1); partitions < 20; partitions++ {
			if metadataHash(twoTopics{id: id, partitions: partitions}, both) == metadataHash(twoTopics{id: id, partitions: partitions + 1}, both) {
				t.Fatalf("topics %d: the hash did not change when both grew from %d partitions by one", id, partitions)
			}
		}
	}
}
