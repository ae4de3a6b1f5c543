package api

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/share"
	"barnabas/core/wire"
)

// The key types of FindCoordinator.
const (
	coordinatorTypeGroup       = 0
	coordinatorTypeTransaction = 1
	coordinatorTypeShare       = 2 // the key is GROUP:TOPIC-ID:PARTITION
)

// findCoordinator returns the coordinator of a group, a transactional ID or a share partition. That
// is the leader of the key's partition of __consumer_offsets, __transaction_state or
// __share_group_state. The first request creates the topic.
//
// Key 10, versions 0–6 (flexible from 3).
//
//   - The empty group ID has a coordinator too. It can have offsets, but no members.
func (h *Handlers) findCoordinator(r *wire.Request, m *protocol.FindCoordinatorRequest) {
	keys := m.CoordinatorKeys
	if r.Header.RequestApiVersion < 4 {
		keys = []string{m.Key}
	}
	respond := func() {
		rows := make([]protocol.Coordinator, len(keys))
		for i, key := range keys {
			rows[i] = h.coordinatorResult(r, m.KeyType, key)
		}
		h.respondFindCoordinator(r, rows)
	}
	if !slices.ContainsFunc(keys, func(id string) bool { return h.authorizeCoordinatorKey(r, m.KeyType, id) == nil }) {
		respond() // an unauthorized client must not trigger topic creation
		return
	}
	switch m.KeyType {
	case coordinatorTypeGroup:
		h.groups.topic.ensure(respond)
	case coordinatorTypeTransaction:
		if err := h.transactions.checkSupported(); err != nil {
			h.transactions.logUnsupported(err)
			respond()
			return
		}
		h.transactions.topic.ensure(respond)
	case coordinatorTypeShare:
		h.shareCoordinator.topic.ensure(respond)
	default:
		respond()
	}
}

// coordinatorResult builds the result for one key.
func (h *Handlers) coordinatorResult(r *wire.Request, kind int8, key string) protocol.Coordinator {
	row := protocol.Coordinator{Key: key, NodeId: -1, Port: -1}
	h.redirect(r)
	leader, err := h.authorizedCoordinator(r, kind, key)
	if err != nil {
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		return row
	}
	at, has := h.endpoint(r, leader)
	if !has {
		row.ErrorCode, row.ErrorMessage = errorCode(fmt.Errorf("%w: broker %d has no listener that matches the client's",
			protocol.ErrCoordinatorNotAvailable, leader.ID))
		return row
	}
	row.NodeId, row.Host, row.Port = leader.ID, at.Host, int32(at.Port)
	return row
}

// authorizeCoordinatorKey checks that the client may look up the key's coordinator.
func (h *Handlers) authorizeCoordinatorKey(r *wire.Request, kind int8, id string) error {
	switch kind {
	case coordinatorTypeTransaction:
		return h.check(r, OperationDescribe, ResourceTransactionalID, id)
	case coordinatorTypeShare:
		return h.check(r, OperationClusterAction, ResourceCluster, ClusterName)
	}
	return h.check(r, OperationDescribe, ResourceGroup, id)
}

// authorizedCoordinator is lookupCoordinator after authorizing the client.
func (h *Handlers) authorizedCoordinator(r *wire.Request, kind int8, id string) (*metadata.Broker, error) {
	if err := h.authorizeCoordinatorKey(r, kind, id); err != nil {
		return nil, err
	}
	return h.lookupCoordinator(kind, id)
}

// lookupCoordinator returns the broker that coordinates the key.
func (h *Handlers) lookupCoordinator(kind int8, id string) (*metadata.Broker, error) {
	name := offsetsTopic
	switch {
	case kind == coordinatorTypeTransaction && id == "":
		return nil, fmt.Errorf("%w: the transactional ID is empty", protocol.ErrInvalidRequest)
	case kind == coordinatorTypeTransaction:
		if err := h.transactions.checkSupported(); err != nil {
			return nil, err
		}
		name = transactionsTopic
	case kind == coordinatorTypeShare:
		if _, err := share.ParseKey(id); err != nil {
			return nil, err
		}
		name = shareStateTopic
	case kind != coordinatorTypeGroup:
		return nil, fmt.Errorf("%w: unknown coordinator type %d", protocol.ErrInvalidRequest, kind)
	}
	image := h.image()
	topic := image.Topics.At(name)
	if topic == nil {
		return nil, fmt.Errorf("%w: %s could not be created", protocol.ErrCoordinatorNotAvailable, name)
	}
	partition := topic.Partitions.At(PartitionOf(id, topic.Partitions.Len()))
	leader, known := image.Brokers.Get(partition.Leader)
	isAvailable := known && !leader.Fenced && !h.isWithdrawn(leader.ID)
	if mutant.On(mutant.ShrunkIsNotFound) && len(partition.ISR) < len(partition.Replicas) {
		isAvailable = false
	}
	if !isAvailable {
		return nil, fmt.Errorf("%w: partition %d of %s has no leader", protocol.ErrCoordinatorNotAvailable, partition.ID, name)
	}
	return leader, nil
}

// respondFindCoordinator sends the results in the request's version. Before version 4 the single
// result is in top-level fields.
func (h *Handlers) respondFindCoordinator(r *wire.Request, rows []protocol.Coordinator) {
	response := &protocol.FindCoordinatorResponse{}
	response.Default()
	if r.Header.RequestApiVersion >= 4 {
		response.Coordinators = rows
		r.Respond(response, nil)
		return
	}
	response.ErrorCode, response.NodeId, response.Host, response.Port = rows[0].ErrorCode, rows[0].NodeId, rows[0].Host, rows[0].Port
	if r.Header.RequestApiVersion >= 1 {
		response.ErrorMessage = rows[0].ErrorMessage
	}
	r.Respond(response, nil)
}

func rejectFindCoordinator(m *protocol.FindCoordinatorRequest, err error) *protocol.FindCoordinatorResponse {
	response := protocol.NewFindCoordinatorResponse()
	response.NodeId, response.Port = -1, -1
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	response.Coordinators = mapSlice(m.CoordinatorKeys, func(key *string) protocol.Coordinator {
		return protocol.Coordinator{Key: *key, NodeId: -1, Port: -1, ErrorCode: response.ErrorCode, ErrorMessage: response.ErrorMessage}
	})
	return response
}

// adaptFindCoordinator clears the top-level fields from version 4 on, where each key has its own
// error.
func adaptFindCoordinator(version int16, response *protocol.FindCoordinatorResponse) {
	if version >= 4 {
		*response = protocol.FindCoordinatorResponse{Coordinators: response.Coordinators}
	}
}

func findCoordinatorResources(m *protocol.FindCoordinatorRequest, name resourceVisitor) {
	keys := m.CoordinatorKeys
	if keys == nil {
		keys = []string{m.Key}
	}
	for _, key := range keys {
		switch m.KeyType {
		case coordinatorTypeTransaction:
			name.transaction(key)
		case coordinatorTypeGroup:
			name.group(key)
		}
	}
}
