package controller_test

import (
	"fmt"
	"math"
	"testing"

	"barnabas/core/protocol"
)

// set gives a resource a setting; "": takes it away.
func (r *rig) set(kind int8, of, value string) {
	m := &protocol.ConfigRecord{ResourceType: kind, ResourceName: of, Name: "unclean.leader.election.enable"}
	if value != "" {
		m.Value = protocol.String(value)
	}
	r.append([]protocol.Record{{Message: m}})
}

// TestATopicMayLoseRecords takes the only broker in sync away, and looks who leads under which settings.
func TestATopicMayLoseRecords(t *testing.T) {
	const ofTopic, ofBroker = 2, 4
	for _, c := range []struct {
		name string
		set  func(*rig)
		want string
	}{
		{"as it is", func(*rig) {}, "-1 []"},
		{"the topic may", func(r *rig) { r.set(ofTopic, "t", "true") }, "2 [2]"},
		{"all may", func(r *rig) { r.set(ofBroker, "", "true") }, "2 [2]"},
		{"all but this one", func(r *rig) { r.set(ofBroker, "", "true"); r.set(ofTopic, "t", "false") }, "-1 []"},
		{"another one", func(r *rig) { r.set(ofTopic, "u", "true") }, "-1 []"},
		{"not any more", func(r *rig) { r.set(ofTopic, "t", "true"); r.set(ofTopic, "t", "") }, "-1 []"},
	} {
		r := newRig(t, 3)
		r.create(assigned("t", []int32{1, 2}))
		r.create(assigned("u", []int32{3, 2}))
		r.setISR(0, 1)
		r.append(r.c.Fence(1))
		c.set(r)
		r.append(r.c.ElectUnclean(math.MaxInt))
		p := r.partition("t", 0)
		if got := fmt.Sprint(p.Leader, " ", p.ISR); got != c.want {
			t.Errorf("%s: led by %s, want %s", c.name, got, c.want)
		}
		if p := r.partition("u", 0); p.Leader != 3 || p.LeaderEpoch != 0 {
			t.Errorf("%s: a partition that had a leader has another one: %+v", c.name, p)
		}
	}
}
