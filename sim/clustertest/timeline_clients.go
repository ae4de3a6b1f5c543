package clustertest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/report/traffic"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
)

// clientObserver derives each client's errors, rebalances and transaction outcomes from its
// traffic, so it works with any client library.
type clientObserver struct {
	cluster *Cluster
	aborts  map[*traffic.Call]bool             // the EndTxn requests in flight that abort
	offsets map[*traffic.Call]partitionOffsets // of the OffsetCommit requests in flight
}

// observeClients starts decoding the traffic of the test's clients and of the instances.
func (c *Cluster) observeClients() {
	o := &clientObserver{c, make(map[*traffic.Call]bool), make(map[*traffic.Call]partitionOffsets)}
	decoder := traffic.NewDecoder(o.onCall)
	decoder.TopicName = c.topicName
	c.world.Kernel.Trace = func(e kernel.Event, in task.Input) {
		if chunk, ok := in.(interface {
			Stream() (*kernel.Node, uint64, []byte)
		}); ok {
			if from, _, _ := chunk.Stream(); c.hostsByNode[from.ID] == nil && c.hostsByNode[int(e.Node)] == nil {
				return
			}
		}
		decoder.Observe(e, in)
	}
}

// topicName returns the name of a topic ID, or "".
func (c *Cluster) topicName(id protocol.UUID) string {
	if image := c.newestImage(); image != nil && image.Topic(id) != nil {
		return image.Topic(id).Name
	}
	return ""
}

// laneOf returns the lane of a client. The clients of the test itself share a lane, unless they
// have a client ID of their own.
func laneOf(h *clientHost, clientID string) string {
	if h.instance != nil || slices.Contains([]string{"", "kgo", "sarama"}, clientID) {
		return h.name()
	}
	return "client " + traffic.Quote(clientID)
}

func (o *clientObserver) onCall(call *traffic.Call) {
	c := o.cluster
	h, broker := c.hostsByNode[call.Client], c.brokers[call.Server].lane() // the brokers are the first nodes
	h.hasSent = true
	h.noteMember(call)
	if h.instance != nil {
		c.recordCall(h, call)
		for _, w := range c.nemesis.watched {
			w.onCall(h, call)
		}
	}
	if call.State == traffic.Waiting || call.State == traffic.OneWay {
		sent := c.nemesis.sent
		if h.instance != nil {
			sent = h.instance.sent
		}
		times := sent[call.Name]
		times.earlier, times.last = times.last, call.ArrivedAt
		sent[call.Name] = times
		if end, ok := call.Message.(*protocol.EndTxnRequest); ok && !end.Committed {
			o.aborts[call] = true
		} else if commit, ok := call.Message.(*protocol.OffsetCommitRequest); ok {
			o.offsets[call] = c.offsetsOf(commit)
		}
		return
	}
	if mark, text := o.describe(call, h, broker); text != "" {
		subject := call.Subject
		lane := laneOf(h, call.Header.ClientId.Value)
		event := page.Event{At: c.elapsed(), Who: lane, Mark: mark, Text: text, Subject: &subject}
		c.timeline.addWithOffsets(event, o.offsets[call])
	}
	if call.State == traffic.Responded {
		delete(o.aborts, call)
		delete(o.offsets, call)
		if len(call.Subject.Errors) == 0 && !isEmptyFetch(call.Message) {
			c.triggerFault(h, window{after: call.Name}, call.Subject.Topics...)
		}
	}
}

// offsetsOf returns the offsets that a request commits.
func (c *Cluster) offsetsOf(request *protocol.OffsetCommitRequest) partitionOffsets {
	offsets := partitionOffsets{}
	for _, topic := range request.Topics {
		name := cmp.Or(topic.Name, c.topicName(topic.TopicId))
		for _, p := range topic.Partitions {
			offsets[fmt.Sprintf("%s-%d", name, p.PartitionIndex)] = p.CommittedOffset
		}
	}
	return offsets
}

// routineErrors are part of the normal protocol.
var routineErrors = []string{"MEMBER_ID_REQUIRED", "FETCH_SESSION_ID_NOT_FOUND"}

