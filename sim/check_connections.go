package sim

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simnet"
)

// A broker that closes a connection, or takes none, tells its client no reason, and the client tries again. So a broker that does this where
// it should answer would do all that is promised, only later. The world knows every reason that there is.

// checkedNetwork is the network of a client, whose connections the world watches.
type checkedNetwork struct {
	env.Network
	sim *simulation
}

// Dial connects, and notes how that ends. Users are refused and removed, and judge that themselves.
func (n checkedNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	if strings.HasSuffix(address, fmt.Sprint(":", saslPort)) {
		return n.Network.Dial(address, options, handler)
	}
	c := &checkedConn{ConnHandler: handler, sim: n.sim, broker: n.sim.brokerAt(address)}
	c.dialedAt, c.incarnation, c.wasUp = n.sim.kernel.Now(), c.broker.starts, c.broker.up
	c.lastResponseAt = c.dialedAt
	pending := n.Network.Dial(address, options, c)
	pending.Then(func(_ env.Conn, err error) { c.checkDialError(err) })
	return pending
}

// checkedConn is one connection of a client.
type checkedConn struct {
	env.ConnHandler
	sim            *simulation
	broker         *broker
	dialedAt       task.Instant
	incarnation    uint64       // the broker's process
	wasUp          bool         // … was ready then
	lastResponseAt task.Instant // when the last answer came
}

// OnFrame passes an answer on.
func (c *checkedConn) OnFrame(f *env.Frame) {
	c.lastResponseAt = c.sim.kernel.Now()
	c.ConnHandler.OnFrame(f)
}

// OnClose passes on that the connection ended.
func (c *checkedConn) OnClose(err error) {
	c.checkClose(err)
	c.ConnHandler.OnClose(err)
}

// brokerRestartedOrStopping says whether the broker's process is another one by now, or is being stopped, and so may neither take connections nor keep them.
func (c *checkedConn) brokerRestartedOrStopping() bool {
	return c.broker.starts != c.incarnation || !c.broker.up || c.sim.wasStoppingSince(c.sim.addressOf(c.broker), c.dialedAt)
}

// checkDialError judges that nobody listens at the broker's address.
func (c *checkedConn) checkDialError(err error) {
	if errors.Is(err, env.ErrRefused) && c.wasUp && !c.brokerRestartedOrStopping() {
		c.sim.reportViolation("ClosedWithoutReason", fmt.Sprintf("broker %d takes no connections, and is not stopping", c.broker.id))
	}
}

// idleTimeoutSlack is how much earlier than its client a broker may have heard the last request.
const idleTimeoutSlack = 4 * time.Second

// checkClose judges that the connection ended. What a fault breaks is reset.
func (c *checkedConn) checkClose(err error) {
	_, mayBeRejected := c.ConnHandler.(interface{ MayBeRefused() })
	if err == nil || errors.Is(err, simnet.ErrReset) || mayBeRejected || c.brokerRestartedOrStopping() {
		return
	}
	quiet := c.sim.kernel.Now().Sub(c.lastResponseAt)
	if longest := c.broker.config.Duration("connections.max.idle.ms"); longest >= 0 && (quiet >= longest-idleTimeoutSlack || c.sim.mayBeDelayed(c.broker, longest)) {
		return
	}
	if c.broker.injectedDisconnects > 0 { // on command
		c.broker.injectedDisconnects--
		return
	}
	c.sim.reportViolation("ClosedWithoutReason", fmt.Sprintf("broker %d closed a connection that a client had for %v, and that had its last answer %v before: %v",
		c.broker.id, c.sim.kernel.Now().Sub(c.dialedAt), quiet, err))
}
