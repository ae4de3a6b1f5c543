package controller_test

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/core/protocol"
)

// elect requests an election, for all partitions if none are given, and returns the results and the
// leaders.
func (r *harness) elect(election int8, partitions ...int32) string {
	m := protocol.NewElectLeadersRequest()
	m.ElectionType, m.TopicPartitions = election, nil
	if partitions != nil {
		m.TopicPartitions = []protocol.ElectLeadersTopicPartitions{{Topic: "t", Partitions: partitions}}
	}
	records, response := r.c.ElectLeaders(m)
	r.append(records)
	text := ""
	if response.ErrorCode != protocol.ErrNone {
		text = response.ErrorCode.Error()
	}
	for _, topic := range response.ReplicaElectionResults {
		for _, row := range topic.PartitionResult {
			text += fmt.Sprintf("%s-%d %s, ", topic.Topic, row.PartitionId, strings.Split(row.ErrorCode.Error(), ":")[0])
		}
	}
	text += "led by"
	for _, p := range r.c.Image().Topics.At("t").Partitions.All {
		text += fmt.Sprintf(" %d(%d)", p.Leader, p.LeaderEpoch)
	}
	return text
}

// setISR writes a partition's ISR.
func (r *harness) setISR(partition int32, isr ...int32) {
	change := protocol.NewPartitionChangeRecord()
	change.PartitionId, change.TopicId, change.Isr = partition, r.partition("t", partition).TopicID, isr
	r.append([]protocol.Record{{Message: change, Version: 1}})
}

func TestPreferredElections(t *testing.T) {
	r := newHarness(t, 3)
	r.create(assigned("t", []int32{1, 2}, []int32{2, 1}, []int32{3, 1}))
	f := func(when, want string, partitions ...int32) {
		t.Helper()
		if got := r.elect(0, partitions...); got != want {
			t.Errorf("%s:\n%s, want\n%s", when, got, want)
		}
	}
	f("all preferred leaders lead", "led by 1(0) 2(0) 3(0)")
	f("one named partition", "t-1 ELECTION_NOT_NEEDED, led by 1(0) 2(0) 3(0)", 1)
	f("unknown partition", "t-3 UNKNOWN_TOPIC_OR_PARTITION, led by 1(0) 2(0) 3(0)", 3)
	r.register(1)
	f("1 is fenced", "t-0 PREFERRED_LEADER_NOT_AVAILABLE, led by 2(1) 2(0) 3(0)")
	r.setISR(0, 2)
	r.append(r.c.Unfence(1))
	f("1 is back and not in sync", "t-0 PREFERRED_LEADER_NOT_AVAILABLE, led by 2(1) 2(0) 3(0)")
	r.setISR(0, 2, 1)
	f("1 is in sync again, and the partition is named twice", "t-0 NONE, t-0 NONE, led by 1(2) 2(0) 3(0)", 0, 0)
	if isr := r.partition("t", 0).ISR; len(isr) != 2 {
		t.Errorf("the ISR is %v afterwards", isr)
	}
	if got := r.elect(2); !strings.HasPrefix(got, "INVALID_REQUEST") {
		t.Errorf("unknown election type: got %s", got)
	}
}

func TestUncleanElections(t *testing.T) {
	r := newHarness(t, 3)
	r.create(assigned("t", []int32{1, 2}, []int32{3, 2}))
	f := func(when, want string, partitions ...int32) {
		t.Helper()
		if got := r.elect(1, partitions...); got != want {
			t.Errorf("%s:\n%s, want\n%s", when, got, want)
		}
	}
	r.setISR(0, 1)
	f("all have leaders", "t-0 ELECTION_NOT_NEEDED, led by 1(0) 3(0)", 0)
	r.register(1)
	if got, want := r.elect(0, 0), "t-0 PREFERRED_LEADER_NOT_AVAILABLE, led by -1(1) 3(0)"; got != want {
		t.Errorf("preferred election without an eligible replica: got %s, want %s", got, want)
	}
	f("the only ISR member is fenced", "t-0 NONE, led by 2(2) 3(0)")
	if p := r.partition("t", 0); fmt.Sprint(p.ISR) != "[2]" {
		t.Errorf("the ISR has an incomplete replica: %v", p.ISR)
	}
	r.register(2)
	r.register(3)
	f("all brokers are fenced", "t-0 ELIGIBLE_LEADERS_NOT_AVAILABLE, t-1 ELIGIBLE_LEADERS_NOT_AVAILABLE, led by -1(3) -1(1)")
}
