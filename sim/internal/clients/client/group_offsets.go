package client

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/plan"
)

// registerKey returns the name of the register that models the group's offset for p in the client
// history.
func (m *Member) registerKey(p ledger.Partition) string { return offsetRegisterKey(m.plan.Group, p) }

// OffsetKeyPrefix begins the names of the registers that model committed offsets.
const OffsetKeyPrefix = "offset/"

func offsetRegisterKey(group string, p ledger.Partition) string {
	name := OffsetKeyPrefix + group + "/" + p.String()
	if p.Incarnation > 0 {
		name += fmt.Sprintf("#%d", p.Incarnation)
	}
	return name
}

// offsetValue encodes a committed offset as a register value. The metadata text makes the value of
// each commit unique.
func offsetValue(offset int64, text string) string {
	if offset < 0 {
		return ""
	}
	return fmt.Sprintf("%d/%s", offset, text)
}

// offsetCommit is a set of offsets to commit, with the member ID and generation to commit them
// under.
type offsetCommit struct {
	memberID   string
	generation int32
	partitions []ledger.Partition
	offsets    []int64
}

// commit commits the member's positions and waits for the response.
func (m *Member) commit(t *task.Task) {
	if len(m.owned) == 0 {
		return
	}
	parts := m.owned
	c := &offsetCommit{memberID: m.id, generation: m.generation}
	for _, p := range parts {
		c.partitions, c.offsets = append(c.partitions, p.Partition()), append(c.offsets, p.position)
	}
	m.previousCommit = c
	for i, outcome := range m.sendCommit(t, c) {
		if outcome == linearizability.OK {
			parts[i].committed, parts[i].confirmed = c.offsets[i], true
		}
	}
}

// maybeSendStaleCommit sometimes replays the last commit of the previous generation, like a thread
// that missed the rebalance. The coordinator must reject it.
func (m *Member) maybeSendStaleCommit(t *task.Task) {
	c := m.previousCommit
	m.previousCommit = nil
	if c != nil && c.memberID == m.id && c.generation != m.generation && m.client.Random(4, streamStaleCommit, m.plan.ID, uint64(m.generation)) == 0 {
		m.sendCommit(t, c)
		m.rejoin = false // the error concerned the old generation
	}
}

// sendCommit sends OffsetCommit and returns the outcome for each partition.
func (m *Member) sendCommit(t *task.Task, c *offsetCommit) []linearizability.Outcome {
	m.commits++
	text := fmt.Sprintf("%d.%d", m.witnessID, m.commits)
	request := protocol.NewOffsetCommitRequest()
	request.GroupId, request.GenerationIdOrMemberEpoch, request.MemberId = m.plan.Group, c.generation, c.memberID
	request.GroupInstanceId = m.instanceID(m.versions.commit, minStaticCommitVersion)
	if m.plan.Expires > 0 && m.versions.commit <= maxCommitVersionWithRetention {
		request.RetentionTimeMs = m.plan.Expires.Milliseconds()
	}
	topic := protocol.OffsetCommitRequestTopic{Name: m.plan.Topic}
	if m.versions.commit >= minCommitVersionWithTopicID {
		topic.TopicId = m.topicID(t, c.partitions[0])
	}
	for i, p := range c.partitions {
		row := protocol.NewOffsetCommitRequestPartition()
		row.PartitionIndex, row.CommittedOffset, row.CommittedMetadata = p.Index, c.offsets[i], protocol.String(text)
		topic.Partitions = append(topic.Partitions, row)
	}
	request.Topics = []protocol.OffsetCommitRequestTopic{topic}
	hooks := m.client.Hooks()
	tick, name, calledAt := m.group.Snapshot(), m.name(), m.client.Now()
	holder, term := m.incarnationName(), m.coordinatorTerm()
	record := func(i int, outcome linearizability.Outcome) {
		key, value := m.registerKey(c.partitions[i]), offsetValue(c.offsets[i], text)
		hooks.Witness.Register(linearizability.Set, m.witnessID, calledAt, key, value, outcome)
	}
	m.abandonCommit = func() {
		for i := range c.partitions {
			record(i, linearizability.Unknown)
		}
	}
	reply := m.sendToCoordinator(t, request, m.versions.commit, RequestTimeout)
	m.abandonCommit = nil
	outcomes := make([]linearizability.Outcome, len(c.partitions))
	for i, p := range c.partitions {
		outcomes[i] = linearizability.Unknown
		if reply != nil {
			code := reply.Message.(*protocol.OffsetCommitResponse).Topics[0].Partitions[i].ErrorCode
			switch {
			case code == protocol.ErrNone:
				outcomes[i] = linearizability.OK
				if !hooks.Corrupted() {
					m.group.CheckCommit(tick, name, c.generation, m.KeepsOffsets(), !m.versions.consumerProtocol)
					if m.versions.consumerProtocol && term.isCurrent(m.client) {
						m.group.RecordCommit(holder, int64(calledAt), int64(m.client.Now()), p)
					}
				}
			case m.handleError("commit", code, calledAt):
				outcomes[i] = linearizability.Failed
			}
		}
		record(i, outcomes[i])
	}
	if reply != nil {
		reply.Release()
	}
	return outcomes
}

