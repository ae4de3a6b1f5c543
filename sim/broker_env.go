package sim

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/rng"
)

// clock is a broker's wall clock: virtual time since a fixed date, and however far faults have shifted it.
type clock struct {
	broker *broker
	loop   *task.Loop
}

const firstWall = 1_700_000_000_000

func (c clock) Wall() env.Timestamp {
	return env.Timestamp(firstWall + int64(c.loop.Now()/1e6) + c.broker.shift)
}

type talk struct{ b *broker }

func (t talk) Say(line string) {
	t.b.world.trace(func() string { return fmt.Sprintf("broker %d says: %s", t.b.id, line) })
}

// Fail is a violation, unless the disk entitled the broker to give up.
func (t talk) Fail(reason error) {
	if t.b.failed = reason; t.b.isFormer {
		t.b.ends(reason)
		return
	}
	if t.b.gaveUp(reason) {
		return
	}
	t.b.world.violate("BrokerFailed", fmt.Sprintf("broker %d: %v", t.b.id, reason))
	t.b.comeBack()
}

// probe takes rare paths: the plan turns some of the sites on, each of which then says yes once in a while.
type probe struct{ b *broker }

func (p probe) Chance(site env.Site) bool {
	w := p.b.world
	if !w.chances[site] || w.healed {
		return false
	}
	p.b.chances[site]++
	return w.kernel.Random.OneIn(8, rng.StreamBuggify, uint64(p.b.id), uint64(site), p.b.chances[site])
}

func (p probe) Sometimes(mark env.Mark) {
	p.b.world.result.Seen[mark] = true
	p.b.noticed(mark)
}
