package sim

import (
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/report/traffic"
	"barnabas/sim/kernel"
)

// The witness has the batches of the plan's producers. Those of all other workloads and of
// scenarios are recorded from the network, as a second history that is checked in the same way.

// recordBatches starts recording the traffic of clients. It does not affect the run.
func (s *simulation) recordBatches() {
	trace := s.kernel.Trace
	s.kernel.Trace = func(e kernel.Event, in task.Input) {
		if trace != nil {
			trace(e, in)
		}
		if s.mayHaveLostRecords() {
			s.batches.End()
		}
		if from := traffic.Sender(in); from != nil && (s.machines.BrokerOfNode(from.ID) == nil || s.machines.BrokerOfNode(int(e.Node)) == nil) {
			s.batches.Observe(e, in)
		}
	}
}

// mayHaveLostRecords reports whether the guarantees allow a log to lack acknowledged records. In
// the random phase of a cluster, every such loss calls Witness.ForgetFrom. A scenario has no fault
// budget, so it may lose records with any damaged disk.
func (s *simulation) mayHaveLostRecords() bool {
	return s.witness.HasForgotten() || s.LastBlackout != 0 || (!s.IsCluster() || s.IsScenario) &&
		slices.ContainsFunc(s.machines.Brokers, func(b *machine.Broker) bool { return !b.HasAllData() || b.HasNewDisk })
}

// checkRecordedBatches checks the history of the recorded batches, and reports its anomalies.
func (s *simulation) checkRecordedBatches() (*linearizability.History, *linearizability.Report) {
	// A scenario has no such clients, and may make brokers forget producers.
	h := s.batches.History(len(s.Clients) > 0 && !s.Clients[0].Hooks().MayLoseProducerState)
	return h, s.checks.History.Examine(h)
}

// recordedCluster implements traffic.Cluster.
type recordedCluster struct{ sim *simulation }

func (c recordedCluster) Topic(node int, name string, id protocol.UUID) (traffic.Topic, bool) {
	b := c.sim.machines.BrokerOfNode(node)
	if b == nil || b.Process == nil || b.Process.Image() == nil {
		return traffic.Topic{}, false
	}
	image := b.Process.Image()
	t := image.Topic(id)
	if id == (protocol.UUID{}) {
		t, _ = image.Topics.Get(name)
	}
	if t == nil {
		return traffic.Topic{}, false
	}
	if !c.Records(t.Name) {
		return traffic.Topic{Name: t.Name, ID: t.ID}, true
	}
	config := b.TopicConfig(image, t.Name)
	if c.sim.IsCluster() && config.Bool("unclean.leader.election.enable") {
		c.sim.batches.End()
	}
	return traffic.Topic{Name: t.Name, ID: t.ID, IsCompacted: slices.Contains(config.List("cleanup.policy"), "compact")}, true
}

// Records excludes the topics of the witness, and the internal and dead-letter topics, which brokers
// write.
func (c recordedCluster) Records(topic string) bool {
	if c.sim.witness.HasTopic(topic) || strings.HasPrefix(topic, "__") {
		return false
	}
	hasPrefix := func(configName string) bool {
		prefix := c.sim.Config().String(configName)
		return prefix != "" && strings.HasPrefix(topic, prefix)
	}
	return !hasPrefix("share.dead.letter.prefix") && !hasPrefix("errors.deadletterqueue.topic.name.prefix")
}

func (c recordedCluster) IsDurableAck(acks int16) bool { return c.sim.isDurableAck(acks) }
