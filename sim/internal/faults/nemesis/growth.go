package nemesis

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// Growth makes the cluster begin as a single broker, as most real ones do. An operator then restarts it
// with a cluster config, starts the other brokers, adds them as voters one at a time, and raises the
// replication factor of the partitions that the controller does not grow.
type Growth struct {
	Header
	Restart
}

// growthState is the progress of a Growth.
type growthState struct {
	clusterConfig *config.Settings // for the first broker; nil once it has been assigned
	pending       string           // describes the remaining work, or ""
	chosenFactors []string         // the topics for which an operator has requested fewer replicas than the target
}

func (g *growthState) isUnfinished() bool { return g.clusterConfig != nil || g.pending != "" }

// growthPollInterval is how often the operator tries the next step.
const growthPollInterval = 300 * time.Millisecond

// grownReplicationFactor is the target replication factor, if there are enough brokers.
const grownReplicationFactor = 3

// startStandalone starts the first broker without the others.
func (n *Nemesis) startStandalone() {
	first := n.Brokers[0]
	configs, err := machine.StandaloneConfig(n.Plan)
	if err != nil {
		panic(err) // these are a subset of the cluster's valid configs
	}
	n.growth.clusterConfig, first.Config = first.Config, configs
	n.Start(first)
}

// PendingGrowth describes the remaining work of a Growth that has begun, or returns "".
func (n *Nemesis) PendingGrowth() string { return n.growth.pending }

// Effect implements Fault.
func (f *Growth) Effect() Effect {
	return Effect{
		Harm:     budget.StartsAlone | budget.AddsVoter | budget.MovesReplicas,
		Disrupts: excuse.OtherFault, Needs: SeveralBrokers,
	}
}

func (f *Growth) inject(n *Nemesis, _ *machine.Broker) {
	if n.growth.clusterConfig == nil {
		return
	}
	n.Brokers[0].Config, n.growth.clusterConfig = n.growth.clusterConfig, nil
	for i, b := range n.Brokers[1:] {
		n.restartAfter(b, n.randomDelay(f.Down, f, uint64(i)))
	}
	f.poll(n)
}

func (f *Growth) poll(n *Nemesis) {
	n.growth.pending = f.step(n)
	if n.growth.pending == "" {
		n.Probe("cluster-grown")
		return
	}
	n.After(growthPollInterval, func() { f.poll(n) })
}

// step performs the next step. It describes the remaining work, or returns "".
func (f *Growth) step(n *Nemesis) string {
	if first := n.Brokers[0]; first.RunningConfig != first.Config {
		if !first.Stopping {
			n.Stop(first, f.ID, f.Restart)
		}
		return "broker 1 has not restarted with its cluster config yet"
	}
	first, second := n.raiseReplicationFactor, n.addNextVoter
	if n.random(2, f, 100) == 0 {
		first, second = second, first
	}
	if pending := first(); pending != "" {
		return pending
	}
	return second()
}

// addNextVoter adds the next broker that the plan designates as a voter.
func (n *Nemesis) addNextVoter() string {
	for _, b := range n.Brokers {
		if n.Plan.IsVoter(int(b.ID)) && !n.IsVoter(b.ID) {
			n.changeVoter(b, true)
			return fmt.Sprintf("broker %d is not a voter yet", b.ID)
		}
	}
	return ""
}

// raiseReplicationFactor reassigns the partitions that have too few replicas.
func (n *Nemesis) raiseReplicationFactor() (pending string) {
	dataBrokers := n.DataBrokerIDs()
	for p := range n.Partitions {
		if len(p.Replicas) >= min(grownReplicationFactor, len(dataBrokers)) || client.IsAdministered(p.Topic) {
			continue
		}
		pending = fmt.Sprintf("%s-%d has only the replicas %d", p.Topic, p.ID, p.Replicas)
		if !p.IsMoving() && !n.growsAutomatically(p.Topic) {
			n.Admin().Reassign(partitionName(p), extendReplicas(p, dataBrokers))
		}
	}
	return pending
}

// noteReassignment records any operator's request. If the request takes effect only after the topic has
// grown, the controller takes its replication factor for the operator's choice.
func (g *growthState) noteReassignment(topic string, replicas []int32) {
	if len(replicas) < grownReplicationFactor && !slices.Contains(g.chosenFactors, topic) {
		g.chosenFactors = append(g.chosenFactors, topic)
	}
}

// growsAutomatically reports whether the controller must add the topic's replicas (rule S40).
func (n *Nemesis) growsAutomatically(topic string) bool {
	factorConfig, isInternal := map[string]string{
		"__consumer_offsets":  "offsets.topic.replication.factor",
		"__transaction_state": "transaction.state.log.replication.factor",
		"__share_group_state": "share.coordinator.state.topic.replication.factor",
	}[topic]
	return isInternal && n.Plan.Value(factorConfig) == "" && !slices.Contains(n.growth.chosenFactors, topic)
}

// extendReplicas returns the partition's replicas, followed by additional brokers.
func extendReplicas(p *metadata.Partition, dataBrokers []int32) []int32 {
	all := slices.Clone(p.Replicas)
	for i := range dataBrokers {
		if id := dataBrokers[(i+int(p.ID))%len(dataBrokers)]; len(all) < grownReplicationFactor && !slices.Contains(all, id) {
			all = append(all, id)
		}
	}
	return all
}
