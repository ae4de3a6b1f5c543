package sim

import (
	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/net/fault"
	"barnabas/sim/plan"
)

// Requests of clients fail on command in some worlds, and in all of one profile, as those of a broker that was started with --faults. What
// clients make of it is judged as ever.

// command puts a fault into force. The plan was read, or drawn from words that can be read.
func (w *world) command(b *broker, f *plan.Fault) {
	rule, err := fault.Parse(f.Says)
	if err != nil {
		panic(err)
	}
	b.commanded.Add(rule)
}

// commanded draws the faults of a broker, and lets the world know of each that happens.
type commanded struct {
	api.Faults
	broker *broker
}

// Draw says what happens to a request.
func (c commanded) Draw(r *wire.Request, things func(func(api.Thing))) *api.Fault {
	drawn := c.Faults.Draw(r, things)
	if drawn == nil {
		return nil
	}
	b := c.broker
	b.world.count("Command")
	if drawn.Lost || drawn.AnswerLost {
		b.lost++
	}
	if drawn.Error != protocol.ErrNone {
		b.refused = b.world.kernel.Now()
	}
	if drawn.Delay > 0 || drawn.Throttle > 0 || drawn.Error != protocol.ErrNone {
		b.world.hinderUntil(b, b.world.kernel.Now().Add(drawn.Delay+drawn.Throttle))
	}
	return drawn
}

// wasCommanded says whether the broker at the address has refused a request on command since then.
func (w *world) wasCommanded(address string, since task.Instant) bool {
	b := w.brokerAt(address)
	return b != nil && b.refused > 0 && b.refused >= since
}
