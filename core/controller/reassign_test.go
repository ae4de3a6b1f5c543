package controller_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// reassign reassigns t-0 to the replicas, or cancels if there are none, and returns the result.
func (r *harness) reassign(replicas ...int32) string {
	return r.reassignAll(protocol.ReassignablePartition{Replicas: replicas})
}

func (r *harness) reassignAll(partitions ...protocol.ReassignablePartition) string {
	m := protocol.NewAlterPartitionReassignmentsRequest()
	m.Topics = []protocol.ReassignableTopic{{Name: "t", Partitions: partitions}}
	records, response := r.c.AlterPartitionReassignments(m)
	r.append(records)
	var codes []string
	for _, row := range response.Responses[0].Partitions {
		codes = append(codes, strings.Split(row.ErrorCode.Error(), ":")[0])
	}
	return strings.Join(codes, " ")
}

// alterISR requests this ISR as the leader of t-0, and returns the result.
func (r *harness) alterISR(isr ...int32) string { return r.alterISRAt(r.partition("t", 0), isr) }

func (r *harness) alterISRAt(p *metadata.Partition, isr []int32) string {
	row := protocol.AlterPartitionRequestPartitionData{PartitionIndex: p.ID, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch}
	for _, id := range isr {
		row.NewIsrWithEpochs = append(row.NewIsrWithEpochs, protocol.BrokerState{BrokerId: id, BrokerEpoch: r.c.Image().Brokers.At(id).Epoch})
	}
	m := &protocol.AlterPartitionRequest{BrokerId: p.Leader, BrokerEpoch: r.c.Image().Brokers.At(p.Leader).Epoch}
	m.Topics = []protocol.AlterPartitionRequestTopicData{{TopicId: p.TopicID, Partitions: []protocol.AlterPartitionRequestPartitionData{row}}}
	records, response := r.c.AlterPartition(m)
	r.append(records)
	return strings.Split(response.Topics[0].Partitions[0].ErrorCode.Error(), ":")[0]
}

// describePartition describes the state of t-0.
func (r *harness) describePartition() string {
	p := r.partition("t", 0)
	text := fmt.Sprintf("%v in sync %v led by %d(%d)", p.Replicas, p.ISR, p.Leader, p.LeaderEpoch)
	if len(p.Adding) > 0 {
		text += fmt.Sprintf(" adding %v", p.Adding)
	}
	if len(p.Removing) > 0 {
		text += fmt.Sprintf(" removing %v", p.Removing)
	}
	for i, d := range p.Directories {
		if int32(d[15]) != p.Replicas[i] {
			text += fmt.Sprintf(" WRONG DIRECTORIES %v", p.Directories)
		}
	}
	return text
}

// step is an action on t-0, with the expected result and partition state.
type step struct {
	what, response, want string
	do                   func(r *harness) string
}

func stepWith(f func(r *harness, ids ...int32) string, ids ...int32) func(*harness) string {
	return func(r *harness) string { return f(r, ids...) }
}

