package linearizability

import (
	"strings"
	"testing"
	"time"
)

// topicRequest returns a request. The tests assign times that make the requests sequential.
func topicRequest(what TopicRequestKind, outcome Outcome, told TopicState) TopicRequest {
	return TopicRequest{Kind: what, Outcome: outcome, State: told}
}

func TestTopicsAreChecked(t *testing.T) {
	a, b := TopicState{ID: "a", Partitions: 2}, TopicState{ID: "b", Partitions: 1, Setting: "5"}
	gone := func(r TopicRequest) TopicRequest { r.NotFound = true; return r }
	for name, c := range map[string]struct {
		want    Verdict
		history []TopicRequest
	}{
		"made, seen, deleted, made anew": {Linearizable, []TopicRequest{
			topicRequest(CreateTopic, OK, a), topicRequest(CountTopic, OK, a), topicRequest(CreateTopic, Conflict, b), topicRequest(DeleteTopic, OK, TopicState{ID: "a"}),
			gone(topicRequest(CountTopic, Conflict, TopicState{})), topicRequest(CreateTopic, OK, b), topicRequest(DescribeTopic, OK, b), topicRequest(DeleteTopic, Conflict, TopicState{ID: "a"}),
		}},
		"made twice":               {Illegal, []TopicRequest{topicRequest(CreateTopic, OK, a), topicRequest(CreateTopic, OK, b)}},
		"there though deleted":     {Illegal, []TopicRequest{topicRequest(CreateTopic, OK, a), topicRequest(DeleteTopic, OK, TopicState{}), topicRequest(CountTopic, OK, a)}},
		"not there though made":    {Illegal, []TopicRequest{topicRequest(CreateTopic, OK, a), gone(topicRequest(CountTopic, Conflict, TopicState{}))}},
		"the setting of the last":  {Illegal, []TopicRequest{topicRequest(CreateTopic, OK, b), topicRequest(DeleteTopic, OK, TopicState{}), topicRequest(CreateTopic, OK, a), topicRequest(DescribeTopic, OK, b)}},
		"grown":                    {Linearizable, []TopicRequest{topicRequest(CreateTopic, OK, a), topicRequest(GrowTopic, OK, TopicState{Partitions: 3}), topicRequest(GrowTopic, Conflict, TopicState{Partitions: 3}), topicRequest(CountTopic, OK, TopicState{ID: "a", Partitions: 3})}},
		"grown to fewer":           {Illegal, []TopicRequest{topicRequest(CreateTopic, OK, a), topicRequest(GrowTopic, OK, TopicState{Partitions: 1})}},
		"not grown, without need":  {Illegal, []TopicRequest{topicRequest(CreateTopic, OK, a), topicRequest(GrowTopic, Conflict, TopicState{Partitions: 3})}},
		"altered":                  {Linearizable, []TopicRequest{topicRequest(CreateTopic, OK, a), topicRequest(AlterTopic, OK, TopicState{Setting: "7"}), topicRequest(DescribeTopic, OK, TopicState{Setting: "7"})}},
		"altered to no effect":     {Illegal, []TopicRequest{topicRequest(CreateTopic, OK, a), topicRequest(AlterTopic, OK, TopicState{Setting: "7"}), topicRequest(DescribeTopic, OK, TopicState{})}},
		"maybe made, and it was":   {Linearizable, []TopicRequest{topicRequest(CreateTopic, Unknown, TopicState{Partitions: 2}), topicRequest(CountTopic, OK, a), topicRequest(DeleteTopic, OK, TopicState{ID: "a"})}},
		"maybe made, and not yet":  {Linearizable, []TopicRequest{topicRequest(CreateTopic, Unknown, TopicState{Partitions: 2}), gone(topicRequest(CountTopic, Conflict, TopicState{})), topicRequest(CountTopic, OK, a)}},
		"maybe made, another size": {Illegal, []TopicRequest{topicRequest(CreateTopic, Unknown, TopicState{Partitions: 1}), topicRequest(CountTopic, OK, a)}},
	} {
		for i := range c.history {
			r := &c.history[i]
			r.Client, r.Call, r.Return = uint32(i), int64(10*i), int64(10*i+5)
			if r.Outcome == Unknown {
				r.Return = Never
			}
		}
		if got := LinearizeTopic(c.history, time.Minute); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestATopicsHistoryEndsWithWhatDoesNotFit(t *testing.T) {
	a := TopicState{ID: "a", Partitions: 2}
	history := []TopicRequest{topicRequest(CreateTopic, OK, a), topicRequest(CountTopic, OK, a), topicRequest(CreateTopic, OK, TopicState{ID: "b"}), topicRequest(DeleteTopic, OK, TopicState{})}
	for i := range history {
		history[i].Call, history[i].Return = int64(10*i), int64(10*i+5)
	}
	text := strings.TrimSpace(DescribeTopicHistory(history, time.Minute))
	if lines := strings.Split(text, "\n"); len(lines) != 3 || !strings.Contains(lines[2], "make {ID:b") {
		t.Error(text)
	}
}
