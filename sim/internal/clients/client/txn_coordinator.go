package client

import (
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// sendToCoordinator sends a request to the transaction or group coordinator, retrying until it gets
// a final response. indeterminate is true if an earlier attempt may have taken effect or may still
// do so.
func (p *txnInstance) sendToCoordinator(
	t *task.Task, kind int8, key string, request protocol.Message, version int16, handle func(protocol.Message) protocol.Error,
) (code protocol.Error, indeterminate bool) {
	c := p.client
	for ; ; c.BackOff(t) {
		address := p.findCoordinator(t, kind, key)
		if address == "" {
			continue
		}
		at, sentAt := c.coordinatorRef(kind, key, address), p.now()
		reply, err := p.send(t, address, true, request, version)
		c.Hooks().CountOperation()
		if err != nil {
			indeterminate = true
			continue
		}
		code = handle(reply.Message)
		reply.Release()
		c.Hooks().CountResponse("transaction", code)
		// If another instance has initialized the ID, the coordinator may not have issued this
		// epoch. For TxnOffsetCommit, the group coordinator relays the transaction coordinator's
		// errors.
		api, _ := protocol.APIByKey(request.APIKey())
		isLate := p.isRejectedAsLate(api.Key, at, code, sentAt)
		if !isLate && !p.mayBeFenced() && api.Key != protocol.KeyTxnOffsetCommit {
			c.checkCoordinatorError(api.Name, at, code, sentAt)
		}
		p.checkConcurrentTransactions(api.Name, code)
		switch code {
		case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress, protocol.ErrRequestTimedOut:
			indeterminate = true // the change may have been logged
		case protocol.ErrConcurrentTransactions, protocol.ErrUnstableOffsetCommit, protocol.ErrUnknownTopicOrPartition:
		default:
			if code == protocol.ErrNone || c.Hooks().CoordinatorSince(kind, key, address, sentAt) {
				return code, indeterminate
			} // otherwise the response came from a deposed coordinator and may be stale
		}
		p.lastError = code.Error()
	}
}

// findCoordinator sends one FindCoordinator request of a random version to a random broker. It
// returns the coordinator's address, or "" on failure.
func (p *txnInstance) findCoordinator(t *task.Task, kind int8, key string) (address string) {
	c := p.client
	version := 1 + int16(p.random(6))
	request := protocol.NewFindCoordinatorRequest()
	if request.KeyType = kind; version >= minBatchedFindVersion {
		request.CoordinatorKeys = []string{key}
	} else {
		request.Key = key
	}
	at := c.RandomBroker()
	reply, err := c.SharedConn(at, true).Send(request, version, RequestTimeout).Wait(t)
	c.Hooks().CountOperation()
	if err != nil {
		return ""
	}
	defer reply.Release()
	response := reply.Message.(*protocol.FindCoordinatorResponse)
	host, port, code := response.Host, response.Port, response.ErrorCode
	if version >= minBatchedFindVersion {
		host, port, code = response.Coordinators[0].Host, response.Coordinators[0].Port, response.Coordinators[0].ErrorCode
	}
	if code != protocol.ErrNone {
		p.lastError = "FindCoordinator: " + code.Error()
		return ""
	}
	return JoinAddress(string(append([]byte(nil), host...)), port) // copy the host before the frame is released
}
