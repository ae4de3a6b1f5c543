package group

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/protocol"
)

// generateAssignmentInput generates members with subscriptions and previous assignments. These may
// include deleted partitions and topics that the member does not subscribe to.
func generateAssignmentInput(t *rapid.T) *assignmentInput {
	p := &assignmentInput{assignor: rapid.SampledFrom([]string{AssignorUniform, AssignorRange}).Draw(t, "assignor")}
	for i := range rapid.IntRange(1, 4).Draw(t, "topics") {
		p.topics = append(p.topics, topicInput{id: protocol.UUID{byte(i + 1)}, partitions: rapid.Int32Range(1, 9).Draw(t, "partitions")})
	}
	same := rapid.Bool().Draw(t, "same subscription")
	taken := make(map[topicPartition]bool)
	for n := range rapid.IntRange(1, 6).Draw(t, "members") {
		var before []topicPartition
		for range rapid.IntRange(0, 8).Draw(t, "had") {
			had := topicPartition{topic: protocol.UUID{byte(rapid.IntRange(1, 5).Draw(t, "topic"))}, partition: rapid.Int32Range(0, 10).Draw(t, "partition")}
			if !taken[had] {
				taken[had] = true
				before = append(before, had)
			}
		}
		p.members = append(p.members, memberInput{id: fmt.Sprint(n), previous: newSortedSet(before)})
		for i := range p.topics {
			if same || rapid.Bool().Draw(t, "reads") {
				p.topics[i].subscribers = append(p.topics[i].subscribers, n)
			}
		}
	}
	return p
}

func TestAssignors(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := generateAssignmentInput(t)
		solution := p.assignConsumer()
		owners := make(map[topicPartition]int)
		for member, has := range solution {
			for _, got := range has {
				if other, taken := owners[got]; taken {
					t.Fatalf("members %d and %d are both assigned %v", other, member, got)
				}
				owners[got] = member
			}
		}
		for _, topic := range p.topics {
			for partition := range topic.partitions {
				owner, given := owners[topicPartition{topic: topic.id, partition: partition}]
				if given != (len(topic.subscribers) > 0) || given && !slices.Contains(topic.subscribers, owner) {
					t.Fatalf("partition %d of a topic with subscribers %v: owner %d, assigned: %t", partition, topic.subscribers, owner, given)
				}
				for _, reader := range topic.subscribers {
					if p.assignor == AssignorUniform && len(solution[owner])-len(solution[reader]) > 1 {
						t.Fatalf("unbalanced: member %d has %d partitions, and could take some from member %d, which has %d", reader, len(solution[reader]), owner, len(solution[owner]))
					}
				}
			}
		}
		for i := range p.members {
			p.members[i].previous = solution[i]
		}
		if again := p.assignConsumer(); !slices.EqualFunc(again, solution, partitionSet.equal) {
			t.Fatalf("assignment changed without a reason: from %v to %v", solution, again)
		}
	})
}

// Members with the same subscription get the same range of each topic. A static member keeps its
// range regardless of its member ID.
func TestRangesCanBeJoined(t *testing.T) {
	p := &assignmentInput{assignor: AssignorRange, members: []memberInput{{id: "a"}, {id: "b", instanceID: protocol.String("2")}, {id: "c", instanceID: protocol.String("1")}}}
	for i := range 2 {
		p.topics = append(p.topics, topicInput{id: protocol.UUID{byte(i)}, partitions: 7, subscribers: []int{0, 1, 2}})
	}
	for member, want := range [][]int32{{5, 6}, {3, 4}, {0, 1, 2}} {
		forEachTopic(p.assignConsumer()[member], func(topic protocol.UUID, partitions partitionSet) {
			if !slices.Equal(partitionIndexes(partitions), want) {
				t.Errorf("member %d: got partitions %v of topic %d, want %v", member, partitionIndexes(partitions), topic[0], want)
			}
		})
	}
}
