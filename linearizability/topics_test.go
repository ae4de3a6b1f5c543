package linearizability

import (
	"strings"
	"testing"
	"time"
)

// asked returns a request. The tests assign times that make the requests sequential.
func asked(what TopicDeed, outcome Outcome, told TopicState) TopicRequest {
	return TopicRequest{What: what, Outcome: outcome, Told: told}
}

func TestTopicsAreJudged(t *testing.T) {
	a, b := TopicState{ID: "a", Partitions: 2}, TopicState{ID: "b", Partitions: 1, Setting: "5"}
	gone := func(r TopicRequest) TopicRequest { r.Gone = true; return r }
	for name, c := range map[string]struct {
		want    Verdict
		history []TopicRequest
	}{
		"made, seen, deleted, made anew": {Linearizable, []TopicRequest{
			asked(MakeTopic, OK, a), asked(CountTopic, OK, a), asked(MakeTopic, Conflict, b), asked(DeleteTopic, OK, TopicState{ID: "a"}),
			gone(asked(CountTopic, Conflict, TopicState{})), asked(MakeTopic, OK, b), asked(DescribeTopic, OK, b), asked(DeleteTopic, Conflict, TopicState{ID: "a"}),
		}},
		"made twice":               {Illegal, []TopicRequest{asked(MakeTopic, OK, a), asked(MakeTopic, OK, b)}},
		"there though deleted":     {Illegal, []TopicRequest{asked(MakeTopic, OK, a), asked(DeleteTopic, OK, TopicState{}), asked(CountTopic, OK, a)}},
		"not there though made":    {Illegal, []TopicRequest{asked(MakeTopic, OK, a), gone(asked(CountTopic, Conflict, TopicState{}))}},
		"the setting of the last":  {Illegal, []TopicRequest{asked(MakeTopic, OK, b), asked(DeleteTopic, OK, TopicState{}), asked(MakeTopic, OK, a), asked(DescribeTopic, OK, b)}},
		"grown":                    {Linearizable, []TopicRequest{asked(MakeTopic, OK, a), asked(GrowTopic, OK, TopicState{Partitions: 3}), asked(GrowTopic, Conflict, TopicState{Partitions: 3}), asked(CountTopic, OK, TopicState{ID: "a", Partitions: 3})}},
		"grown to fewer":           {Illegal, []TopicRequest{asked(MakeTopic, OK, a), asked(GrowTopic, OK, TopicState{Partitions: 1})}},
		"not grown, without need":  {Illegal, []TopicRequest{asked(MakeTopic, OK, a), asked(GrowTopic, Conflict, TopicState{Partitions: 3})}},
		"altered":                  {Linearizable, []TopicRequest{asked(MakeTopic, OK, a), asked(AlterTopic, OK, TopicState{Setting: "7"}), asked(DescribeTopic, OK, TopicState{Setting: "7"})}},
		"altered to no effect":     {Illegal, []TopicRequest{asked(MakeTopic, OK, a), asked(AlterTopic, OK, TopicState{Setting: "7"}), asked(DescribeTopic, OK, TopicState{})}},
		"maybe made, and it was":   {Linearizable, []TopicRequest{asked(MakeTopic, Unknown, TopicState{Partitions: 2}), asked(CountTopic, OK, a), asked(DeleteTopic, OK, TopicState{ID: "a"})}},
		"maybe made, and not yet":  {Linearizable, []TopicRequest{asked(MakeTopic, Unknown, TopicState{Partitions: 2}), gone(asked(CountTopic, Conflict, TopicState{})), asked(CountTopic, OK, a)}},
		"maybe made, another size": {Illegal, []TopicRequest{asked(MakeTopic, Unknown, TopicState{Partitions: 1}), asked(CountTopic, OK, a)}},
	} {
		for i := range c.history {
			r := &c.history[i]
			r.Client, r.Call, r.Return = uint32(i), int64(10*i), int64(10*i+5)
			if r.Outcome == Unknown {
				r.Return = Never
			}
		}
		if got := JudgeTopic(c.history, time.Minute); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestATopicsHistoryEndsWithWhatDoesNotFit(t *testing.T) {
	a := TopicState{ID: "a", Partitions: 2}
	history := []TopicRequest{asked(MakeTopic, OK, a), asked(CountTopic, OK, a), asked(MakeTopic, OK, TopicState{ID: "b"}), asked(DeleteTopic, OK, TopicState{})}
	for i := range history {
		history[i].Call, history[i].Return = int64(10*i), int64(10*i+5)
	}
	text := strings.TrimSpace(DescribeTopicHistory(history, time.Minute))
	if lines := strings.Split(text, "\n"); len(lines) != 3 || !strings.Contains(lines[2], "make {ID:b") {
		t.Error(text)
	}
}
