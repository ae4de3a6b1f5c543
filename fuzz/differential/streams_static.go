package main

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The streams-static workload runs a stateless application with two static members, in version 1 of
// the streams APIs. Each instance has two member ids, as before and after a restart.
func init() {
	register("streams-static", workload[*staticClient]{
		setup: func(s *session) *staticClient {
			return &staticClient{streamsClient: newStreamsClient(s), epochs: map[string]int32{}, current: map[string]string{}}
		},
		generate: generateStatic, observe: (*staticClient).observe,
	})
}

type staticClient struct {
	*streamsClient
	epochs  map[string]int32  // by member id
	current map[string]string // the member id of each instance in the group
}

const staticRejoinNote = "note: the member id is current"

func generateStatic(r *rand.Rand) (steps []step[*staticClient]) {
	if r.IntN(3) == 0 {
		steps = append(steps, step[*staticClient]{"require-tag", func(c *staticClient) string {
			c.setGroupConfig(c.group, "streams.rack.aware.assignment.tags=zone")
			return ""
		}})
	}
	for i := range 30 {
		instance := pick(r, "x", "x", "y")
		member, process := instance+pick(r, "1", "2"), instance+pick(r, "", "", "", "-moved")
		action := pick(r, "join", "join", "join", "heartbeat", "heartbeat", "offsets", "stop", "stop", "leave")
		if i == 29 { // this can end the sequence
			action = "rejoin"
		}
		steps = append(steps, step[*staticClient]{
			fmt.Sprintf("%s %s process=%s", action, member, process),
			func(c *staticClient) string { return c.run(action, instance, member, process) },
		})
	}
	return steps
}

// run sends one heartbeat. Members report that they own no tasks, so revocations complete at once.
func (c *staticClient) run(action, instance, member, process string) string {
	req, note := c.joinRequest(member, process, nil), ""
	req.InstanceID, req.MemberEpoch = &instance, max(c.epochs[member], 1)
	isJoin := strings.HasSuffix(action, "join")
	switch {
	case isJoin && c.current[instance] == member && (action == "join" || c.epochs[member] < 0):
		return "skipped: a restarted client has a new member id"
	case !isJoin && len(c.epochs) == 0:
		return "skipped: there is no group"
	case !isJoin:
		req.ProcessID = nil
	}
	switch action {
	case "join", "rejoin":
		source := c.sharedTopic("left", 3).name
		req.MemberEpoch, req.Topology = 0, &streamsTopology{Subtopologies: []streamsSubtopology{{SubtopologyID: "0", SourceTopics: []string{source}}}}
		if c.epochs[member] > 0 {
			note = "\n" + staticRejoinNote
		}
	case "offsets":
		req.TaskOffsets = []kmsg.TaskOffset{{SubtopologyID: "0", Partition: 1, Offset: 7}}
	case "stop":
		req.MemberEpoch = -2
	case "leave":
		req.MemberEpoch = -1
	}
	resp := call[*kmsg.StreamsGroupHeartbeatResponse](c.session, 1, req)
	if resp.ErrorCode != 0 {
		// In Kafka, even a rejected request moves the instance's pending tasks to its member id,
		// which takes another group epoch to repair.
		c.contested = c.contested || len(c.current) > 1 && c.current[instance] != member
		return errorName(resp.ErrorCode) + note
	}
	if c.epochs[member], c.current[instance] = resp.MemberEpoch, member; action == "leave" {
		delete(c.current, instance)
	}
	result := fmt.Sprintf("NONE left=%d offsets-interval=%d lag=%d describe-topology=%t", min(resp.MemberEpoch, 0),
		resp.TaskOffsetIntervalMillis, resp.AcceptableRecoveryLag, resp.TopologyDescriptionRequired)
	for _, s := range resp.Status {
		result += fmt.Sprint(" status=", s.StatusCode)
	}
	return result + note
}

func (c *staticClient) observe() string {
	req := &kmsg.StreamsGroupDescribeRequest{Groups: []string{c.group}, IncludeTopologyDescription: true}
	g := call[*kmsg.StreamsGroupDescribeResponse](c.session, 1, req).Groups[0]
	if c.contested {
		g.Epoch = 0
		for i := range g.Members {
			g.Members[i].MemberEpoch = min(g.Members[i].MemberEpoch, -1)
		}
	}
	lines := []string{fmt.Sprintf("describe: %s epoch=%d assignor=%s topology-description=%d",
		errorName(g.ErrorCode), g.Epoch, textOf(g.AssignorName), g.TopologyDescriptionStatus)}
	for _, m := range sortedStreamsMembers(g) {
		line := fmt.Sprintf("member %s: instance=%s process=%s epoch=%d offsets=%v", m.MemberID, textOf(m.InstanceID), m.ProcessID, m.MemberEpoch, m.TaskOffsets)
		if len(g.Members) == 1 && g.Epoch == m.MemberEpoch {
			line += fmt.Sprint(" assigned=", taskNames(m.Assignment.ActiveTasks))
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}