// topicID returns the ID of the partition's topic.
func (m *Member) topicID(t *task.Task, p ledger.Partition) protocol.UUID {
	_, id := m.client.Leader(t, ledger.Partition{Topic: p.Topic, Incarnation: p.Incarnation})
	return id
}

// committedOffset is one partition's entry in an OffsetFetch response.
type committedOffset struct {
	offset   int64
	metadata string
}

// fetchOffsets returns the group's committed offsets for parts, or nil if the request failed.
func (m *Member) fetchOffsets(t *task.Task, parts []ledger.Partition) []committedOffset {
	var indexes []int32
	for _, p := range parts {
		indexes = append(indexes, p.Index)
	}
	request, calledAt := protocol.NewOffsetFetchRequest(), m.client.Now()
	if m.versions.fetch < minBatchedOffsetFetchVersion {
		request.GroupId, request.Topics = m.plan.Group, []protocol.OffsetFetchRequestTopic{{Name: m.plan.Topic, PartitionIndexes: indexes}}
	} else {
		group := protocol.NewOffsetFetchRequestGroup()
		topic := protocol.OffsetFetchRequestTopics{Name: m.plan.Topic, PartitionIndexes: indexes}
		if m.versions.fetch >= minOffsetFetchVersionWithTopicID {
			topic.TopicId = m.topicID(t, parts[0])
		}
		group.GroupId, group.Topics = m.plan.Group, []protocol.OffsetFetchRequestTopics{topic}
		if m.versions.consumerProtocol {
			group.MemberId, group.MemberEpoch = protocol.String(m.id), m.generation
		}
		request.Groups = []protocol.OffsetFetchRequestGroup{group}
	}
	reply := m.sendToCoordinator(t, request, m.versions.fetch, RequestTimeout)
	if reply == nil {
		return nil
	}
	defer reply.Release()
	response := reply.Message.(*protocol.OffsetFetchResponse)
	code, rows := response.ErrorCode, []protocol.OffsetFetchResponsePartitions(nil)
	if len(response.Groups) == 1 {
		if code = response.Groups[0].ErrorCode; code == protocol.ErrNone {
			rows = response.Groups[0].Topics[0].Partitions
		}
	} else if code == protocol.ErrNone {
		for _, row := range response.Topics[0].Partitions {
			rows = append(rows, protocol.OffsetFetchResponsePartitions(row))
		}
	}
	var all []committedOffset
	for i := range rows {
		if rows[i].ErrorCode != protocol.ErrNone {
			code = rows[i].ErrorCode
		}
		all = append(all, committedOffset{rows[i].CommittedOffset, rows[i].Metadata.Value})
	}
	if code != protocol.ErrNone {
		m.handleError("offset-fetch", code, calledAt)
		return nil
	}
	for i := range all {
		all[i].metadata = string(append([]byte(nil), all[i].metadata...)) // copy it before the frame is released
	}
	return all
}

