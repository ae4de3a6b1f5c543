package groups

import (
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// A new coordinator knows a group only from the log. While it loads, it may reject requests, but
// must not respond from partial state.

// coordinatorTerm distinguishes successive coordinators of a partition.
type coordinatorTerm struct {
	process *core.Broker
	epoch   int32
}

func (g *group) term() coordinatorTerm {
	return coordinatorTerm{g.Process(g.coordinator()), g.Partition(offsetsTopic, g.partition()).LeaderEpoch}
}

// randomFollower returns a random broker other than the coordinator.
func (g *group) randomFollower() int32 {
	return scenario.Pick(g, slices.DeleteFunc(g.Brokers(), func(id int32) bool { return id == g.coordinator() })...)
}

// changeCoordinator moves the group to another coordinator process, sometimes after compacting the
// log.
func (g *group) changeCoordinator() {
	if g.OneIn(2) {
		g.step(g.compact)
	}
	if !g.isAmbiguous {
		g.reload()
		g.advanceTo(0, g.groups...)
		g.checkOffsets()
	}
}

// compact triggers log compaction on the brokers, and waits for one pass.
func (s *harness) compact() {
	s.Step("compact the log")
	s.Set(scenario.BrokerSettings, "", "log.cleaner.backoff.ms", "40")
	s.Sleep(300 * time.Millisecond)
	s.Set(scenario.BrokerSettings, "", "log.cleaner.backoff.ms", "")
}

func (g *group) reload() {
	g.Step("%s: change the coordinator", g.id)
	g.withFailover(func() {
		switch id := g.coordinator(); {
		case len(g.Brokers()) == 1:
			g.restartOnlyBroker(id)
		case g.OneIn(3):
			g.DiscardState(id)
		default:
			g.ElectLeader(offsetsTopic, g.partition(), g.randomFollower())
		}
	})
}

// restartOnlyBroker restarts the only broker. It returns as soon as the broker leads, possibly
// while it is still loading.
func (s *harness) restartOnlyBroker(id int32) {
	s.End(id)
	s.BeginStart(id)
	for deadline := s.now() + time.Second; s.PendingWork(true) != "" && s.now() < deadline; {
		s.Sleep(time.Millisecond)
	}
	s.Calm()
}

// withFailover injects a fault and updates the models. Requests pending at the previous coordinator
// must have completed.
func (s *harness) withFailover(fault func()) {
	var terms []coordinatorTerm
	for _, g := range s.groups {
		terms = append(terms, g.term())
	}
	from := s.now()
	fault()
	lists := s.awaitLoad()
	s.recordDecision(from)
	for i, g := range s.groups {
		if g.term() != terms[i] {
			g.restore()
		}
	}
	if _, a := s.nextDeadline(); a == nil || a.at.from > s.now() {
		for i, broker := range s.Brokers() {
			s.checkList(broker, &protocol.ListGroupsRequest{}, scenario.Latest, lists[i])
		}
	}
}

func (g *group) restore() {
	for _, c := range g.pendingCalls() {
		if response, err := c.Wait(); err == nil {
			g.Expect(response, protocol.ErrNotCoordinator)
		}
	}
	if g.consumer != nil {
		g.restoreConsumer()
	} else {
		g.restoreClassic()
	}
}

// awaitLoad waits until all coordinators have loaded, and returns each broker's first successful
// ListGroups response.
func (s *harness) awaitLoad() (lists []*protocol.ListGroupsResponse) {
	for _, broker := range s.Brokers() {
		s.Within(scenario.RecoveryTimeout, func() string {
			sent := s.send(broker, anyClient, &protocol.ListGroupsRequest{}, scenario.Latest)
			s.fetchWhileLoading(broker)
			list := scenario.Await[*protocol.ListGroupsResponse](sent.Sent)
			if list.ErrorCode == protocol.ErrCoordinatorLoadInProgress {
				return "a coordinator is still loading"
			}
			lists = append(lists, list)
			return ""
		})
	}
	return lists
}

// fetchWhileLoading fetches a group's offsets from a broker that may be loading.
func (s *harness) fetchWhileLoading(broker int32) {
	g := scenario.Pick(s, s.groups...)
	if response := s.sendOffsetFetch(broker, scenario.Latest, g.allOffsetsQuery())[0]; response.ErrorCode != protocol.ErrCoordinatorLoadInProgress {
		g.checkFetchedOffsets(broker, g.allOffsetsQuery(), scenario.Latest, response)
	}
}
