package api

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// metadata describes brokers and topics from this broker's metadata image.
//
// Key 3, versions 0–13 (flexible from 9).
//
//   - A null topic list (an empty one in version 0) selects all topics.
//   - Unknown topics are created if both the client and auto.create.topics.enable allow it, and the
//     response waits for them. They get this broker's num.partitions and default.replication.factor
//     if it sets them, otherwise the controller's. Creation requires the Create operation and
//     counts toward controller_mutation_rate. Internal topics are never created this way, because
//     they need their own configs.
//   - Each topic is a consistent snapshot, but a large response may reflect several points in time.
//   - Brokers are listed with their endpoints on the client's listener. Brokers without that
//     listener are omitted, and the partitions that they lead get LISTENER_NOT_FOUND.
//   - Fenced brokers are listed only if there are no others, as when a whole cluster shuts down.
//     After an empty list, librdkafka forgets all brokers, and may never bootstrap again.
//   - A broker that was replaced and cannot apply metadata omits itself, and its partitions get
//     LEADER_NOT_AVAILABLE (rule S36).
func (h *Handlers) metadata(t *task.Task, r *wire.Request, m *protocol.MetadataRequest) {
	missing := h.topicsToAutoCreate(r, m)
	if len(missing) == 0 {
		r.Respond(h.metadataResponse(t, r, m, nil), nil)
		return
	}
	partitions, factor := int32(-1), int16(-1)
	settings := h.options.Settings()
	if settings.IsExplicit("num.partitions") {
		partitions = h.options.NumPartitions
	}
	if settings.IsExplicit("default.replication.factor") {
		factor = int16(settings.Int("default.replication.factor"))
	}
	topics := mapSlice(missing, func(name *string) protocol.CreatableTopic {
		return protocol.CreatableTopic{Name: *name, NumPartitions: partitions, ReplicationFactor: factor}
	})
	isSliced := t != nil
	h.autoCreate(r, topics, func(results []protocol.CreatableTopicResult) {
		rejected := make(map[string]protocol.Error)
		for i := range results {
			switch row := &results[i]; row.ErrorCode {
			case protocol.ErrNone, protocol.ErrThrottlingQuotaExceeded: // the topic is unknown, so the client retries
			case protocol.ErrNotController, protocol.ErrRequestTimedOut:
				// Clients do not expect these codes in Metadata. They retry on this one.
				rejected[row.Name] = protocol.ErrLeaderNotAvailable
			default:
				rejected[row.Name] = row.ErrorCode
			}
		}
		respond := func(t *task.Task) { r.Respond(h.metadataResponse(t, r, m, rejected), nil) }
		if isSliced {
			h.slicer.start(respond)
		} else {
			respond(nil)
		}
	})
}

// topicsToAutoCreate returns the requested topics that are unknown and eligible for auto-creation.
func (h *Handlers) topicsToAutoCreate(r *wire.Request, m *protocol.MetadataRequest) []string {
	allowed := h.options.AutoCreateTopics && (m.AllowAutoTopicCreation || r.Header.RequestApiVersion < 4)
	if !allowed {
		return nil
	}
	var names []string
	seen := make(map[string]bool)
	image := h.image()
	for i := range m.Topics {
		name := m.Topics[i].Name
		if _, known := image.Topics.Get(name.Value); !isByID(&m.Topics[i]) && !known && !seen[name.Value] && !protocol.IsInternal(name.Value) &&
			h.isAllowed(r, OperationDescribe, ResourceTopic, name.Value) {
			seen[name.Value] = true
			names = append(names, name.Value)
		}
	}
	return names
}

// metadataResponse builds the response. rejected holds the errors of failed auto-creations.
func (h *Handlers) metadataResponse(t *task.Task, r *wire.Request, m *protocol.MetadataRequest,
	rejected map[string]protocol.Error,
) *protocol.MetadataResponse {
	response := h.brokersAndTopics(t, r, m, rejected)
	if m.IncludeClusterAuthorizedOperations {
		response.ClusterAuthorizedOperations = h.authorizedClusterOperations(r)
	}
	for i := range response.Topics {
		if row := &response.Topics[i]; m.IncludeTopicAuthorizedOperations && row.ErrorCode == protocol.ErrNone {
			row.TopicAuthorizedOperations = h.authorizedOperations(r, ResourceTopic, row.Name.Value, topicOperations)
		}
	}
	return response
}

func (h *Handlers) brokersAndTopics(t *task.Task, r *wire.Request, m *protocol.MetadataRequest,
	rejected map[string]protocol.Error,
) *protocol.MetadataResponse {
	image, near := h.image(), h.listenerView(r)
	response := &protocol.MetadataResponse{}
	response.Default()
	response.ClusterId = protocol.String(h.options.ClusterID)
	response.ControllerId = h.options.Self
	response.Brokers = h.listBrokers(r, false)
	if len(response.Brokers) == 0 {
		response.Brokers = h.listBrokers(r, true)
	}
	if h.isWithdrawn(h.options.Self) && len(response.Brokers) > 0 {
		response.ControllerId = response.Brokers[0].NodeId
	}
	if isForAllTopics(r, m) {
		for _, name := range slices.Clone(image.Topics.Keys()) {
			// the topic may have been deleted since an earlier time slice
			if topic, ok := image.Topics.Get(name); ok && h.isAllowed(r, OperationDescribe, ResourceTopic, name) {
				response.Topics = append(response.Topics, h.describeTopic(image, near, topic))
				h.slicer.charge(t, topic.Partitions.Len())
			}
		}
		return response
	}
	for i := range m.Topics {
		row := h.topicMetadata(r, image, near, &m.Topics[i], rejected)
		response.Topics = append(response.Topics, row)
		h.slicer.charge(t, max(1, len(row.Partitions)))
	}
	return response
}

