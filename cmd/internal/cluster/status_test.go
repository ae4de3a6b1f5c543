package cluster

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/core/protocol"
)

// TestShowCluster covers an unreachable broker, a leaderless partition and an under-replicated one.
func TestShowCluster(t *testing.T) {
	rack := "west"
	detail := func(n, leader int32, replicas, isr []int32) kadm.PartitionDetail {
		return kadm.PartitionDetail{Topic: "orders", Partition: n, Leader: leader, Replicas: replicas, ISR: isr}
	}
	view := newClusterStatus(kadm.Metadata{
		Cluster: "C", Controller: 1,
		Brokers: kadm.BrokerDetails{{NodeID: 2, Host: "b", Port: 2, Rack: &rack}, {NodeID: 1, Host: "::1", Port: 1}},
		Topics: kadm.TopicDetails{"orders": {Topic: "orders", Partitions: kadm.PartitionDetails{
			0: detail(0, 1, []int32{1, 2}, []int32{1, 2}), 1: detail(1, 1, []int32{1, 2}, []int32{1}), 2: detail(2, -1, []int32{2, 3}, nil),
		}}},
	})
	if view.isHealthy() {
		t.Error("that is called well")
	}
	view.brokers[1].Error = "cannot reach b:2"
	want := `cluster C  controller 1  topics 1  partitions 3

BROKER  ADDRESS  RACK  LEADS  REPLICAS  IN SYNC  STATE
1       [::1]:1  -     2      2         2        reached
2       b:2      west  0      3         1        cannot reach b:2
3       -        -     0      1         0        gone

without leader 1  under-replicated 2
broker 2 is unreachable from here, but the controller has it in the ISR of 1 partition
PARTITION  LEADER  REPLICAS  ISR
orders[1]  1       1,2       1
orders[2]  none    2,3       

No available replica has all records of 1 partition. Restore the lost disk,
or accept the data loss: barnabas cluster elect --unclean orders:2
`
	if got := view.format(false); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	want = `{"cluster":"C","controller":1,"topics":1,"partitions":3,"leaderless_partitions":1,"under_replicated_partitions":2}
{"broker":1,"address":"[::1]:1","rack":"","leads":2,"replicas":2,"in_sync":2}
{"broker":2,"address":"b:2","rack":"west","leads":0,"replicas":3,"in_sync":1,"error":"cannot reach b:2"}
{"broker":3,"address":"","rack":"","leads":0,"replicas":1,"in_sync":0,"error":"gone"}
{"topic":"orders","partition":1,"leader":1,"replicas":[1,2],"isr":[1]}
{"topic":"orders","partition":2,"leader":-1,"replicas":[2,3],"isr":[]}
`
	if got := view.format(true); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	alone := newClusterStatus(kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: 1}}})
	if !alone.isHealthy() {
		t.Error("an empty cluster is not called well")
	}
	alone.brokers[0].Error = "gone"
	if alone.isHealthy() {
		t.Error("a cluster whose broker can't be reached is called well")
	}
}

// TestShowVoters covers a voter that stopped fetching and one that never fetched.
func TestShowVoters(t *testing.T) {
	row := protocol.DescribeQuorumResponsePartitionData{LeaderId: 3, CurrentVoters: []protocol.DescribeQuorumReplicaState{
		{ReplicaId: 3, LogEndOffset: 9, LastFetchTimestamp: 20000},
		{ReplicaId: 1, LogEndOffset: 8, LastFetchTimestamp: 19000},
		{ReplicaId: 2, LogEndOffset: 5, LastFetchTimestamp: 9000},
		{ReplicaId: 4, LogEndOffset: -1, LastFetchTimestamp: -1},
	}}
	view := &clusterStatus{Cluster: "C", Controller: 3, voters: newVoterStatuses(&row)}
	want := `
VOTER  METADATA  BEHIND  STATE
1      8         1       follows
2      5         4       silent
3      9         0       leads
4      -         9       silent
`
	if got := view.format(false); !strings.Contains(got, want) || view.isHealthy() {
		t.Errorf("well: %t\n%s", view.isHealthy(), got)
	}
	view.voters = view.voters[:1]
	if !view.isHealthy() {
		t.Error("a voter that is a little behind is no trouble")
	}
	view.quorumError = "nobody leads"
	if got := view.format(false); !strings.Contains(got, "\nno controller: nobody leads\n") || view.isHealthy() {
		t.Errorf("well: %t\n%s", view.isHealthy(), got)
	}
}

// TestShowTheOnlyVoter checks the warning for several brokers with a single voter.
func TestShowTheOnlyVoter(t *testing.T) {
	view := &clusterStatus{Controller: 1, brokers: []brokerStatus{{Broker: 1}, {Broker: 2}}, voters: []voterStatus{{Voter: 1, State: voterLeader}}}
	if got := view.format(false); !strings.Contains(got, "\nnode 1 is the only voter: while it is down, ") || !view.isHealthy() {
		t.Errorf("well: %t\n%s", view.isHealthy(), got)
	}
	if got := view.format(true); !strings.Contains(got, `{"voter":1,`) {
		t.Errorf("got\n%s", got)
	}
	view.brokers = view.brokers[:1]
	if got := view.format(false); strings.Contains(got, "voter") {
		t.Errorf("a broker of its own:\n%s", got)
	}
}