// startConsuming starts consuming own from the group's committed offsets, and reports whether it
// could fetch them.
func (m *Member) startConsuming(t *task.Task, own []ledger.Partition) bool {
	var from []committedOffset
	own = m.livePartitions(own)
	if len(own) > 0 {
		calledAt, term := m.client.Now(), m.coordinatorTerm()
		if from = m.fetchOffsets(t, own); from == nil || len(m.livePartitions(own)) < len(own) {
			return false
		}
		if m.plan.Expires == 0 {
			m.recordFetchedOffsets(calledAt, term, own, from)
		}
	}
	isRevoked := func(p ledger.Partition) bool { return !slices.Contains(m.target, p) }
	if m.versions.consumerProtocol && slices.ContainsFunc(own, isRevoked) {
		return false // a heartbeat changed the assignment while the offsets were fetched
	}
	hooks := m.client.Hooks()
	if !m.versions.consumerProtocol { // the consumer protocol adds to the owned partitions instead
		m.owned = nil
	}
	for i, p := range own {
		if !hooks.Corrupted() {
			m.group.CheckStartOffset(m.name(), p, from[i].offset)
		}
		start := max(from[i].offset, 0)
		if m.client.truncated[p] { // an offset that was committed before the loss may be beyond the log end
			start = min(start, hooks.Ledger.End(p))
		}
		m.owned = append(m.owned, &ownedPartition{Consumer: m.newConsumer(p, start), committed: from[i].offset})
	}
	m.assigned = true
	return true
}

// recordFetchedOffsets records fetched offsets in the witness, unless the coordinator's term ended
// during the request.
func (m *Member) recordFetchedOffsets(calledAt task.Instant, term coordinatorTerm, parts []ledger.Partition, got []committedOffset) {
	if !term.isCurrent(m.client) {
		return
	}
	for i, p := range parts {
		m.client.Hooks().Witness.Register(linearizability.Get, m.witnessID, calledAt, m.registerKey(p), offsetValue(got[i].offset, got[i].metadata), linearizability.OK)
	}
}

// newConsumer returns a consumer for p that has no task of its own. The member polls it.
func (m *Member) newConsumer(p ledger.Partition, from int64) *Consumer {
	c := &Consumer{
		client: m.client, leaderEpoch: -1, conns: m.fetchConns, reader: m.client.Hooks().Witness.AddReader(p), position: from, firstOffset: from,
		plan: ConsumerPlan{
			Consumer:  plan.Consumer{Topic: p.Topic, Partition: p.Index, BytesMin: 1, BytesMax: 1 << 20},
			Partition: p, StopAt: m.plan.StopAt,
		},
	}
	m.client.Hooks().Witness.Seek(c.reader, from)
	return c
}

// verifyCommitted fetches the offsets that the member has just committed and records them in the
// witness. Offsets do not expire while a group has members, so if they have a retention time, a
// heartbeat must confirm that the member stayed in the group.
func (m *Member) verifyCommitted(t *task.Task) {
	var own []ledger.Partition
	for _, p := range m.owned {
		if p.confirmed {
			own = append(own, p.Partition())
		}
	}
	if len(own) == 0 {
		return
	}
	calledAt, term, process, generation := m.client.Now(), m.coordinatorTerm(), m.incarnation, m.generation
	got := m.fetchOffsets(t, own)
	if got == nil || m.plan.Expires > 0 && (!m.classicHeartbeat(t) || m.incarnation != process || m.generation != generation) {
		return
	}
	m.recordFetchedOffsets(calledAt, term, own, got)
}
