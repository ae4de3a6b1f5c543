package group

import (
	"testing"

	"barnabas/core/protocol"
)

// stream(8 partitions).selectKey().join(table of 2).groupBy().count(): Kafka's streams protocol
// gives the last repartition topic 8 partitions, and the classic client gives it 2.
func TestRepartitionCountsAfterAJoin(t *testing.T) {
	for _, last := range []string{"a-before", "z-after"} {
		topology := topologyOf(testTopology(
			testSubtopology{SubtopologyId: "0", SourceTopics: []string{"stream"}, RepartitionSinkTopics: []string{"joined"}},
			testSubtopology{
				SubtopologyId: "1", SourceTopics: []string{"table"}, RepartitionSinkTopics: []string{last},
				RepartitionSourceTopics: []testTopicInfo{{Name: "joined"}},
				CopartitionGroups: []protocol.StreamsGroupHeartbeatCopartitionGroup{
					{SourceTopics: []int16{0}, RepartitionSourceTopics: []int16{0}},
				},
			},
			testSubtopology{SubtopologyId: "2", RepartitionSourceTopics: []testTopicInfo{{Name: last}}},
		))
		for _, c := range []struct {
			joined, existing, want int32
			ready                  bool
		}{
			{2, 0, 8, false}, {2, 8, 8, true}, {2, 2, 2, true}, {2, 1, 8, false}, {2, 9, 8, false}, {8, 8, 0, false},
		} {
			w := newWorld(t)
			w.make("stream", 8)
			w.make("table", 2)
			w.make("joined", c.joined)
			w.make(last, c.existing)
			l := newLayout(topology, w)
			if got := l.of("2").tasks; l.isReady() != c.ready || c.want > 0 && got != c.want || l.of("1").tasks != 2 {
				t.Errorf("%s, %+v: got %d partitions, status %v", last, c, got, l.problem)
			}
		}
	}
}