// describe returns the event for a call that has ended, or "" if the call is routine.
func (o *clientObserver) describe(call *traffic.Call, h *clientHost, broker string) (page.Mark, string) {
	name := call.Name
	if name == "EndTxn" {
		name = map[bool]string{false: "EndTxn (commit)", true: "EndTxn (abort)"}[o.aborts[call]]
	}
	codes := slices.DeleteFunc(slices.Clone(call.Subject.Errors), func(code string) bool { return slices.Contains(routineErrors, code) })
	switch {
	case call.Name == "ApiVersions" && slices.Equal(codes, []string{"UNSUPPORTED_VERSION"}): // version negotiation
		return page.Other, ""
	case call.State == traffic.Disconnected && call.Name == "EndTxn":
		return page.Failed, fmt.Sprintf("gets no response to %s from %s, so the outcome is unknown", name, broker)
	case call.State == traffic.Disconnected && (call.Name == "Fetch" || h.isKilled()): // clients cancel a fetch by disconnecting
		return page.Other, ""
	case call.State == traffic.Disconnected:
		return page.Failed, fmt.Sprintf("gets no response to %s from %s", name, broker)
	case len(codes) > 0:
		return page.Failed, fmt.Sprintf("gets %s for %s from %s", strings.Join(codes, ", "), name, broker)
	case o.aborts[call]:
		return page.Aborted, "aborts a transaction"
	}
	return o.describeSuccess(call)
}

func (o *clientObserver) describeSuccess(call *traffic.Call) (page.Mark, string) {
	group := traffic.Quote(strings.Join(call.Subject.Groups, ","))
	switch m := call.Message.(type) {
	case *protocol.EndTxnResponse:
		return page.Committed, "commits a transaction"
	case *protocol.OffsetCommitResponse:
		return page.Committed, "commits offsets of group " + group
	case *protocol.InitProducerIdResponse:
		if ids := call.Subject.TransactionalIDs; len(ids) > 0 {
			return page.Lifecycle, fmt.Sprintf("gets epoch %d of transactional ID %s", m.ProducerEpoch, traffic.Quote(ids[0]))
		}
	case *protocol.SyncGroupResponse:
		return page.Rebalanced, fmt.Sprintf("is assigned %s in group %s", describeAssignment(m.Assignment), group)
	case *protocol.ConsumerGroupHeartbeatResponse:
		if m.MemberEpoch < 0 {
			return page.Rebalanced, "leaves group " + group
		}
		if m.Assignment != nil {
			var names []string
			for _, topic := range m.Assignment.TopicPartitions {
				names = appendPartitions(names, o.cluster.topicName(topic.TopicId), topic.Partitions)
			}
			return page.Rebalanced, fmt.Sprintf("is assigned %s in group %s", listPartitions(names), group)
		}
	case *protocol.ShareGroupHeartbeatResponse:
		if m.Assignment != nil {
			return page.Rebalanced, fmt.Sprintf("is assigned %s in group %s", listPartitions(call.Subject.Partitions), group)
		}
	case *protocol.LeaveGroupResponse:
		return page.Rebalanced, "leaves group " + group
	}
	return page.Other, ""
}

// describeAssignment lists the partitions of a classic group's assignment.
func describeAssignment(encoded []byte) string {
	if len(encoded) < 2 {
		return listPartitions(nil)
	}
	var assignment protocol.ConsumerProtocolAssignment
	assignment.Decode(protocol.NewReader(encoded[2:], maxDecodeBytes), 0) // later versions add no field
	var names []string
	for _, topic := range assignment.AssignedPartitions {
		names = appendPartitions(names, topic.Topic, topic.Partitions)
	}
	return listPartitions(names)
}

func appendPartitions(names []string, topic string, partitions []int32) []string {
	for _, partition := range slices.Sorted(slices.Values(partitions)) {
		names = append(names, fmt.Sprintf("%s-%d", topic, partition))
	}
	return names
}

func listPartitions(names []string) string { return cmp.Or(strings.Join(names, ", "), "no partitions") }

// recordDialError adds a failed dial to the client's lane.
func (c *Cluster) recordDialError(from *clientHost, broker *Broker, err error) {
	if from != c.checkHost {
		text := fmt.Sprintf("cannot reach %s: %v", broker.lane(), systemError("connect", err))
		c.timeline.add(page.Event{At: c.elapsed(), Who: from.name(), Mark: page.Failed, Text: text})
	}
}
