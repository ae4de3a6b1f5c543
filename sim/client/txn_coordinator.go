package client

import (
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// sendToCoordinator sends a request to whoever coordinates the transactional id, or the group, until there is an answer that counts. unsure says that
// an earlier try may have had an effect, or may have one yet.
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
		reply, err := c.SharedConn(address, true).Send(request, version, RequestTimeout).Wait(t)
		c.Hooks().CountOperation()
		if err != nil {
			indeterminate = true
			continue
		}
		code = handle(reply.Message)
		reply.Release()
		c.Hooks().CountResponse("transaction", code)
		// Where another process has asked, the coordinator may not have given this epoch. And a group's passes on what that of the transaction says.
		api, _ := protocol.APIByKey(request.APIKey())
		if !p.mayBeFenced() && api.Key != protocol.KeyTxnOffsetCommit {
			c.checkCoordinatorError(api.Name, at, code, sentAt)
		}
		p.checkConcurrentTransactions(api.Name, code)
		switch code {
		case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress, protocol.ErrRequestTimedOut:
			indeterminate = true // it may have been written down
		case protocol.ErrConcurrentTransactions, protocol.ErrUnstableOffsetCommit, protocol.ErrUnknownTopicOrPartition:
		default:
			if code == protocol.ErrNone || c.Hooks().CoordinatorSince(kind, key, address, sentAt) {
				return code, indeterminate
			} // else it tells what was: another broker coordinates that by now
		}
		p.lastError = code.Error()
	}
}

// findCoordinator asks any broker who coordinates, and returns its address, or "".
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
	return JoinAddress(string(append([]byte(nil), host...)), port) // the frame goes
}
