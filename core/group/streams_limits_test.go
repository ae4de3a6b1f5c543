package group

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"barnabas/core/protocol"
)

type (
	testSubtopology = protocol.StreamsGroupHeartbeatSubtopology
	testTopicInfo   = protocol.StreamsGroupHeartbeatTopicInfo
)

func testTopology(subtopologies ...testSubtopology) *protocol.StreamsGroupHeartbeatTopology {
	return &protocol.StreamsGroupHeartbeatTopology{Subtopologies: subtopologies}
}

func streamsJoin(topology *protocol.StreamsGroupHeartbeatTopology) *protocol.StreamsGroupHeartbeatRequest {
	m, none := protocol.NewStreamsGroupHeartbeatRequest(), []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	m.GroupId, m.MemberId, m.RebalanceTimeoutMs, m.Topology = groupID, "m", 1000, topology
	m.ActiveTasks, m.StandbyTasks, m.WarmupTasks = none, none, none
	return m
}

// streamsHeartbeat validates and applies a heartbeat. It creates no topics.
func (w *harness) streamsHeartbeat(m *protocol.StreamsGroupHeartbeatRequest) (response *protocol.StreamsGroupHeartbeatResponse) {
	if err := w.groups.CheckStreamsHeartbeat(m); err != nil {
		code, _ := errorCodeAndMessage(err)
		return &protocol.StreamsGroupHeartbeatResponse{ErrorCode: code}
	}
	w.runStep(func() {
		w.decide(w.groups.StreamsHeartbeatBytes(m), func() {
			w.groups.StreamsHeartbeat(Client{}, m, func(a *protocol.StreamsGroupHeartbeatResponse, _ []protocol.CreatableTopic, _ error) {
				response = a
			})
		})
	})
	return response
}

func withRepartitionCount(partitions int32) *protocol.StreamsGroupHeartbeatTopology {
	topology := wordCount(0)
	topology.Subtopologies[1].RepartitionSourceTopics[0].Partitions = partitions
	return topology
}

func TestOversizedStreamsHeartbeatIsNotStored(t *testing.T) {
	w := newHarness(t)
	if code := w.streamsHeartbeat(streamsJoin(withRepartitionCount(10_000_000))).ErrorCode; code != protocol.ErrGroupMaxSizeReached || len(w.log) > 0 {
		t.Fatalf("too many tasks, source topic missing: got %s and %d batches", code, len(w.log))
	}
	m := protocol.NewStreamsGroupHeartbeatRequest()
	m.GroupId, m.MemberId, m.MemberEpoch = groupID, "m", w.streamsHeartbeat(streamsJoin(wordCount(0))).MemberEpoch
	for i := range 40 {
		m.ClientTags = append(m.ClientTags, protocol.StreamsGroupHeartbeatKeyValue{Key: fmt.Sprint(i), Value: strings.Repeat("v", 30_000)})
	}
	if code := w.streamsHeartbeat(m).ErrorCode; code != protocol.ErrGroupMaxSizeReached || len(w.log) != 1 {
		t.Errorf("oversized client tags of a member: got %s and %d batches, want one", code, len(w.log))
	}
}

// Older releases stored topologies that are rejected now. Such a group must not inflate its
// coordinator's space reservation, and a corrected application must be able to take it over.
func TestStoredInvalidTopologyIsReplaced(t *testing.T) {
	for name, stored := range map[string]*protocol.StreamsGroupHeartbeatTopology{
		"too many tasks":  withRepartitionCount(math.MaxInt32),
		"no source topic": testTopology(testSubtopology{SubtopologyId: "0"}),
		"unwritten topic": testTopology(testSubtopology{SubtopologyId: "0", RepartitionSourceTopics: []testTopicInfo{{Name: "r"}}}),
	} {
		w := newHarness(t)
		w.setPartitions("lines", 1)
		w.decide(0, func() {
			w.groups.appendAndApply(&protocol.StreamsGroupTopologyKey{GroupId: groupID}, topologyRecord(stored))
			w.groups.appendAndApply(&protocol.StreamsGroupMetadataKey{GroupId: groupID}, &protocol.StreamsGroupMetadataValue{Epoch: 2})
		})
		w.groups = w.load(w.log)
		if w.runStep(w.groups.Loaded); w.groups.MaxDecisionBytes() > 2*recordOverheadBytes {
			t.Errorf("%s: decisions reserve %d bytes", name, w.groups.MaxDecisionBytes())
		}
		if code := w.streamsHeartbeat(streamsJoin(wordCount(0))).ErrorCode; code != protocol.ErrNone {
			t.Errorf("%s: join with a valid topology: %s", name, code)
		}
	}
}

// The evaluation runs on the event loop. With cubic cost this test would take many minutes.
func TestLongChainOfSubtopologies(t *testing.T) {
	const length = 4000
	topology := testTopology(testSubtopology{SubtopologyId: "first", SourceTopics: []string{"lines"}})
	for i := range length {
		name := fmt.Sprintf("repartition-%04d", length-i)
		topology.Subtopologies[i].RepartitionSinkTopics = []string{name}
		topology.Subtopologies = append(topology.Subtopologies,
			testSubtopology{SubtopologyId: fmt.Sprint(i), RepartitionSourceTopics: []testTopicInfo{{Name: name}}})
	}
	w := newHarness(t)
	w.setPartitions("lines", 2)
	status := w.streamsHeartbeat(streamsJoin(topology)).Status
	if len(status) != 1 || status[0].StatusCode != statusMissingInternalTopics || len(status[0].StatusDetail) > math.MaxInt16 {
		t.Errorf("statuses: got %.200v, want missing internal topics in a protocol string", status)
	}
}
