package load

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// The key types of FindCoordinator.
const (
	groupKey       = 0
	transactionKey = 1
)

// coordinator is a client's connection to the coordinator of a group or a transactional ID. Several
// tasks may share it.
type coordinator struct {
	*client
	key     string
	keyType int8
	conn    *wire.Peer // nil while the coordinator is unknown
}

// find returns the connection, and looks the coordinator up if necessary.
func (c *coordinator) find(t *task.Task) *wire.Peer {
	for retries := 0; c.conn == nil; retries++ {
		var broker int32
		c.askAny(t, &protocol.FindCoordinatorRequest{Key: c.key, KeyType: c.keyType}, 3, func(m protocol.Message) bool {
			response := m.(*protocol.FindCoordinatorResponse)
			broker = response.NodeId
			return response.ErrorCode == protocol.ErrNone
		})
		conn := c.connect(broker)
		reply, err := c.handshake(conn).Wait(t)
		if err != nil {
			c.avoid(broker)
			t.Sleep(c.retryAt(retries))
			continue
		}
		reply.Release()
		if c.conn == nil {
			c.conn = conn
		} else { // another task was faster
			conn.Close()
		}
	}
	return c.conn
}

// attempt sends a request once. handle returns the response's error code. isFinal is false if the request
// must be repeated, because the coordinator has failed, has moved or is busy.
func (c *coordinator) attempt(
	t *task.Task, request protocol.Message, version int16, timeout time.Duration, handle func(protocol.Message) protocol.Error,
) (code protocol.Error, isFinal bool) {
	conn := c.find(t)
	code = protocol.ErrNetworkException
	reply, err := c.sendWithin(conn, request, version, timeout).Wait(t)
	if err == nil {
		code = handle(reply.Message)
		reply.Release()
	}
	switch code {
	case protocol.ErrNetworkException, protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrRequestTimedOut:
		if c.conn == conn {
			c.conn = nil
			conn.Close()
		}
		return code, false
	case protocol.ErrCoordinatorLoadInProgress, protocol.ErrConcurrentTransactions, protocol.ErrUnstableOffsetCommit:
		return code, false
	}
	return code, true
}

// ask repeats a request until its outcome is final.
func (c *coordinator) ask(
	t *task.Task, request protocol.Message, version int16, timeout time.Duration, handle func(protocol.Message) protocol.Error,
) protocol.Error {
	for {
		if code, isFinal := c.attempt(t, request, version, timeout, handle); isFinal {
			return code
		}
		t.Sleep(c.retryAt(0))
	}
}
