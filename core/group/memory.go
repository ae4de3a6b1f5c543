package group

import (
	"barnabas/core/assert"
	"barnabas/core/internal/clientstate"
	"barnabas/core/protocol"
)

// This file estimates the memory of the groups, and admits requests that add to it (rule A11).

// Estimates in bytes, without strings. TestMemoryEstimates compares them with the heap.
const (
	groupMemory     = 500
	mapMemory       = 250 // a map with its first entries
	memberMemory    = 600 // with its timers and index entries
	entryMemory     = 28  // an element of a list, such as a name or an assigned partition
	mapEntryMemory  = 72
	offsetMemory    = 40
	txnOffsetMemory = 320
)

const (
	// maxResizedGroups bounds the groups that wait to be measured.
	maxResizedGroups = 64
	// smallMetadataBytes is the size up to which an offset's metadata may always grow.
	smallMetadataBytes = 64
)

// memoryMeter sums the sizes of the groups. A change only marks its group, which is measured when
// the sum is needed.
type memoryMeter struct {
	bytes   int64
	resized []*group
	release func()
}

// markResized must be called in each decision or replay that may change the size of the group.
func (s *Groups) markResized(g *group) {
	if g.isResized {
		return
	}
	if len(s.memory.resized) == maxResizedGroups {
		s.memoryBytes()
	}
	g.isResized, s.memory.resized = true, append(s.memory.resized, g)
}

// memoryBytes measures the marked groups, and returns the size of all groups.
func (s *Groups) memoryBytes() int64 {
	for _, g := range s.memory.resized {
		n := 0
		if s.groups.At(g.id) == g {
			n = g.memoryBytes()
		}
		s.memory.bytes += int64(n - g.measuredBytes)
		g.measuredBytes, g.isResized = n, false
	}
	clear(s.memory.resized)
	s.memory.resized = s.memory.resized[:0]
	return s.memory.bytes
}

// removeGroup removes a group, and measures at once so that the meter does not keep it in memory.
func (s *Groups) removeGroup(g *group) {
	s.markResized(g)
	s.groups.Delete(g.id)
	s.memoryBytes()
}

func (g *group) auditMemory(a *assert.Audit) {
	if n := g.memoryBytes(); !g.isResized && n != g.measuredBytes {
		a.Failf("group %s takes %d bytes, but is counted with %d", g.id, n, g.measuredBytes)
	}
}

func (g *group) memoryBytes() int {
	n := groupMemory + len(g.id) + g.classic.memoryBytes() + mapBytes(g.offsets.Len())
	for topic, t := range g.offsets.All {
		n += len(topic) + t.memoryBytes()
	}
	if g.serverSide != nil {
		n += groupMemory + g.serverSide.memoryBytes()
	}
	return n
}

func mapBytes(entries int) int { return min(entries, 1)*mapMemory + entries*mapEntryMemory }

func (c *classicGroup) memoryBytes() int {
	n := len(c.protocolType.Value) + mapBytes(c.members.Len()) + mapBytes(len(c.subscribedTopics))
	if !c.isUnused() {
		n += 2 * mapMemory // emptied maps keep their memory
	}
	for _, id := range c.pendingMembers.Keys() {
		n += memberMemory + len(id)
	}
	for _, m := range c.members.All {
		n += memberMemory + len(m.id) + len(m.instanceID.Value) + len(m.client.ID) + len(m.assignment)
		for _, p := range m.protocols {
			n += 2*entryMemory + len(p.Name) + len(p.Metadata)
		}
	}
	return n
}

func (c *consumerGroup) memoryBytes() int {
	n := 2*mapMemory + mapBytes(len(c.owners)) + mapBytes(c.subscribedTopics.Len())
	for _, m := range c.members.All {
		n += memberMemory + len(m.id) + (len(m.assigned)+len(m.revoking)+len(m.target))*entryMemory
		if m.metadata != nil {
			n += metadataBytes(m.metadata) + m.subscription.bytes + len(m.subscription.names)*entryMemory
		}
	}
	for regex, topics := range c.resolvedRegexes.All {
		n += len(regex) + len(topics)*entryMemory
	}
	return n
}

func (c *shareGroup) memoryBytes() int {
	states := &c.stateMetadata
	n := 2*mapMemory + mapBytes(c.subscribedTopics.Len()) + (len(states.initializing)+len(states.initialized))*entryMemory
	for _, m := range c.members.All {
		n += memberMemory + len(m.id) + m.topicsBytes + (len(m.topics())+len(m.assigned)+len(m.target))*entryMemory
		if m.metadata != nil {
			n += len(m.metadata.ClientId) + len(m.metadata.RackId.Value)
		}
	}
	return n
}

// memoryBytes takes the topology and the members' metadata from the size of their records.
func (c *streamsGroup) memoryBytes() int {
	n := 2*mapMemory + c.estimatedBytes + mapBytes(len(c.owners))
	if c.topology != nil {
		n += len(c.topology.Subtopologies) * groupMemory
	}
	for _, m := range c.members.All {
		n += (len(m.assigned) + len(m.revoking) + len(m.target)) * entryMemory
	}
	return n
}

func (w *pendingWrite) memoryBytes() int64 {
	return int64(txnOffsetMemory + 2*len(w.key) + len(w.value))
}

// admit checks that a request may create the group or add to it. It must precede the request's
// changes. Errors: POLICY_VIOLATION.
func (s *Groups) admit(id string) error {
	if s.groups.At(id) == nil {
		return s.options.Budget.Admit(clientstate.Groups)
	}
	return s.options.Budget.AdmitGrowth(clientstate.Groups)
}

// admitJoin is admit for a JoinGroup. It passes a member that exists or replaces a static one.
func (s *Groups) admitJoin(m *protocol.JoinGroupRequest) error {
	g, instanceID := s.groups.At(m.GroupId), m.GroupInstanceId.Value
	if c := g.asConsumer(); c != nil && (c.members.At(m.MemberId) != nil || c.staticMembers.At(instanceID) != "") {
		return nil
	}
	if g != nil && (g.classic.members.At(m.MemberId) != nil || g.classic.staticMembers.At(instanceID) != "") {
		return nil
	}
	return s.admit(m.GroupId)
}

// admitOffset is admit for one offset of a commit. It passes an offset that replaces another without
// taking more memory. The error has no message, for which the response has no field.
func (s *Groups) admitOffset(id, topic string, partition int32, metadata string) (isGrowth bool, err error) {
	if g := s.groups.At(id); g != nil && g.offsets.At(topic) != nil {
		old, known := g.offsets.At(topic).get(partition)
		if known && len(metadata) <= max(len(old.metadata), smallMetadataBytes) {
			return false, nil
		}
	}
	if s.admit(id) != nil {
		return true, protocol.ErrPolicyViolation
	}
	return true, nil
}
