package sim

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/rng"
)

// brokerClock is a broker's wall clock: virtual time since a fixed date, plus any injected skew.
type brokerClock struct {
	broker *broker
	loop   *task.Loop
}

const wallEpochMillis = 1_700_000_000_000

func (c brokerClock) Wall() env.Timestamp {
	return env.Timestamp(wallEpochMillis + int64(c.loop.Now()/1e6) + c.broker.clockError())
}

type brokerLogger struct{ b *broker }

func (t brokerLogger) Say(line string) {
	t.b.sim.trace(func() string { return fmt.Sprintf("broker %d log: %s", t.b.ID, line) })
	t.b.sim.checks.Corruption.CheckLogLine(t.b.Broker, line)
	t.b.acceptLoggedCorruption(line)
	t.b.followLoggedAdvice(line)
}

// Fail handles a fatal broker error. It is a violation unless a disk fault justifies it or the
// process is a zombie.
func (t brokerLogger) Fail(reason error) {
	if t.b.failure = reason; t.b.IsZombie {
		t.b.terminateZombie(reason)
		return
	}
	if t.b.handleFatalError(reason) {
		return
	}
	t.b.sim.reportViolation("BrokerFailed", fmt.Sprintf("broker %d: %v", t.b.ID, reason))
	t.b.restartAfterFailure()
}

// brokerProbe implements buggify points and coverage probes. The plan enables some buggify points,
// and each of those fires one time in eight.
type brokerProbe struct{ b *broker }

func (p brokerProbe) Chance(site env.BuggifyPoint) bool {
	s := p.b.sim
	if !s.buggifyEnabled[site] || s.Healed {
		return false
	}
	p.b.buggifyCounts[site]++
	return s.kernel.Random.OneIn(8, rng.StreamBuggify, uint64(p.b.ID), uint64(site), p.b.buggifyCounts[site])
}

func (p brokerProbe) Sometimes(probe env.CoverageProbe) {
	p.b.sim.result.Seen[probe] = true
	p.b.onProbe(probe)
}
