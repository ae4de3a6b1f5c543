package groups

import (
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// A new coordinator knows a group from the log alone. While it reads the log, it may refuse requests, but must not answer from a part of it.

// term tells one coordinator of a partition from the next.
type term struct {
	process *core.Broker
	epoch   int32
}

func (g *group) term() term {
	return term{g.Process(g.coordinator()), g.Partition(offsetsTopic, g.partition()).LeaderEpoch}
}

// follower draws a broker that is not the coordinator.
func (g *group) follower() int32 {
	return scenario.Pick(g, slices.DeleteFunc(g.Brokers(), func(id int32) bool { return id == g.coordinator() })...)
}

// changeCoordinator has another process coordinate the group, at times after the log was compacted.
func (g *group) changeCoordinator() {
	if g.OneIn(2) {
		g.step(g.compact)
	}
	if !g.isUnsure {
		g.reload()
		g.pass(0, g.groups...)
		g.checkOffsets()
	}
}

// compact has the brokers look for logs to compact, for as long as a pass takes.
func (s *stage) compact() {
	s.Step("compact the log")
	s.Set(scenario.BrokerSettings, "", "log.cleaner.backoff.ms", "40")
	s.Sleep(300 * time.Millisecond)
	s.Set(scenario.BrokerSettings, "", "log.cleaner.backoff.ms", "")
}

func (g *group) reload() {
	g.Step("%s gets another coordinator", g.id)
	g.across(func() {
		switch id := g.coordinator(); {
		case len(g.Brokers()) == 1:
			g.restartAlone(id)
		case g.OneIn(3):
			g.Shake(id)
		default:
			g.Lead(offsetsTopic, g.partition(), g.follower())
		}
	})
}

// restartAlone restarts the only broker. It returns as soon as that one leads, when it may still be reading its log.
func (s *stage) restartAlone(id int32) {
	s.End(id)
	s.BeginStart(id)
	for deadline := s.now() + time.Second; s.Unrest(true) != "" && s.now() < deadline; {
		s.Sleep(time.Millisecond)
	}
	s.Calm()
}

// across has the models follow a fault. Requests that waited at a former coordinator must be over.
func (s *stage) across(fault func()) {
	var terms []term
	for _, g := range s.groups {
		terms = append(terms, g.term())
	}
	from := s.now()
	fault()
	lists := s.awaitLoad()
	s.decidedSince(from)
	for i, g := range s.groups {
		if g.term() != terms[i] {
			g.restore()
		}
	}
	if _, a := s.nextAlarm(); a == nil || a.at.from > s.now() {
		for i, broker := range s.Brokers() {
			s.judgeList(broker, &protocol.ListGroupsRequest{}, scenario.Latest, lists[i])
		}
	}
}

func (g *group) restore() {
	for _, c := range g.waiting() {
		if answer, err := c.Wait(); err == nil {
			g.Expect(answer, protocol.ErrNotCoordinator)
		}
	}
	if g.consumer != nil {
		g.restoreConsumer()
	} else {
		g.restoreClassic()
	}
}

// awaitLoad waits until all coordinators have read their logs, and returns the first list of groups that each broker gave.
func (s *stage) awaitLoad() (lists []*protocol.ListGroupsResponse) {
	for _, broker := range s.Brokers() {
		s.Within(scenario.Patience, func() string {
			sent := s.send(broker, anyClient, &protocol.ListGroupsRequest{}, scenario.Latest)
			s.peek(broker)
			list := scenario.Answer[*protocol.ListGroupsResponse](sent.Sent)
			if list.ErrorCode == protocol.ErrCoordinatorLoadInProgress {
				return "a coordinator is still reading its log"
			}
			lists = append(lists, list)
			return ""
		})
	}
	return lists
}

// peek asks a broker that may be loading for the offsets of a group.
func (s *stage) peek(broker int32) {
	g := scenario.Pick(s, s.groups...)
	if answer := s.askOffsets(broker, scenario.Latest, g.askingAll())[0]; answer.ErrorCode != protocol.ErrCoordinatorLoadInProgress {
		g.judgeOffsets(broker, g.askingAll(), scenario.Latest, answer)
	}
}
