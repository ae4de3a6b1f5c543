package controller_test

import (
	"fmt"
	"math"
	"testing"

	"barnabas/core/protocol"
)

// setConfig sets the config on a resource, or deletes it if value is empty.
func (r *harness) setConfig(kind int8, resourceName, value string) {
	m := &protocol.ConfigRecord{ResourceType: kind, ResourceName: resourceName, Name: "unclean.leader.election.enable"}
	if value != "" {
		m.Value = protocol.String(value)
	}
	r.append([]protocol.Record{{Message: m}})
}

// TestATopicMayLoseRecords fences the only ISR member, and checks the leader under various configs.
func TestATopicMayLoseRecords(t *testing.T) {
	const ofTopic, ofBroker = 2, 4
	for _, c := range []struct {
		name string
		set  func(*harness)
		want string
	}{
		{"default", func(*harness) {}, "-1 []"},
		{"enabled for the topic", func(r *harness) { r.setConfig(ofTopic, "t", "true") }, "2 [2]"},
		{"enabled for all topics", func(r *harness) { r.setConfig(ofBroker, "", "true") }, "2 [2]"},
		{"enabled for all topics but this one", func(r *harness) { r.setConfig(ofBroker, "", "true"); r.setConfig(ofTopic, "t", "false") }, "-1 []"},
		{"enabled for another topic", func(r *harness) { r.setConfig(ofTopic, "u", "true") }, "-1 []"},
		{"enabled and deleted again", func(r *harness) { r.setConfig(ofTopic, "t", "true"); r.setConfig(ofTopic, "t", "") }, "-1 []"},
	} {
		r := newHarness(t, 3)
		r.create(assigned("t", []int32{1, 2}))
		r.create(assigned("u", []int32{3, 2}))
		r.setISR(0, 1)
		r.append(r.c.Fence(1))
		c.set(r)
		r.append(r.c.ElectUnclean(math.MaxInt))
		p := r.partition("t", 0)
		if got := fmt.Sprint(p.Leader, " ", p.ISR); got != c.want {
			t.Errorf("%s: got leader %s, want %s", c.name, got, c.want)
		}
		if p := r.partition("u", 0); p.Leader != 3 || p.LeaderEpoch != 0 {
			t.Errorf("%s: the leader of a healthy partition changed: %+v", c.name, p)
		}
	}
}

func TestEmptyReplicasAreElectedOnlyUncleanly(t *testing.T) {
	r := newHarness(t, 2)
	r.create(assigned("t", []int32{1, 2}))
	r.append(r.c.Fence(1))
	r.append(r.c.Fence(2))
	r.restart(1, 8, false)
	r.restart(2, 9, false)
	for _, c := range [][2]string{{"false", "-1[]"}, {"true", "1[1]"}} {
		r.setConfig(2, "t", c[0])
		if r.append(r.c.ElectUnclean(math.MaxInt)); r.leaderAndISR() != c[1] {
			t.Errorf("unclean.leader.election.enable=%s: got %s, want %s", c[0], r.leaderAndISR(), c[1])
		}
	}
}
