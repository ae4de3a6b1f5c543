package records

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/protocol"
)

// TestContact checks the connectivity messages as three brokers fail and return.
func TestContact(t *testing.T) {
	m, leaders := newAssignment(), []int32{1, 2}
	m.setAssigned(map[string][]int32{"orders": {0, 1}}, true)
	tracker := &brokerTracker{}
	c := connectivity{tracker: tracker, assignment: m, leaderOf: func(_ string, partition int32) int32 { return leaders[partition] }}
	broker := func(id int32) kgo.BrokerMetadata { return kgo.BrokerMetadata{NodeID: id, Host: "b", Port: id} }
	away := func(id int32) { tracker.OnBrokerConnect(broker(id), 0, nil, errors.New("gone")) }
	fetched := func(id int32) { tracker.OnBrokerRead(broker(id), protocol.KeyFetch, 1, 0, 0, nil) }
	later := time.Now().Add(time.Hour)
	for _, step := range []struct {
		what string
		do   func()
		now  time.Time
		want string
	}{
		{"all is well", func() { fetched(1); fetched(2) }, later, ""},
		{"a broker that has nothing to read is away", func() { away(3) }, later, ""},
		{"the first one has just gone", func() { away(1) }, time.Now(), ""},
		{"it stays away", func() { away(1) }, later, "cannot reach b:1: gone; retrying"},
		{"another one answers", func() { fetched(2) }, later, ""},
		{"that is away, too", func() { away(2) }, later, ""},
		{"and back", func() { fetched(2) }, later, ""},
		{"it leads all", func() { leaders[0] = 2 }, later, "the partitions of b:1 have moved to other leaders"},
		{"and goes", func() { away(2) }, later, "cannot reach b:2: gone; retrying"},
		{"and is back", func() { fetched(2) }, later, "b:2 is reachable again"},
		{"nothing is new", func() {}, later, ""},
	} {
		step.do()
		if got := c.statusChange(c.unreachableLeader(), step.now); got != step.want {
			t.Errorf("%s: %q, want %q", step.what, got, step.want)
		}
	}
}

// TestIdleMemberReportsEachReasonOnce checks that a group member reports each reason for being idle once.
func TestIdleMemberReportsEachReasonOnce(t *testing.T) {
	m := newAssignment()
	assigned := func(partitions ...int32) func() {
		return func() {
			m.setAssigned(map[string][]int32{"orders": partitions}, true)
			m.joined = true
		}
	}
	for _, step := range []struct {
		what  string
		do    func()
		later time.Duration
		want  string
	}{
		{"nothing has come", func() {}, 0, "joining group billing; "},
		{"nor later", func() {}, time.Hour, ""},
		{"it has joined, and may get partitions yet", assigned(), 0, ""},
		{"it got none", func() {}, time.Hour, "all partitions are assigned to other members of group billing; "},
		{"nor later", func() {}, time.Hour, ""},
		{"one has left", assigned(1), 0, ""},
		{"and is back", func() { m.setAssigned(map[string][]int32{"orders": {1}}, false) }, time.Hour, "all partitions are assigned to other members of group billing; "},
	} {
		step.do()
		if got := m.statusChange("billing", time.Now().Add(step.later)); !strings.HasPrefix(got, step.want) || (got == "") != (step.want == "") {
			t.Errorf("%s: %q, want %q", step.what, got, step.want)
		}
	}
}
