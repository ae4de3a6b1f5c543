package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type streamsRequest = kmsg.StreamsGroupHeartbeatRequest

// streamsStatuses names the status codes of a heartbeat response.
var streamsStatuses = map[int8]string{
	0: "STALE_TOPOLOGY", 1: "MISSING_SOURCE_TOPICS", 2: "INCORRECTLY_PARTITIONED_TOPICS", 3: "MISSING_INTERNAL_TOPICS",
	4: "SHUTDOWN_APPLICATION", 5: "ASSIGNMENT_DELAYED",
}

// These group ids have the same Java hash code, and so the same coordinator shard.
const streamsGroup, neighborGroup = "group-Aa", "group-BB"

// streamsClient is the application of the streams workload on one broker.
type streamsClient struct {
	*groupClient
	shape    streamsShape
	members  map[string]*streamsMember // the members that are in the group
	stored   *topologyVersion          // the group's; nil if there is no streams group
	counts   map[string]int32          // partition count of each topic; kept for a deleted source topic
	barriers int
	// contested is set from when the group has a second member until it is empty. Meanwhile the
	// epochs and tasks of a member depend on the assignor. It is also set when a member gets back
	// tasks that it is still revoking, for which Kafka takes one more heartbeat.
	contested bool
}

type streamsMember struct {
	epoch, previous int32
	active, standby []kmsg.TaskIDs
	isRevoking      bool // the member has lost tasks, and not reported that yet
}

// A topologyVersion is a variant of the sequence's topology.
type topologyVersion struct {
	epoch    int32
	extended bool // the topology has an additional subtopology
}

var currentTopology = topologyVersion{epoch: 1}

func newStreamsClient(s *session) *streamsClient {
	c := &streamsClient{
		groupClient: &groupClient{session: s, group: s.name(streamsGroup), topics: map[string]topic{}},
		shape:       streamsShape{kind: "stateless"}, members: map[string]*streamsMember{}, counts: map[string]int32{},
	}
	for i, name := range []string{"left", "right"} {
		c.topics[name] = topic{name: s.name(name), id: [16]byte{0: 1, 15: byte(i)}}
	}
	return c
}

// identity returns the member's id with a symbolic epoch. An empty member is an admin client.
func (c *streamsClient) identity(member, epoch string) committer {
	m := c.members[member]
	switch {
	case member == "":
		return adminCommitter
	case m == nil || epoch == "first":
		return committer{memberID: member, epoch: 1} // members start at epoch 2
	case epoch == "next":
		return committer{memberID: member, epoch: m.epoch + 1}
	case epoch == "previous" && !c.contested && m.previous > 0:
		return committer{memberID: member, epoch: m.previous}
	}
	return committer{memberID: member, epoch: m.epoch}
}

// request returns a heartbeat that reports the tasks that the member was last assigned.
func (c *streamsClient) request(member, epoch string) *streamsRequest {
	m := cmp.Or(c.members[member], &streamsMember{})
	return &streamsRequest{
		Group: c.group, MemberID: member, MemberEpoch: c.identity(member, epoch).epoch, RebalanceTimeoutMillis: -1,
		ActiveTasks: append([]kmsg.TaskIDs{}, m.active...), StandbyTasks: append([]kmsg.TaskIDs{}, m.standby...),
		WarmupTasks: []kmsg.TaskIDs{},
	}
}

func (c *streamsClient) joinRequest(member, process string, topology *streamsTopology) *streamsRequest {
	none := []kmsg.TaskIDs{}
	return &streamsRequest{
		Group: c.group, MemberID: member, ProcessID: &process, Topology: topology, RebalanceTimeoutMillis: 600_000,
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
	}
}

