package check

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/simnet"
)

// Connections requires a reason for each connection that a broker closes or refuses. A client retries
// and never learns the reason, so a broker that closes connections needlessly would keep every
// guarantee and only be slower.
type Connections struct {
	env                *Env
	noticedDisconnects perBroker[int] // how many of Broker.InjectedDisconnects clients have seen
}

// Watch wraps the handler of a connection that a client is about to dial. The caller must pass the
// error of the dial to onDialed.
func (c *Connections) Watch(address string, handler env.ConnHandler) (_ env.ConnHandler, onDialed func(error)) {
	b := c.env.BrokerAt(address)
	conn := &checkedConn{handler, c, b, c.env.Now(), b.Starts, b.Up, c.env.Now()}
	c.env.Causes.Count(excuse.ConnectionClosed.String(), b.Up)
	return conn, conn.checkDialError
}

// checkedConn is one client connection.
type checkedConn struct {
	env.ConnHandler
	*Connections
	broker         *view.Broker
	dialedAt       task.Instant
	incarnation    uint64 // incarnation of the broker process at dial time
	wasUp          bool   // the broker process was ready at dial time
	lastResponseAt task.Instant
}

// OnFrame records the time of a response and forwards it.
func (c *checkedConn) OnFrame(f *env.Frame) {
	c.lastResponseAt = c.env.Now()
	c.ConnHandler.OnFrame(f)
}

// OnClose checks the reason for the close and forwards it.
func (c *checkedConn) OnClose(err error) {
	c.checkClose(err)
	c.ConnHandler.OnClose(err)
}

// isExcused reports whether the broker need not accept or keep the connection. The start of the
// process that accepted the connection is no excuse.
func (c *checkedConn) isExcused() bool {
	since := c.dialedAt
	if c.broker.Starts == c.incarnation && c.broker.Up {
		since = max(since, c.broker.UpSince+1)
	}
	return c.env.IsExcused(excuse.ConnectionClosed, protocol.ErrNone, since, c.broker.ID)
}

// mayHaveLookedIdle reports whether a fault has delayed the connection within the idle timeout.
func (c *checkedConn) mayHaveLookedIdle(timeout time.Duration) bool {
	return c.env.isBlocked(excuse.ConnectionClosed, c.env.Model.Broker(c.broker.ID, max(c.dialedAt, c.env.Now().Add(-timeout))))
}

// checkDialError reports a refused connection to a broker that should be listening.
func (c *checkedConn) checkDialError(err error) {
	if errors.Is(err, env.ErrRefused) && c.wasUp && !c.isExcused() {
		c.env.reportf("ClosedWithoutReason", "broker %d refuses connections although it is not shutting down",
			violation.Node(c.broker.ID))
	}
}

// idleTimeoutSlack bounds how much earlier a broker's idle timer may have started than the
// client's.
const idleTimeoutSlack = 4 * time.Second

// checkClose reports a connection that the broker closed without a reason. Connections that a
// network fault breaks are reset instead, and are exempt.
func (c *checkedConn) checkClose(err error) {
	_, mayBeRejected := c.ConnHandler.(interface{ MayBeRefused() })
	if err == nil || errors.Is(err, simnet.ErrReset) || mayBeRejected || c.isExcused() {
		return
	}
	quiet := c.env.Now().Sub(c.lastResponseAt)
	longest := c.broker.Config.Duration("connections.max.idle.ms")
	if longest >= 0 && (quiet >= longest-idleTimeoutSlack || c.mayHaveLookedIdle(longest)) {
		return
	}
	if noticed := c.noticedDisconnects.of(c.broker); *noticed < c.broker.InjectedDisconnects {
		*noticed++
		return
	}
	c.env.reportf("ClosedWithoutReason", "broker %d closed a client connection without a reason, %v after it was opened and %v after its last response: %v",
		violation.Node(c.broker.ID), c.env.Now().Sub(c.dialedAt), quiet, err)
}
