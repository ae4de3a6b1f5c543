package group

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/protocol"
)

// drawPuzzle draws members that read topics, and had partitions before: also such as are gone, and such as they don't read.
func drawPuzzle(t *rapid.T) *puzzle {
	p := &puzzle{assignor: rapid.SampledFrom([]string{AssignorUniform, AssignorRange}).Draw(t, "assignor")}
	for i := range rapid.IntRange(1, 4).Draw(t, "topics") {
		p.topics = append(p.topics, puzzleTopic{id: protocol.UUID{byte(i + 1)}, partitions: rapid.Int32Range(1, 9).Draw(t, "partitions")})
	}
	same := rapid.Bool().Draw(t, "all read the same")
	taken := make(map[place]bool)
	for n := range rapid.IntRange(1, 6).Draw(t, "members") {
		var before []place
		for range rapid.IntRange(0, 8).Draw(t, "had") {
			had := place{topic: protocol.UUID{byte(rapid.IntRange(1, 5).Draw(t, "topic"))}, partition: rapid.Int32Range(0, 10).Draw(t, "partition")}
			if !taken[had] {
				taken[had] = true
				before = append(before, had)
			}
		}
		p.members = append(p.members, puzzleMember{id: fmt.Sprint(n), before: newSortedSet(before)})
		for i := range p.topics {
			if same || rapid.Bool().Draw(t, "reads") {
				p.topics[i].readers = append(p.topics[i].readers, n)
			}
		}
	}
	return p
}

func TestAssignors(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := drawPuzzle(t)
		solution := p.solve()
		owners := make(map[place]int)
		for member, has := range solution {
			for _, got := range has {
				if other, taken := owners[got]; taken {
					t.Fatalf("members %d and %d both get %v", other, member, got)
				}
				owners[got] = member
			}
		}
		for _, topic := range p.topics {
			for partition := range topic.partitions {
				owner, given := owners[place{topic: topic.id, partition: partition}]
				if given != (len(topic.readers) > 0) || given && !slices.Contains(topic.readers, owner) {
					t.Fatalf("partition %d of a topic that %v read goes to %d (%t)", partition, topic.readers, owner, given)
				}
				for _, reader := range topic.readers {
					if p.assignor == AssignorUniform && len(solution[owner])-len(solution[reader]) > 1 {
						t.Fatalf("member %d has %d partitions, and %d could have some of its %d", reader, len(solution[reader]), owner, len(solution[owner]))
					}
				}
			}
		}
		for i := range p.members {
			p.members[i].before = solution[i]
		}
		if again := p.solve(); !slices.EqualFunc(again, solution, places.isSame) {
			t.Fatalf("nothing has changed, and %v becomes %v", solution, again)
		}
	})
}

// Members with the same topics get the same ranges of them. Who has a group.instance.id keeps its place whatever its member id is.
func TestRangesCanBeJoined(t *testing.T) {
	p := &puzzle{assignor: AssignorRange, members: []puzzleMember{{id: "a"}, {id: "b", instance: protocol.String("2")}, {id: "c", instance: protocol.String("1")}}}
	for i := range 2 {
		p.topics = append(p.topics, puzzleTopic{id: protocol.UUID{byte(i)}, partitions: 7, readers: []int{0, 1, 2}})
	}
	for member, want := range [][]int32{{5, 6}, {3, 4}, {0, 1, 2}} {
		forEachTopic(p.solve()[member], func(topic protocol.UUID, partitions places) {
			if !slices.Equal(partitionIndexes(partitions), want) {
				t.Errorf("member %d gets %v of topic %d, not %v", member, partitionIndexes(partitions), topic[0], want)
			}
		})
	}
}
