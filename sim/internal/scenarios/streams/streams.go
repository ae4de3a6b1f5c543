// Package streams has the scenarios for streams groups (KIP-1071).
package streams

import (
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "streams-tasks", Doc: "stream threads join and leave, and active and standby tasks are reassigned", Setup: baseSetup, Play: tasks},
		{Name: "streams-topologies", Doc: "random topologies get their internal topics, or a status that says why they cannot run", Setup: baseSetup, Play: topologies},
		{Name: "streams-static", Doc: "static members restart without a rebalance, and fence their predecessors", Setup: baseSetup, Play: staticMembers},
	}
}

const (
	applicationID  = "app"
	maxGroupSize   = 6
	leaveEpoch     = -1
	sessionTimeout = 12 * time.Second
)

// The heartbeat status codes, with Kafka's values.
const (
	staleTopology int8 = iota
	missingSourceTopics
	incorrectlyPartitionedTopics
	missingInternalTopics
	shutdownApplication
	assignmentDelayed
)

// baseSetup usually chooses a single broker. Its journal has space for a group with a thousand
// tasks.
func baseSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 1, 3)}.With("group.streams.max.size", strconv.Itoa(maxGroupSize),
		"group.streams.min.session.timeout.ms", "1000", "group.streams.session.timeout.ms", millis(sessionTimeout),
		"group.streams.initial.rebalance.delay.ms", "0", "group.streams.assignment.interval.ms", "300",
		"journal.max.bytes", "67108864", "journal.segment.bytes", "4194304")
}

func millis(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

// sendToCoordinator sends the latest version of a request to the coordinator of a group.
func sendToCoordinator[T protocol.Message](r *scenario.Run, group string, request protocol.Message) T {
	return scenario.CallCoordinator[T](r, scenario.GroupCoordinator, group, request, scenario.Latest)
}

func describeGroup(r *scenario.Run, group string) protocol.StreamsGroupDescribeDescribedGroup {
	return sendToCoordinator[*protocol.StreamsGroupDescribeResponse](r, group, &protocol.StreamsGroupDescribeRequest{GroupIds: []string{group}}).Groups[0]
}

// joinRequest returns a member's first heartbeat, with only the required fields.
func joinRequest(group, id string, t *topology) *protocol.StreamsGroupHeartbeatRequest {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.Topology, request.ProcessId = group, id, t, protocol.String(id)
	request.RebalanceTimeoutMs = int32(time.Minute.Milliseconds())
	taskSet(nil).setOwnedTasks(request)
	return request
}

func statusesIn(response *protocol.StreamsGroupHeartbeatResponse) (codes []int8) {
	for _, s := range response.Status {
		codes = append(codes, s.StatusCode)
	}
	return codes
}

// partitionsOf returns a topic's partition count, or 0.
func partitionsOf(r *scenario.Run, topic string) int32 {
	if t := r.Image().Topics.At(topic); t != nil {
		return int32(t.Partitions.Len())
	}
	return 0
}