// send sends a heartbeat and applies its response. It waits for the internal topics that the
// heartbeat makes the broker create.
func (c *streamsClient) send(req *streamsRequest) string {
	resp := call[*kmsg.StreamsGroupHeartbeatResponse](c.session, 0, req)
	if resp.ErrorCode != 0 {
		return errorName(resp.ErrorCode)
	}
	if resp.MemberEpoch < 0 {
		c.forget(req.MemberID)
		return fmt.Sprint("NONE epoch=", resp.MemberEpoch)
	}
	m := cmp.Or(c.members[req.MemberID], &streamsMember{})
	c.members[req.MemberID] = m
	c.contested = c.contested || len(c.members) > 1
	if resp.MemberEpoch != m.epoch {
		m.epoch, m.previous = resp.MemberEpoch, m.epoch
	} else if req.MemberEpoch == m.previous {
		m.previous = 0 // whether Kafka accepts a second retry depends on what the first one changed
	}
	isReady := !slices.ContainsFunc(resp.Status, func(s kmsg.StreamsGroupHeartbeatResponseStatus) bool {
		return strings.HasSuffix(streamsStatuses[s.StatusCode], "_TOPICS")
	})
	c.contested = c.contested || m.isRevoking && isReady
	m.isRevoking = m.isRevoking && req.ActiveTasks == nil
	if resp.ActiveTasks != nil {
		m.isRevoking = m.isRevoking || len(taskNames(resp.ActiveTasks)) < len(taskNames(m.active))
		m.active, m.standby = resp.ActiveTasks, resp.StandbyTasks
	}
	var statuses []string
	for _, s := range resp.Status {
		statuses = append(statuses, cmp.Or(streamsStatuses[s.StatusCode], fmt.Sprint(s.StatusCode)))
	}
	slices.Sort(statuses)
	result := fmt.Sprintf("NONE interval=%d statuses=%v", resp.HeartbeatIntervalMillis, statuses)
	if !c.contested {
		result += fmt.Sprintf(" epoch=%d active=%v standby=%v", m.epoch, taskNames(m.active), taskNames(m.standby))
	}
	if c.hasAmbiguousCount() {
		result += "\n" + ambiguousCountNote
	}
	if slices.Contains(statuses, "MISSING_INTERNAL_TOPICS") {
		result += "\n" + c.awaitInternalTopics()
	}
	return result
}

func (c *streamsClient) forget(member string) {
	delete(c.members, member)
	c.contested = c.contested && len(c.members) > 0
}

func taskNames(tasks []kmsg.TaskIDs) (names []string) {
	for _, t := range tasks {
		for _, p := range t.Partitions {
			names = append(names, fmt.Sprint(t.SubtopologyID, "_", p))
		}
	}
	slices.Sort(names)
	return names
}

func (c *streamsClient) join(member, process string, version topologyVersion) string {
	if c.stored == nil {
		version.extended = false // the group's topology always has the sequence's shape
	}
	topology := &streamsTopology{Epoch: version.epoch, Subtopologies: c.shape.subtopologies(c.session)}
	if version.extended {
		topology.Subtopologies = append(topology.Subtopologies,
			streamsSubtopology{SubtopologyID: "9", SourceTopics: []string{c.sharedTopic("left", 3).name}})
	}
	note := ""
	isAlone := len(c.members) == 0 || len(c.members) == 1 && c.members[member] != nil
	if c.stored != nil && *c.stored != version && isAlone {
		note = "\n" + newTopologyNote
	}
	result := c.send(c.joinRequest(member, process, topology))
	if c.stored == nil && c.members[member] != nil {
		c.stored = &version
	}
	return result + note
}

// joinInvalid uses a group of its own, which the join must not create.
func (c *streamsClient) joinInvalid(mistake string) string {
	subtopologies := []streamsSubtopology{{SubtopologyID: "0", SourceTopics: []string{c.sharedTopic("left", 3).name}}}
	req := c.joinRequest("invalid", "process", &streamsTopology{Subtopologies: subtopologies})
	req.Group = c.name("invalid")
	invalidJoins[mistake](req, &subtopologies[0])
	code := call[*kmsg.StreamsGroupHeartbeatResponse](c.session, 0, req).ErrorCode
	return errorName(code) + " describe=" + errorName(c.describe(c.name("invalid")).ErrorCode)
}

func (c *streamsClient) heartbeat(member, epoch, content string) string {
	req := c.request(member, epoch)
	switch content {
	case "nothing":
		req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = nil, nil, nil
	case "only-active":
		req.StandbyTasks, req.WarmupTasks = nil, nil
	case "unknown-task":
		req.StandbyTasks = []kmsg.TaskIDs{{SubtopologyID: "0", Partitions: []int32{99}}}
	case "tags":
		req.ClientTags = []kmsg.StreamsGroupHeartbeatRequestClientTag{{Key: "zone", Value: epoch}}
	case "endpoint":
		req.UserEndpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: member, Port: 8080}
	case "shutdown":
		req.ShutdownApplication = true
	}
	return c.send(req)
}

// retry sends a heartbeat twice, as after a lost response. The new rack raises the group epoch.
func (c *streamsClient) retry(member, rack string) string {
	settled := c.settle()
	req := c.request(member, "current")
	req.RackID = &rack
	return strings.Join([]string{settled, c.send(req), c.send(req)}, "\n")
}

func (c *streamsClient) leave(member string, shutdown bool) string {
	// Kafka keeps a request for shutdown to an empty group until some member has joined.
	shutdown = shutdown && len(c.members) > 0
	return c.send(&streamsRequest{
		Group: c.group, MemberID: member, MemberEpoch: -1, RebalanceTimeoutMillis: -1, ShutdownApplication: shutdown,
	})
}

