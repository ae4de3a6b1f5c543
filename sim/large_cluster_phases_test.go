package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/scenario"
)

// largeTopicPartitions is the size of a topic. One topic in largeWrittenShare gets records.
const (
	largeTopicPartitions = 20
	largeWrittenShare    = 10
)

func (l *largeRun) play(r *scenario.Run) {
	l.Run = r
	l.watchSteps()
	l.measure("create", l.createTopics)
	l.write()
	l.measure("rolling restart", l.restartAll)
	l.electPreferredLeaders()
	l.write()

	lostRack := rackOf(l.Controller())
	rack := slices.DeleteFunc(l.Nodes(), func(id int32) bool { return rackOf(id) != lostRack })
	l.measure("rack loss", func() int { return l.loseRack(rack) })
	l.write()
	l.measure("rack return", func() int { return l.restoreRack(rack) })
	l.electPreferredLeaders()
	for _, topic := range l.written {
		for index := range int32(largeTopicPartitions) {
			scenario.Same(r, fmt.Sprintf("records of %s-%d", topic, index), len(l.Read(topic, index, 0, false)), l.rounds)
		}
	}
	l.logProgress("read all records back")
}

// createTopics sends one request per broker, so that a request has the same size in all clusters.
func (l *largeRun) createTopics() (replicas int) {
	topics := max(1, l.brokers**largeReplicas/largeRacks/largeTopicPartitions)
	for i := range l.brokers {
		request := protocol.NewCreateTopicsRequest()
		request.TimeoutMs = 10_000
		for n := i * topics / l.brokers; n < (i+1)*topics/l.brokers; n++ {
			topic := protocol.NewCreatableTopic()
			topic.Name, topic.NumPartitions, topic.ReplicationFactor = fmt.Sprintf("topic-%05d", n), largeTopicPartitions, largeRacks
			if request.Topics = append(request.Topics, topic); n%largeWrittenShare == 0 {
				l.written = append(l.written, topic.Name)
			}
		}
		l.Expect(scenario.CallController[*protocol.CreateTopicsResponse](l.Run, request, 4)) // without the topics' configs
	}
	l.Calm()
	return topics * largeTopicPartitions * largeRacks
}

// write sends one request to each leader, with a batch for each partition of the written topics.
func (l *largeRun) write() {
	l.rounds++
	batch := l.Values(fmt.Sprint("round ", l.rounds)).Bytes()
	requests := make(map[int32]*protocol.ProduceRequest)
	for _, topic := range l.written {
		for index := range int32(largeTopicPartitions) {
			request, leader := l.ProduceRequest(topic, index, batch), l.Leader(topic, index)
			if requests[leader] == nil {
				requests[leader] = request
			} else {
				requests[leader].TopicData = append(requests[leader].TopicData, request.TopicData...)
			}
		}
	}
	var sent []*scenario.Sent
	for _, id := range l.Brokers() {
		if request := requests[id]; request != nil {
			c := l.Connect(id, scenario.Identity{})
			defer c.Close()
			sent = append(sent, c.Send(request, scenario.Latest))
		}
	}
	for _, s := range sent {
		l.Expect(scenario.Await[*protocol.ProduceResponse](s))
	}
	for _, b := range l.sim.machines.Brokers {
		l.sim.checkAfterStep(b) // sampled checks must see the durable ends before a process exits
	}
}

func (l *largeRun) electPreferredLeaders() {
	request := protocol.NewElectLeadersRequest()
	request.TimeoutMs, request.TopicPartitions = 10_000, nil
	l.Expect(scenario.CallController[*protocol.ElectLeadersResponse](l.Run, request, scenario.Latest))
	l.Calm()
}

// restartAll restarts the controllers and then the brokers, each when the last one is in sync.
func (l *largeRun) restartAll() (replicas int) {
	var handover, catchUp time.Duration
	for _, id := range l.Nodes()[:largeRacks+min(l.brokers, *largeRestarts)] {
		hosted := l.hostedBy(id)
		replicas += len(hosted)
		l.BeginStop(id)
		handover = max(handover, l.awaitFailover(hosted))
		l.Stop(id)
		l.BeginStart(id)
		catchUp = max(catchUp, l.awaitInSync(hosted, id))
		if !l.Process(id).Directory().ClosedCleanly() {
			l.Wrong("node %d did not shut down cleanly", id)
		}
		l.logProgress("restarted node %d", id)
		if id%largeDeduplicateInterval == 0 {
			l.deduplicateDisks()
		}
	}
	l.Calm()
	// These times are a few round trips, whose number depends on the order of events.
	l.reportTime("slowest handover", handover, false)
	l.reportTime("slowest start until in sync", catchUp, false)
	return replicas
}

// loseRack silences the nodes, so that only session timeouts reveal the loss. The rack has the
// active controller.
func (l *largeRun) loseRack(rack []int32) (replicas int) {
	hosted := l.hostedBy(rack...)
	for _, id := range rack {
		l.Freeze(id)
	}
	l.reportTime("failover", l.awaitFailover(hosted), true)
	l.Settle()
	return len(hosted)
}

// restoreRack starts the nodes after a power loss.
func (l *largeRun) restoreRack(rack []int32) (replicas int) {
	hosted := l.hostedBy(rack...)
	for _, id := range rack {
		l.Crash(id, true)
		l.BeginStart(id)
	}
	l.reportTime("start until in sync", l.awaitInSync(hosted, rack...), false)
	l.Calm()
	return len(hosted)
}

// hostedBy returns the partition of each replica on the nodes.
func (l *largeRun) hostedBy(nodes ...int32) (hosted []view.LogKey) {
	for _, id := range nodes {
		if replicas := l.Process(id).Replicas(); replicas != nil {
			for p := range replicas.All {
				hosted = append(hosted, view.KeyOfLog(p.Log))
			}
		}
	}
	return hosted
}

// awaitFailover returns the time until each partition has a leader that has applied an ISR without
// the lost replica, and so can acknowledge records.
func (l *largeRun) awaitFailover(partitions []view.LogKey) time.Duration {
	return l.await("failed over", partitions, func(p *metadata.Partition) bool {
		led := l.sim.LeaderReplica(p)
		return led != nil && l.IsServing(p.Leader) && len(led.ISR()) < len(p.Replicas)
	})
}

// awaitInSync returns the time until the nodes serve, and each partition has a complete ISR.
func (l *largeRun) awaitInSync(partitions []view.LogKey, nodes ...int32) time.Duration {
	began := l.Now()
	l.await("in sync", partitions, func(p *metadata.Partition) bool { return len(p.ISR) == len(p.Replicas) })
	l.Within(scenario.RecoveryTimeout, func() string {
		if l.Controller() < 0 || slices.ContainsFunc(nodes, func(id int32) bool { return !l.IsServing(id) }) {
			return fmt.Sprintf("nodes %d are not all serving, or there is no controller", nodes)
		}
		return ""
	})
	return l.Now().Sub(began)
}

// await returns the time until each partition has met the condition once.
func (l *largeRun) await(state string, partitions []view.LogKey, condition func(*metadata.Partition) bool) time.Duration {
	const timeout = 2 * time.Minute
	began := l.Now()
	for _, key := range partitions {
		for p := l.sim.Partition(key); !condition(p); p = l.sim.Partition(key) {
			if l.Sleep(time.Millisecond); l.Now().Sub(began) > timeout {
				l.Missing("%s-%d is not %s after %v: leader %d, ISR %d", p.Topic, p.ID, state, timeout, p.Leader, p.ISR)
			}
		}
	}
	return l.Now().Sub(began)
}
