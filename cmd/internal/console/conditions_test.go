package console

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
)

func TestProblemsIncludeWhatBrokersReport(t *testing.T) {
	t.Parallel()
	f := newFixture(t, brokertest.Start(t, "offsets.topic.num.partitions=1", "producer.state.max.entries=1").Address())
	f.createTopic("orders", 1)
	if got := await[clusterView](f, "cluster", nil).Problems; got != nil {
		t.Errorf("a new broker: got %+v, want no problem", got)
	}
	f.must(f.client().ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 5, -1)
	f.must(f.admin().CommitAllOffsets(t.Context(), "billing", offsets))

	got := await[clusterView](f, "cluster", nil).Problems
	for _, want := range []string{`group "billing" has an offset beyond the end of orders`, "is blocked (producer-limit)"} {
		if !slices.ContainsFunc(got, func(p problem) bool { return strings.Contains(p.Text, want) }) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}

func TestProblemsOfOneKindAreBounded(t *testing.T) {
	v := clusterView{Quorum: &quorum{}, Storage: &storageHealth{}}
	v.Topics = slices.Repeat([]topicSummary{{Name: "a", Partitions: 3, UnderReplicated: 2}}, maxProblemLines+2)
	v.Topics = append(v.Topics, topicSummary{Name: "b", Partitions: 3, Offline: 1})
	got := v.findProblems(&brokerConditions{})[maxProblemLines-1:]
	want := []problem{
		{"under-replicated", "2 of 3 under-replicated", "a", false},
		{"under-replicated", "and 2 more", "", false},
		{"partition-offline", "1 of 3 offline", "b", true},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestCopyIsNotUnderReplicated(t *testing.T) {
	copying := partition{Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}}
	lagging := copying
	lagging.Partition = 1
	sample := &topology{
		brokers: []*broker{{ID: 1}, {ID: 2}},
		topics:  []*topic{{name: "a", partitions: []partition{copying, lagging}}},
		adding:  map[partitionID]int{{"a", 0}: 1},
	}
	if got := summarizeTopics(sample, &disks{}, &throughput{})[0].UnderReplicated; got != 1 {
		t.Errorf("under-replicated partitions: got %d, want 1", got)
	}
}