func TestMovingAPartition(t *testing.T) {
	move := func(ids ...int32) func(*harness) string { return stepWith((*harness).reassign, ids...) }
	inSync := func(ids ...int32) func(*harness) string { return stepWith((*harness).alterISR, ids...) }
	cancel := func(r *harness) string { return r.reassign() }
	fence := func(id int32) func(*harness) string {
		return func(r *harness) string { r.append(r.c.Fence(id)); return "" }
	}
	unfence := func(id int32) func(*harness) string {
		return func(r *harness) string { r.append(r.c.Unfence(id)); return "" }
	}
	heard := func(id int32) func(*harness) string {
		return func(r *harness) string {
			if r.c.OnHeartbeat(id) {
				r.append(r.c.CompleteReassignments())
			}
			return ""
		}
	}
	cfg := func(value string) func(*harness) string {
		return func(r *harness) string {
			r.append([]protocol.Record{{Message: &protocol.ConfigRecord{
				ResourceType: 2, ResourceName: "t", Name: "min.insync.replicas", Value: protocol.String(value),
			}}})
			return ""
		}
	}
	for name, c := range map[string]struct {
		from  []int32
		steps []step
	}{
		"from the leader to another broker": {[]int32{1, 2, 3}, []step{
			{"start", "NONE", "[4 2 3 1] in sync [1 2 3] led by 1(0) adding [4] removing [1]", move(4, 2, 3)},
			{"the new replica is in sync, and the leader is removed", "NEW_LEADER_ELECTED", "[4 2 3] in sync [4 2 3] led by 4(1)", inSync(4, 2, 3, 1)},
			{"nothing to cancel", "NO_REASSIGNMENT_IN_PROGRESS", "[4 2 3] in sync [4 2 3] led by 4(1)", cancel},
		}},
		"the leader stays, and its epoch rises when a replica goes": {[]int32{1, 2}, []step{
			{"start", "NONE", "[1 3 2] in sync [1 2] led by 1(0) adding [3] removing [2]", move(1, 3)},
			{"complete", "NONE", "[1 3] in sync [1 3] led by 1(1)", inSync(1, 3, 2)},
		}},
		"to one replica after the other": {[]int32{1}, []step{
			{"start", "NONE", "[2 3 1] in sync [1] led by 1(0) adding [2 3] removing [1]", move(2, 3)},
			{"one new replica is in sync", "NONE", "[2 3 1] in sync [2 1] led by 1(0) adding [2 3] removing [1]", inSync(2, 1)},
			{"both new replicas are in sync", "NEW_LEADER_ELECTED", "[2 3] in sync [2 3] led by 2(1)", inSync(2, 3, 1)},
		}},
		"another order is there at once": {[]int32{1, 2, 3}, []step{
			{"reorder", "NONE", "[3 1 2] in sync [1 2 3] led by 1(0)", move(3, 1, 2)},
			{"again", "NONE", "[3 1 2] in sync [1 2 3] led by 1(0)", move(3, 1, 2)},
		}},
		"fewer replicas, and those that stay are in sync": {[]int32{1, 2, 3}, []step{
			{"completes immediately", "NONE", "[2] in sync [2] led by 2(1)", move(2)},
		}},
		"fewer replicas, and one that stays may be dead": {[]int32{1, 2, 3}, []step{
			{"no heartbeat since the request", "NONE", "[2 3 1] in sync [1 2 3] led by 1(0) removing [1]", func(r *harness) string {
				r.c.AwaitAllHeartbeats()
				return r.reassign(2, 3)
			}},
			{"one heartbeat", "", "[2 3 1] in sync [1 2 3] led by 1(0) removing [1]", heard(2)},
			{"both heartbeats", "", "[2 3] in sync [2 3] led by 2(1)", heard(3)},
		}},
		"the one that stays may be dead, and is elected from the ELR": {[]int32{1, 2}, []step{
			{"require two", "", "[1 2] in sync [1 2] led by 1(0)", cfg("2")},
			{"the follower joins the ELR", "NONE", "[1 2] in sync [1] led by 1(0)", inSync(1)},
			{"start", "NONE", "[2 1] in sync [1] led by 1(0) removing [1]", func(r *harness) string {
				r.c.AwaitAllHeartbeats()
				return r.reassign(2)
			}},
			{"fence the leader", "", "[2 1] in sync [2] led by 2(1) removing [1]", fence(1)},
			{"another broker's heartbeat", "", "[2 1] in sync [2] led by 2(1) removing [1]", heard(3)},
			{"its heartbeat", "", "[2] in sync [2] led by 2(2)", heard(2)},
		}},
		"fewer replicas, and one that stays is away": {[]int32{1, 2, 3}, []step{
			{"fence the remaining replica", "", "[1 2 3] in sync [1 3] led by 1(0)", fence(2)},
			{"start", "NONE", "[2 3 1] in sync [1 3] led by 1(0) removing [1]", move(2, 3)},
			{"unfence it", "", "[2 3 1] in sync [1 3] led by 1(0) removing [1]", unfence(2)},
			{"it is in sync", "NEW_LEADER_ELECTED", "[2 3] in sync [2 3] led by 2(1)", inSync(2, 3, 1)},
		}},
		"away from a broker that is dead": {[]int32{1, 2, 3}, []step{
			{"fence the leader", "", "[1 2 3] in sync [2 3] led by 2(1)", fence(1)},
			{"start", "NONE", "[2 3 4 1] in sync [2 3] led by 2(1) adding [4] removing [1]", move(2, 3, 4)},
			{"complete", "NONE", "[2 3 4] in sync [2 3 4] led by 2(2)", inSync(2, 3, 4)},
		}},
		"the leader dies, and the last one that was needed is in sync": {[]int32{1, 2, 3}, []step{
			{"fence one replica", "", "[1 2 3] in sync [1 3] led by 1(0)", fence(2)},
			{"start", "NONE", "[3 4 1 2] in sync [1 3] led by 1(0) adding [4] removing [1 2]", move(3, 4)},
			{"fence the leader", "", "[3 4 1 2] in sync [3] led by 3(1) adding [4] removing [1 2]", fence(1)},
			{"complete", "NONE", "[3 4] in sync [3 4] led by 3(2)", inSync(3, 4)},
		}},
		"given up": {[]int32{1, 2}, []step{
			{"start", "NONE", "[3 4 1 2] in sync [1 2] led by 1(0) adding [3 4] removing [1 2]", move(3, 4)},
			{"one new replica is in sync", "NONE", "[3 4 1 2] in sync [1 2 3] led by 1(0) adding [3 4] removing [1 2]", inSync(1, 2, 3)},
			{"back", "NONE", "[1 2] in sync [1 2] led by 1(1)", cancel},
		}},
		"given up when only new ones are in sync": {[]int32{1}, []step{
			{"start", "NONE", "[2 3 1] in sync [1] led by 1(0) adding [2 3] removing [1]", move(2, 3)},
			{"one new replica is in sync", "NONE", "[2 3 1] in sync [1 2] led by 1(0) adding [2 3] removing [1]", inSync(1, 2)},
			{"fence the old replica", "", "[2 3 1] in sync [2] led by 2(1) adding [2 3] removing [1]", fence(1)},
			{"cancel is rejected", "INVALID_REPLICA_ASSIGNMENT", "[2 3 1] in sync [2] led by 2(1) adding [2 3] removing [1]", cancel},
			{"reassign to the old replica", "NONE", "[1 2 3] in sync [2] led by 2(1) adding [2 3] removing [2 3]", move(1)},
			{"unfence the old replica", "", "[1 2 3] in sync [2] led by 2(1) adding [2 3] removing [2 3]", unfence(1)},
			{"the old replica is in sync", "NEW_LEADER_ELECTED", "[1] in sync [1] led by 1(2)", inSync(1, 2)},
		}},
		"elsewhere on the way": {[]int32{1, 2}, []step{
			{"start", "NONE", "[3 2 1] in sync [1 2] led by 1(0) adding [3] removing [1]", move(3, 2)},
			{"change the target", "NONE", "[4 2 3 1] in sync [1 2] led by 1(0) adding [4 3] removing [3 1]", move(4, 2)},
			{"complete", "NEW_LEADER_ELECTED", "[4 2] in sync [4 2] led by 4(1)", inSync(1, 4, 2)},
		}},
		"elsewhere on the way, and back": {[]int32{1, 2}, []step{
			{"start", "NONE", "[3 2 1] in sync [1 2] led by 1(0) adding [3] removing [1]", move(3, 2)},
			{"change the target", "NONE", "[4 2 3 1] in sync [1 2] led by 1(0) adding [4 3] removing [3 1]", move(4, 2)},
			{"cancel", "NONE", "[2 1] in sync [1 2] led by 1(1)", cancel},
		}},
		"back on the way, by its former replicas": {[]int32{1, 2}, []step{
			{"start", "NONE", "[3 2 1] in sync [1 2] led by 1(0) adding [3] removing [1]", move(3, 2)},
			{"back", "NONE", "[1 2] in sync [1 2] led by 1(1)", move(1, 2)},
		}},
		"as many brokers have a record as min.insync.replicas says": {[]int32{1, 2, 3}, []step{
			{"min.insync.replicas=2", "", "[1 2 3] in sync [1 2 3] led by 1(0)", cfg("2")},
			{"fence one replica", "", "[1 2 3] in sync [1 3] led by 1(0)", fence(2)},
			{"fence another replica", "", "[1 2 3] in sync [1] led by 1(0)", fence(3)},
			{"start", "NONE", "[4 2 3 1] in sync [1] led by 1(0) adding [4] removing [1]", move(4, 2, 3)},
			{"the new replica would be the only ISR member", "NONE", "[4 2 3 1] in sync [1 4] led by 1(0) adding [4] removing [1]", inSync(1, 4)},
			{"min.insync.replicas=1", "", "[4 2 3 1] in sync [1 4] led by 1(0) adding [4] removing [1]", cfg("1")},
			{"CompleteReassignments", "", "[4 2 3] in sync [4] led by 4(1)", func(r *harness) string { r.append(r.c.CompleteReassignments()); return "" }},
		}},
		"what can't be": {[]int32{1, 2}, []step{
			{"no replicas", "INVALID_REPLICA_ASSIGNMENT", "[1 2] in sync [1 2] led by 1(0)", func(r *harness) string {
				return r.reassignAll(protocol.ReassignablePartition{Replicas: []int32{}})
			}},
			{"unknown broker", "INVALID_REPLICA_ASSIGNMENT", "[1 2] in sync [1 2] led by 1(0)", move(1, 9)},
			{"duplicate broker", "INVALID_REPLICA_ASSIGNMENT", "[1 2] in sync [1 2] led by 1(0)", move(1, 1)},
			{"unknown partition", "UNKNOWN_TOPIC_OR_PARTITION", "[1 2] in sync [1 2] led by 1(0)", func(r *harness) string {
				return r.reassignAll(protocol.ReassignablePartition{PartitionIndex: 1, Replicas: []int32{1}})
			}},
			{"duplicate partition", "NONE INVALID_REQUEST", "[3 2 1] in sync [1 2] led by 1(0) adding [3] removing [1]", func(r *harness) string {
				return r.reassignAll(protocol.ReassignablePartition{Replicas: []int32{3, 2}}, protocol.ReassignablePartition{Replicas: []int32{4, 2}})
			}},
			{"disallowed change of the replication factor", "INVALID_REPLICATION_FACTOR", "[3 2 1] in sync [1 2] led by 1(0) adding [3] removing [1]", func(r *harness) string {
				m := protocoltest.Reassign("t", 0, []int32{1, 2, 3}, time.Minute)
				m.AllowReplicationFactorChange = false
				records, response := r.c.AlterPartitionReassignments(m)
				r.append(records)
				return strings.Split(response.Responses[0].Partitions[0].ErrorCode.Error(), ":")[0]
			}},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newHarness(t, 4)
			r.create(assigned("t", c.from))
			for _, s := range c.steps {
				response := s.do(r)
				if got := r.describePartition(); response != s.response || got != s.want {
					t.Fatalf("%s: got %s\n     %s\nwant %s\n     %s", s.what, response, got, s.response, s.want)
				}
			}
		})
	}
}
