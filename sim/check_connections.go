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

// watched is the network of a client, whose connections the world watches.
type watched struct {
	env.Network
	world *world
}

// Dial connects, and notes how that ends. Users are refused and removed, and judge that themselves.
func (n watched) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	if strings.HasSuffix(address, fmt.Sprint(":", usersPort)) {
		return n.Network.Dial(address, options, handler)
	}
	c := &connection{ConnHandler: handler, world: n.world, broker: n.world.brokerAt(address)}
	c.began, c.life, c.wasUp = n.world.kernel.Now(), c.broker.starts, c.broker.up
	c.heard = c.began
	pending := n.Network.Dial(address, options, c)
	pending.Then(func(_ env.Conn, err error) { c.judgeRefusal(err) })
	return pending
}

// connection is one connection of a client.
type connection struct {
	env.ConnHandler
	world  *world
	broker *broker
	began  task.Instant
	life   uint64       // the broker's process
	wasUp  bool         // … was ready then
	heard  task.Instant // when the last answer came
}

// OnFrame passes an answer on.
func (c *connection) OnFrame(f *env.Frame) {
	c.heard = c.world.kernel.Now()
	c.ConnHandler.OnFrame(f)
}

// OnClose passes on that the connection ended.
func (c *connection) OnClose(err error) {
	c.judgeEnd(err)
	c.ConnHandler.OnClose(err)
}

// isOther says whether the broker's process is another one by now, or is being stopped, and so may neither take connections nor keep them.
func (c *connection) isOther() bool {
	return c.broker.starts != c.life || !c.broker.up || c.world.stopping(c.world.addressOf(c.broker), c.began)
}

// judgeRefusal judges that nobody listens at the broker's address.
func (c *connection) judgeRefusal(err error) {
	if errors.Is(err, env.ErrRefused) && c.wasUp && !c.isOther() {
		c.world.violate("ClosedWithoutReason", fmt.Sprintf("broker %d takes no connections, and is not stopping", c.broker.id))
	}
}

// idleSlack is how much earlier than its client a broker may have heard the last request.
const idleSlack = 4 * time.Second

// judgeEnd judges that the connection ended. What a fault breaks is reset.
func (c *connection) judgeEnd(err error) {
	_, mayBeRefused := c.ConnHandler.(interface{ MayBeRefused() })
	if err == nil || errors.Is(err, simnet.ErrReset) || mayBeRefused || c.isOther() {
		return
	}
	quiet := c.world.kernel.Now().Sub(c.heard)
	if longest := c.broker.settings.Duration("connections.max.idle.ms"); longest >= 0 && (quiet >= longest-idleSlack || c.world.mayBeLate(c.broker, longest)) {
		return
	}
	if c.broker.lost > 0 { // on command
		c.broker.lost--
		return
	}
	c.world.violate("ClosedWithoutReason", fmt.Sprintf("broker %d closed a connection that a client had for %v, and that had its last answer %v before: %v",
		c.broker.id, c.world.kernel.Now().Sub(c.began), quiet, err))
}
