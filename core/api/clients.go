package api

import (
	"barnabas/core/internal/clienttable"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// recordClient adds a completed request to the table of clients. rejection is an error of its response
// that healthy clients do not get, or ErrNone.
func (h *Handlers) recordClient(r *wire.Request, rejection protocol.Error) {
	e, now := r.Connection().Entry(&h.clients), h.env.Loop.Now()
	if e == nil {
		return
	}
	clienttable.SetName(&e.User, userOf(r))
	clienttable.SetName(&e.ClientID, r.Header.ClientId.Value)
	e.Count(now, protocol.ClientCounts{Requests: 1, BytesIn: int64(r.Bytes()), ThrottleMs: r.ThrottleTime().Milliseconds()})
	if rejection != protocol.ErrNone {
		e.Reject(now, r.Header.RequestApiKey, rejection)
	}
	namesCluster := r.Header.ClusterId != "" // as a node does once on each connection (rule T8)
	e.IsBroker = e.IsBroker || namesCluster && h.AllowsCluster(r, OperationClusterAction)
	if r.Facts.Err == nil && !e.IsBroker {
		h.recordUses(r, e)
	}
}

// recordWrites records the topics of a Produce request, whose records are gone by its response.
func (h *Handlers) recordWrites(r *wire.Request, m *protocol.ProduceRequest) {
	e := r.Connection().Entry(&h.clients)
	for i := 0; e != nil && i < len(m.TopicData); i++ {
		t, bytes := &m.TopicData[i], 0
		for k := range t.PartitionData {
			bytes += t.PartitionData[k].Records.Len()
		}
		h.recordTopic(e, clienttable.Writes, t.Name, t.TopicId, bytes)
	}
}

// recordTopic ignores a topic that does not exist, so that invented names take no room.
func (h *Handlers) recordTopic(e *clienttable.Entry, kind clienttable.UseKind, name string, id protocol.UUID, bytes int) {
	t := h.image().Topic(id)
	if t == nil {
		t = h.image().Topics.At(name)
	}
	if t != nil {
		e.Use(h.env.Loop.Now(), kind, t.Name, int64(bytes))
	}
}

// recordUses records the software, the group or the fetched topics of a completed request.
func (h *Handlers) recordUses(r *wire.Request, e *clienttable.Entry) {
	switch m := r.Message.(type) {
	case *protocol.FetchRequest:
		// A response names all topics that a session adds, and afterwards those that have changed.
		response, _ := r.InterceptedResponse().(*protocol.FetchResponse)
		for i := 0; response != nil && i < len(response.Responses); i++ {
			t, bytes := &response.Responses[i], 0
			for k := range t.Partitions {
				bytes += t.Partitions[k].Records.Len()
			}
			h.recordTopic(e, clienttable.Reads, t.Topic, t.TopicId, bytes)
		}
	case *protocol.ShareFetchRequest:
		for i := range m.Topics {
			h.recordTopic(e, clienttable.Reads, "", m.Topics[i].TopicId, 0)
		}
		response, _ := r.InterceptedResponse().(*protocol.ShareFetchResponse)
		for i := 0; response != nil && i < len(response.Responses); i++ {
			t, bytes := &response.Responses[i], 0
			for k := range t.Partitions {
				bytes += t.Partitions[k].Records.Len()
			}
			h.recordTopic(e, clienttable.Reads, "", t.TopicId, bytes)
		}
	case *protocol.ApiVersionsRequest:
		if m.ClientSoftwareName != "" {
			clienttable.SetName(&e.Software, m.ClientSoftwareName)
			clienttable.SetName(&e.SoftwareVersion, m.ClientSoftwareVersion)
		}
	default:
		if group := memberGroup(m); group != "" {
			e.Use(h.env.Loop.Now(), clienttable.MemberOf, group, 0)
		}
	}
}

// memberGroup returns the group for which a request joins, sends heartbeats or commits, or "".
func memberGroup(m protocol.Message) string {
	switch m := m.(type) {
	case *protocol.JoinGroupRequest:
		return m.GroupId
	case *protocol.HeartbeatRequest:
		return m.GroupId
	case *protocol.OffsetCommitRequest:
		return m.GroupId
	case *protocol.TxnOffsetCommitRequest:
		return m.GroupId
	case *protocol.ConsumerGroupHeartbeatRequest:
		return m.GroupId
	case *protocol.ShareGroupHeartbeatRequest:
		return m.GroupId
	case *protocol.StreamsGroupHeartbeatRequest:
		return m.GroupId
	}
	return ""
}

// describeClients returns the table of clients, without the connection of the request.
func (h *Handlers) describeClients(t *task.Task, r *wire.Request) (*protocol.ClientTable, error) {
	if !h.AllowsCluster(r, OperationDescribe) {
		return nil, protocol.ErrClusterAuthorizationFailed
	}
	table := &protocol.ClientTable{IsFull: h.clients.IsFull()}
	own := r.Connection().Entry(&h.clients)
	for _, e := range h.clients.Entries(h.env.Loop.Now()) {
		if row, ok := e.Describe(h.env.Loop.Now()); ok && e != own {
			table.Entries = append(table.Entries, row)
			h.slicer.charge(t, 1+len(row.Uses))
		}
	}
	return table, nil
}
