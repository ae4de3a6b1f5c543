package client

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// retryOnAnyBroker sends a request to random brokers until it succeeds or fails with one of the
// accepted codes.
func (c *Client) retryOnAnyBroker(t *task.Task, request protocol.Message, version int16, code func(protocol.Message) protocol.Error, accepted ...protocol.Error) {
	for ; ; c.BackOff(t) {
		address := c.RandomBroker()
		if got, ok := c.sendOnce(t, address, request, version, code); ok && (got == protocol.ErrNone || slices.Contains(accepted, got)) {
			return
		}
	}
}

// sendOnce sends a request to one broker and returns its error code. ok is false if there was no
// response.
func (c *Client) sendOnce(t *task.Task, address string, request protocol.Message, version int16, code func(protocol.Message) protocol.Error) (got protocol.Error, ok bool) {
	reply, err := c.SharedConn(address, true).Send(request, version, RequestTimeout).Wait(t)
	c.Hooks().CountOperation()
	if err != nil {
		return protocol.ErrUnknownServerError, false
	}
	defer reply.Release()
	return code(reply.Message), true
}

// findCoordinator sends one FindCoordinator request to a random broker. It returns the
// coordinator's address, or "" on failure.
func (c *Client) findCoordinator(t *task.Task, kind int8, key string) (address string) {
	request := &protocol.FindCoordinatorRequest{KeyType: kind, CoordinatorKeys: []string{key}}
	at := c.RandomBroker()
	c.sendOnce(t, at, request, 6, func(m protocol.Message) protocol.Error {
		found := m.(*protocol.FindCoordinatorResponse).Coordinators[0]
		if found.ErrorCode == protocol.ErrNone {
			address = JoinAddress(found.Host, found.Port)
		}
		return found.ErrorCode
	})
	return address
}
