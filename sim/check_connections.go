package sim

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/simnet"
)

// A client retries when a broker closes or refuses a connection, and never learns the reason. A
// broker that closes connections needlessly would therefore keep every guarantee and only be
// slower. The simulator knows every legitimate reason and reports all other closes.

// checkedNetwork wraps a client's network to check how its connections end.
type checkedNetwork struct {
	env.Network
	sim *simulation
}

// Dial connects and checks the outcome. The SASL listener is exempt: its users are legitimately
// rejected and deleted, and their workload checks that.
func (n checkedNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	if strings.HasSuffix(address, fmt.Sprint(":", saslPort)) {
		return n.Network.Dial(address, options, handler)
	}
	c := &checkedConn{ConnHandler: handler, sim: n.sim, broker: n.sim.brokerAt(address)}
	c.dialedAt, c.incarnation, c.wasUp = n.sim.kernel.Now(), c.broker.starts, c.broker.up
	c.lastResponseAt = c.dialedAt
	n.sim.causes.Count(excuse.ConnectionClosed.String(), c.wasUp)
	pending := n.Network.Dial(address, options, c)
	pending.Then(func(_ env.Conn, err error) { c.checkDialError(err) })
	return pending
}

// checkedConn is one client connection.
type checkedConn struct {
	env.ConnHandler
	sim            *simulation
	broker         *broker
	dialedAt       task.Instant
	incarnation    uint64 // incarnation of the broker process at dial time
	wasUp          bool   // the broker process was ready at dial time
	lastResponseAt task.Instant
}

// OnFrame records the time of a response and forwards it.
func (c *checkedConn) OnFrame(f *env.Frame) {
	c.lastResponseAt = c.sim.kernel.Now()
	c.ConnHandler.OnFrame(f)
}

// OnClose checks the reason for the close and forwards it.
func (c *checkedConn) OnClose(err error) {
	c.checkClose(err)
	c.ConnHandler.OnClose(err)
}

// isExcused reports whether the broker need not accept or keep the connection. The start of the
// process that accepted the connection is no excuse.
func (c *checkedConn) isExcused(code protocol.Error, since task.Instant) bool {
	if c.broker.starts == c.incarnation && c.broker.up && code == protocol.ErrNone {
		since = max(since, c.broker.upSince+1)
	}
	return c.sim.isExcused(excuse.ConnectionClosed, code, since, c.broker.id)
}

// checkDialError reports a refused connection to a broker that should be listening.
func (c *checkedConn) checkDialError(err error) {
	if errors.Is(err, env.ErrRefused) && c.wasUp && !c.isExcused(protocol.ErrNone, c.dialedAt) {
		c.sim.reportViolation("ClosedWithoutReason", fmt.Sprintf("broker %d refuses connections although it is not shutting down", c.broker.id))
	}
}

// idleTimeoutSlack bounds how much earlier a broker's idle timer may have started than the
// client's.
const idleTimeoutSlack = 4 * time.Second

// checkClose reports a connection that the broker closed without a reason. Connections that a
// network fault breaks are reset instead, and are exempt.
func (c *checkedConn) checkClose(err error) {
	_, mayBeRejected := c.ConnHandler.(interface{ MayBeRefused() })
	if err == nil || errors.Is(err, simnet.ErrReset) || mayBeRejected || c.isExcused(protocol.ErrNone, c.dialedAt) {
		return
	}
	quiet := c.sim.kernel.Now().Sub(c.lastResponseAt)
	longest := c.broker.config.Duration("connections.max.idle.ms")
	if longest >= 0 && (quiet >= longest-idleTimeoutSlack || c.isExcused(protocol.ErrRequestTimedOut, max(c.dialedAt, c.sim.kernel.Now().Add(-longest)))) {
		return
	}
	if c.broker.injectedDisconnects > 0 { // closed by a request fault
		c.broker.injectedDisconnects--
		return
	}
	c.sim.reportViolation("ClosedWithoutReason", fmt.Sprintf("broker %d closed a client connection without a reason, %v after it was opened and %v after its last response: %v",
		c.broker.id, c.sim.kernel.Now().Sub(c.dialedAt), quiet, err))
}