// expire gives one heartbeat a short session timeout, and waits until the member is removed.
func (c *streamsClient) expire(member string) string {
	if c.members[member] == nil {
		return "not a member"
	}
	c.configure("streams.session.timeout.ms=200", "streams.heartbeat.interval.ms=100")
	result := c.send(c.request(member, "current"))
	c.configure("streams.session.timeout.ms=600000", "streams.heartbeat.interval.ms=5000")
	c.await("the session timeout of "+member, func() bool {
		return !slices.ContainsFunc(c.describe(c.group).Members,
			func(m kmsg.StreamsGroupDescribeResponseGroupMember) bool { return m.MemberID == member })
	})
	c.forget(member)
	return result
}

func (c *streamsClient) deleteApplication() string {
	result := c.deleteGroup()
	if result == "NONE" {
		c.stored = nil
	}
	return result
}

// settleRounds is enough to create the internal topics, and then revoke and assign all tasks.
const settleRounds = 5

// settle has all members follow their assignments, and returns what every assignor must reach.
func (c *streamsClient) settle() string {
	var lines []string
	for range settleRounds {
		lines = nil
		for _, member := range slices.Sorted(maps.Keys(c.members)) {
			lines = append(lines, member+": "+c.send(c.request(member, "current")))
		}
	}
	if len(lines) == 0 {
		return "no members"
	}
	var active, standby []kmsg.TaskIDs
	for _, m := range c.members {
		active, standby = append(active, m.active...), append(standby, m.standby...)
	}
	// Kafka describes the partition counts of internal topics only after its shard's next write.
	neighbor := newGroupClient(c.session)
	neighbor.group = c.name(neighborGroup)
	neighbor.commit(9, adminCommitter, offsetTarget{"left", 0}, 0, 0)
	g := c.describe(c.group)
	lines = append(lines, fmt.Sprintf("state=%s active=%v standby=%v", g.State, taskNames(active), taskNames(standby)))
	for _, m := range sortedStreamsMembers(g) {
		own := cmp.Or(c.members[m.MemberID], &streamsMember{})
		lines = append(lines, fmt.Sprintf("%s: epoch=%d assigned=%t targeted=%t", m.MemberID, m.MemberEpoch,
			slices.Equal(taskNames(m.Assignment.ActiveTasks), taskNames(own.active)),
			slices.Equal(taskNames(m.TargetAssignment.ActiveTasks), taskNames(own.active))))
	}
	if g.Topology != nil {
		lines = append(lines, fmt.Sprint("topology=", *g.Topology))
	}
	return strings.Join(lines, "\n")
}

func (c *streamsClient) describe(group string) kmsg.StreamsGroupDescribeResponseGroup {
	req := &kmsg.StreamsGroupDescribeRequest{Groups: []string{group}}
	return call[*kmsg.StreamsGroupDescribeResponse](c.session, 0, req).Groups[0]
}

func sortedStreamsMembers(g kmsg.StreamsGroupDescribeResponseGroup) []kmsg.StreamsGroupDescribeResponseGroupMember {
	return slices.SortedFunc(slices.Values(g.Members), func(a, b kmsg.StreamsGroupDescribeResponseGroupMember) int {
		return cmp.Compare(a.MemberID, b.MemberID)
	})
}

// hideReconciliation merges the two states that differ by whether the assignor moved a task.
func (c *streamsClient) hideReconciliation(text string) string {
	if c.contested {
		return strings.NewReplacer("Stable", "Assigned", "Reconciling", "Assigned").Replace(text)
	}
	return text
}

func (c *streamsClient) listGroup() string { return c.hideReconciliation(c.groupClient.listGroup()) }

func (c *streamsClient) observe() string {
	g := c.describe(c.group)
	if g.ErrorCode != 0 {
		return "describe: " + errorName(g.ErrorCode)
	}
	lines := []string{fmt.Sprintf("describe: %s epoch=%d assignment-epoch=%d",
		c.hideReconciliation(g.State), g.Epoch, g.AssignmentEpoch)}
	for _, m := range sortedStreamsMembers(g) {
		line := fmt.Sprintf("member %s: process=%s topology=%d tags=%v", m.MemberID, m.ProcessID, m.TopologyEpoch, m.ClientTags)
		if m.RackID != nil {
			line += " rack=" + *m.RackID
		}
		if m.UserEndpoint != nil {
			line += fmt.Sprintf(" endpoint=%s:%d", m.UserEndpoint.Host, m.UserEndpoint.Port)
		}
		if !c.contested {
			line += fmt.Sprintf(" epoch=%d assigned=%v target=%v",
				m.MemberEpoch, taskNames(m.Assignment.ActiveTasks), taskNames(m.TargetAssignment.ActiveTasks))
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}