// listBrokers returns the brokers that have the client's listener.
func (h *Handlers) listBrokers(r *wire.Request, includesFenced bool) (brokers []protocol.MetadataResponseBroker) {
	for id, b := range h.image().Brokers.All {
		if b.Fenced && !includesFenced || h.isWithdrawn(id) {
			continue
		}
		at, has := h.endpoint(r, b)
		if !has {
			continue
		}
		brokers = append(brokers, protocol.MetadataResponseBroker{NodeId: id, Host: at.Host, Port: int32(at.Port), Rack: b.Rack})
	}
	return brokers
}

// isForAllTopics reports whether the request selects all topics.
func isForAllTopics(r *wire.Request, m *protocol.MetadataRequest) bool {
	return m.Topics == nil || r.Header.RequestApiVersion == 0 && len(m.Topics) == 0
}

// countMetadataPartitions returns the number of partitions in the response. It stops counting above
// the time slice budget.
func (h *Handlers) countMetadataPartitions(r *wire.Request, m *protocol.MetadataRequest) (n int) {
	image := h.image()
	if isForAllTopics(r, m) {
		for _, topic := range image.Topics.All {
			if n += topic.Partitions.Len(); n > h.slicer.budget {
				break
			}
		}
		return n
	}
	for i := 0; i < len(m.Topics) && n <= h.slicer.budget; i++ {
		topic := image.Topics.At(m.Topics[i].Name.Value)
		if isByID(&m.Topics[i]) {
			topic = image.Topic(m.Topics[i].TopicId)
		}
		if topic != nil {
			n += topic.Partitions.Len()
		}
	}
	return n
}

// isByID reports whether the topic is requested by ID. The Java client sends an empty name with the
// ID.
func isByID(requested *protocol.MetadataRequestTopic) bool {
	return !requested.Name.Valid || !requested.TopicId.IsZero()
}

// topicMetadata describes one topic that was requested by name or ID.
func (h *Handlers) topicMetadata(r *wire.Request, image *metadata.Image, near listenerView, requested *protocol.MetadataRequestTopic, rejected map[string]protocol.Error,
) protocol.MetadataResponseTopic {
	var row protocol.MetadataResponseTopic
	row.Default()
	if isByID(requested) {
		if t := image.Topic(requested.TopicId); t != nil {
			if err := h.check(r, OperationDescribe, ResourceTopic, t.Name); err != nil { // do not reveal the name
				row.TopicId = requested.TopicId
				row.ErrorCode, _ = errorCode(err)
				return row
			}
			return h.describeTopic(image, near, t)
		}
		row.ErrorCode, row.TopicId, row.Name = protocol.ErrUnknownTopicId, requested.TopicId, requested.Name
		return row
	}
	if err := h.check(r, OperationDescribe, ResourceTopic, requested.Name.Value); err != nil {
		row.Name = requested.Name
		row.ErrorCode, _ = errorCode(err)
		return row
	}
	if t, ok := image.Topics.Get(requested.Name.Value); ok {
		return h.describeTopic(image, near, t)
	}
	row.ErrorCode, row.Name = unknownTopicError(requested.Name.Value), requested.Name
	if code, ok := rejected[requested.Name.Value]; ok {
		row.ErrorCode = code
	}
	return row
}

// unknownTopicError returns the error for a missing topic. Clients wait for a topic that may still
// be created, but not for one with an invalid name.
func unknownTopicError(name string) protocol.Error {
	if metadata.CheckTopicName(name) != nil {
		return protocol.ErrInvalidTopicException
	}
	return protocol.ErrUnknownTopicOrPartition
}

func (n listenerView) describePartitions(image *metadata.Image, t *metadata.Topic) []protocol.MetadataResponsePartition {
	rows := make([]protocol.MetadataResponsePartition, 0, t.Partitions.Len())
	for id, p := range t.Partitions.All {
		leader, code := n.leader(p)
		rows = append(rows, protocol.MetadataResponsePartition{
			ErrorCode: code, PartitionIndex: id, LeaderId: leader, LeaderEpoch: p.LeaderEpoch, ReplicaNodes: p.Replicas, IsrNodes: p.ISR,
			OfflineReplicas: n.offlineReplicas(image, p),
		})
	}
	return rows
}

func rejectMetadata(m *protocol.MetadataRequest, err error) *protocol.MetadataResponse {
	response := protocol.NewMetadataResponse()
	response.ErrorCode, _ = errorCode(err)
	response.Topics = mapSlice(m.Topics, func(t *protocol.MetadataRequestTopic) protocol.MetadataResponseTopic {
		row := protocol.NewMetadataResponseTopic()
		row.Name, row.TopicId, row.ErrorCode = t.Name, t.TopicId, response.ErrorCode
		return row
	})
	return response
}

func metadataResources(m *protocol.MetadataRequest, name resourceVisitor) {
	for i := range m.Topics {
		name.topic(m.Topics[i].Name.Value, m.Topics[i].TopicId)
	}
}
