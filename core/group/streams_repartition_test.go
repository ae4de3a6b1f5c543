package group

import (
	"testing"

	"barnabas/core/protocol"
)

// stream(8 partitions).selectKey().join(table of 2).groupBy().count(): Kafka's streams protocol
// gives the last repartition topic 8 partitions, and the classic client gives it 2.
func TestRepartitionCountsAfterAJoin(t *testing.T) {
	for _, last := range []string{"a-before", "z-after"} {
		topology := topologyRecord(testTopology(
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
			w := newHarness(t)
			w.setPartitions("stream", 8)
			w.setPartitions("table", 2)
			w.setPartitions("joined", c.joined)
			w.setPartitions(last, c.existing)
			l := newConfiguredTopology(topology, w)
			if got := l.subtopology("2").numTasks; l.isReady() != c.ready || c.want > 0 && got != c.want || l.subtopology("1").numTasks != 2 {
				t.Errorf("%s, %+v: got %d partitions, status %v", last, c, got, l.status)
			}
		}
	}
}