// TestShowThinTopics checks the warning for an internal topic that was created on a single broker.
func TestShowThinTopics(t *testing.T) {
	on := func(replicas ...int32) kadm.PartitionDetails {
		return kadm.PartitionDetails{0: {Topic: "x", Leader: 1, Replicas: replicas, ISR: replicas}}
	}
	m := kadm.Metadata{
		Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2}},
		Topics: kadm.TopicDetails{
			"__consumer_offsets": {Topic: "__consumer_offsets", Partitions: on(1)}, "own": {Topic: "own", Partitions: on(1)},
			"__transaction_state": {Topic: "__transaction_state", Partitions: on(1, 2)},
		},
	}
	view := newClusterStatus(m)
	want := "\n__consumer_offsets has partitions with 1 replica on 2 brokers, and groups depend on it: " +
		"barnabas cluster reassign __consumer_offsets -r 2\n"
	if got := view.format(false); strings.Count(got, "reassign __") != 1 || !strings.Contains(got, want) || !view.isHealthy() {
		t.Errorf("well: %t\n%s", view.isHealthy(), got)
	}
	if got := view.format(true); !strings.Contains(got, `"thin_topics":[{"topic":"__consumer_offsets","replicas":1,"wanted":2}]`) {
		t.Errorf("got\n%s", got)
	}
	m.Brokers = m.Brokers[:1]
	if got := newClusterStatus(m).format(false); strings.Contains(got, "reassign") {
		t.Errorf("one broker is all there is:\n%s", got)
	}
}

// TestShowABrokerThatIsGone checks that a fenced broker is shown with the time of its last fetch.
func TestShowABrokerThatIsGone(t *testing.T) {
	on := []int32{1, 2, 3}
	view := newClusterStatus(kadm.Metadata{
		Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2}},
		Topics:  kadm.TopicDetails{"t": {Topic: "t", Partitions: kadm.PartitionDetails{0: {Topic: "t", Leader: 1, Replicas: on, ISR: on[:2]}}}},
	})
	view.recordFencedBrokers(&protocol.DescribeQuorumResponsePartitionData{
		CurrentVoters: []protocol.DescribeQuorumReplicaState{{ReplicaId: 1, LastFetchTimestamp: 5000}},
		Observers:     []protocol.DescribeQuorumReplicaState{{ReplicaId: 3, LastFetchTimestamp: 2000}},
	})
	if got := view.format(false); !strings.Contains(got, "  gone since 1970-01-01T00:00:02Z\n") {
		t.Errorf("got\n%s", got)
	}
}

// A voter whose broker is fenced is shown as silent as soon as it has missed a fetch.
func TestVoterOfFencedBrokerIsUnresponsive(t *testing.T) {
	row := &protocol.DescribeQuorumResponsePartitionData{LeaderId: 1, CurrentVoters: []protocol.DescribeQuorumReplicaState{
		{ReplicaId: 1, LastFetchTimestamp: 5000},
		{ReplicaId: 2, LastFetchTimestamp: 2000},
		{ReplicaId: 3, LastFetchTimestamp: 2000},
		{ReplicaId: 4, LastFetchTimestamp: 4800},
	}}
	view := &clusterStatus{
		voters:  newVoterStatuses(row),
		brokers: []brokerStatus{{Broker: 1}, {Broker: 2}, {Broker: 3, Error: stateFenced}, {Broker: 4, Error: stateFenced}},
	}
	view.recordFencedBrokers(row)
	for i, want := range []string{voterLeader, voterFollower, voterUnresponsive, voterFollower} {
		if got := view.voters[i].State; got != want {
			t.Errorf("voter %d: got %s, want %s", i+1, got, want)
		}
	}
}

// Single-replica topics are named however many voters there are.
func TestShowSingleReplicaTopics(t *testing.T) {
	m := kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2}, {NodeID: 3}}, Topics: kadm.TopicDetails{}}
	add := func(name string, replicas ...int32) {
		m.Topics[name] = kadm.TopicDetail{
			Topic: name, Partitions: kadm.PartitionDetails{0: {Topic: name, Leader: 1, Replicas: replicas, ISR: replicas}},
		}
	}
	add("replicated", 1, 2)
	for _, name := range "abcdefghijkl" {
		add(string(name), 1)
	}
	view := newClusterStatus(m)
	view.voters = []voterStatus{{Voter: 1}, {Voter: 2}, {Voter: 3}}
	want := ": a, b, c, d, e, f, g, h, i, j and 2 more\n" +
		"  unless you chose that, it was the default of release 0.9 or Kafka, and these topics do not grow\n" +
		"  add replicas: barnabas cluster reassign -r 3\n"
	if got := view.format(false); !strings.Contains(got, want) || !view.isHealthy() {
		t.Errorf("healthy: %t\n%s", view.isHealthy(), got)
	}
	want = `"single_replica_topics":["a","b","c","d","e","f","g","h","i","j","k","l"]`
	if got := view.format(true); !strings.Contains(got, want) {
		t.Errorf("got\n%s", got)
	}
}
