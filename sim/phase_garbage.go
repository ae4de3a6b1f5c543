package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
)

// A broker that deletes nothing passes every check of durability. So once those checks are done, a run
// lets everything expire and deletes all topics, in either order. Whatever its workloads and faults
// have left behind must then disappear.

const garbagePollInterval = 500 * time.Millisecond

// garbagePhase is the state of checkGarbage.
type garbagePhase struct {
	simulation *simulation
	garbage    *check.Garbage
	timeout    time.Duration // of each step
}

// checkGarbage runs the phase, if the plan asks for it.
func (s *simulation) checkGarbage() {
	delay, isPlanned := planinfo.CleanupDelay(s.Plan)
	if !isPlanned {
		return
	}
	isEnforced := !s.shouldStop() && !s.HasCorruption() && !s.hasThrottledDisk()
	s.causes.Count("GarbageRetained", isEnforced)
	if !isEnforced {
		return
	}
	s.machines.KillClients()
	g := garbagePhase{s, s.checks.ReleaseAllRecords(), check.GarbageTimeout + delay}
	g.requireNone("the last client left")
	steps := []func(){g.expireRecords, g.expireState, g.deleteTopics}
	if s.kernel.Random.OneIn(3, rng.StreamGarbageSteps, 0) {
		steps = []func(){g.deleteTopics, g.expireRecords, g.expireState}
	}
	for _, step := range steps {
		if !s.shouldStop() {
			step()
		}
	}
	s.checkTieringSettles()
}

func (g garbagePhase) expireRecords() {
	// A producer ages from the first check after its last batch, which must therefore precede the jump.
	s := g.simulation
	s.runUntil(s.Now().Add(planinfo.ParseMillis(s.Plan.Value("producer.id.expiration.check.interval.ms")) + garbagePollInterval))
	g.advanceClocks()
	g.requireNone("all records expired")
	g.simulation.probe("all-records-expired")
}

func (g garbagePhase) advanceClocks() {
	g.simulation.machines.Tracef("all wall clocks advance by %v", check.ExpiryJump)
	g.garbage.OnClockJump(g.simulation.maxWallMillis())
	shift := time.Duration(g.simulation.MaxClockShift)*time.Millisecond + check.ExpiryJump
	for _, b := range g.simulation.machines.Brokers {
		b.SkipTime(shift)
	}
}

// expireState restarts the brokers, because a coordinator ignores a clock jump that it has seen.
func (g garbagePhase) expireState() {
	g.garbage.HasStateExpired = true
	g.restartBrokers()
	// State is young again if a session or a transaction has timed out since the jump.
	g.requireNone("all coordinator state expired", func() {
		g.advanceClocks()
		g.restartBrokers()
	})
	g.simulation.probe("all-state-expired")
}

func (g garbagePhase) restartBrokers() {
	for _, id := range g.simulation.DataBrokerIDs() {
		g.simulation.nemesis.Stop(g.simulation.machines.Broker(id), 0, nemesis.Restart{})
	}
}

func (g garbagePhase) deleteTopics() {
	if !g.simulation.Config().Bool("delete.topic.enable") {
		return
	}
	g.simulation.DeletesUntrackedTopics, g.garbage.AreTopicsDeleted = true, true
	c := g.simulation.machines.NewAdmin()
	c.Go("delete all topics", func(t *task.Task) {
		for topic := g.garbage.AnyTopic(); topic != nil; topic = g.garbage.AnyTopic() {
			request := protocoltest.DeleteTopic(topic.ID, time.Second)
			reply, err := c.SharedConn(c.Brokers()[0], true).Send(request, 6, client.RequestTimeout).Wait(t)
			isDeleted := false
			if err == nil {
				isDeleted = reply.Message.(*protocol.DeleteTopicsResponse).Responses[0].ErrorCode == protocol.ErrNone
				reply.Release()
			}
			if !isDeleted {
				c.BackOff(t)
			}
		}
		g.simulation.machines.After(0, func() { g.simulation.machines.KillClients() })
	})
	g.requireNone("all topics were deleted")
	g.simulation.probe("all-topics-deleted")
}

// requireNone waits until there is no garbage. If some is left after the timeout, it runs the next of
// the remedies and waits again, or reports a violation.
func (g garbagePhase) requireNone(after string, remedies ...func()) {
	starts, isExtended := g.metadataStarts(), false
	for began := g.simulation.Now(); !g.simulation.shouldStop(); {
		g.simulation.runUntil(g.simulation.Now().Add(max(garbagePollInterval, g.simulation.Now().Sub(began)/4)))
		found := firstPending(g.simulation.pendingStart, g.simulation.pendingReplication, g.garbage.Find, g.findInRecords)
		switch {
		case found == "" || g.simulation.shouldStop():
			return
		case g.simulation.Now().Sub(began) < g.timeout:
		case len(remedies) > 0:
			remedies[0]()
			began, remedies = g.simulation.Now(), remedies[1:]
		case !isExtended && !slices.Equal(starts, g.metadataStarts()):
			// A failed snapshot is retried after a minute, and only then do its segments begin their delay.
			began, isExtended = g.simulation.Now(), true
		default:
			g.simulation.reportInternalViolation("GarbageRetained", g.simulation.subjects.Sprintf("%s, %v after %s",
				found, g.timeout, after))
			return
		}
	}
}

// metadataStarts returns the start offsets of the running nodes' metadata logs.
func (g garbagePhase) metadataStarts() (starts []int64) {
	for _, b := range g.simulation.Brokers {
		if log := b.Log(view.MetadataKey); log != nil {
			starts = append(starts, int64(log.Start()))
		}
	}
	return starts
}

// findInRecords reads all replicas of the compacted and the internal topics.
func (g garbagePhase) findInRecords() string {
	for _, p := range g.garbage.KeyedPartitions() {
		r := g.simulation.readInSyncReplicas(p)
		for deadline := g.simulation.Now().Add(finalReadTimeout); r.pending > 0 && g.simulation.Now() < deadline && !g.simulation.shouldStop(); {
			g.simulation.runUntil(g.simulation.Now().Add(time.Millisecond))
		}
		if len(r.logs) == 0 || len(r.logs) < len(p.ISR) {
			return fmt.Sprintf("a replica of %s-%d cannot be read", p.Topic, p.ID)
		}
		for _, log := range r.logs {
			if found := g.garbage.FindInRecords(p, int64(r.start), int64(r.end), log); found != "" {
				return fmt.Sprintf("broker %d keeps %s in %s-%d", log.Broker, found, p.Topic, p.ID)
			}
		}
	}
	return ""
}
