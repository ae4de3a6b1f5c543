package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// A cluster may begin as a single broker, as most real ones do. An operator then restarts it with a
// cluster config, starts the other brokers, adds them as voters one at a time, and raises the
// replication factor of all partitions.

// growth tracks the progress of growing a single broker into a cluster.
type growth struct {
	clusterConfig *config.Settings // for the first broker; nil once it has been assigned
	fault         *plan.Fault
	pending       string // describes the remaining work, or ""
}

// growthPollInterval is how often the operator tries the next step.
const growthPollInterval = 300 * time.Millisecond

// grownReplicationFactor is the target replication factor, if there are enough brokers.
const grownReplicationFactor = 3

// defaultReplicationFactorConfig is the config that a standalone first broker starts without.
const defaultReplicationFactorConfig = "default.replication.factor"

// staticConfig returns the value of a config that every broker was started with, or "".
func (s *simulation) staticConfig(name string) string {
	if name == defaultReplicationFactorConfig && s.Plan.Has(plan.Grow, 0) || mayBeMistaken(s.Plan, name) {
		return ""
	}
	return s.Plan.Value(name)
}

// startStandalone configures the first broker to start without the others.
func (c *cluster) startStandalone() {
	first := c.sim.brokers[0]
	configs, err := standaloneConfig(c.Plan)
	if err != nil {
		panic(err) // these are a subset of the cluster's valid configs
	}
	c.growth.clusterConfig, first.Config = first.Config, configs
}

// standaloneConfig returns the config of a broker that is not part of a cluster.
func standaloneConfig(p *plan.Plan) (*config.Settings, error) {
	pairs := slices.DeleteFunc(planinfo.ConfigPairs(p), func(pair config.Pair) bool { return pair.Name == defaultReplicationFactorConfig })
	set := func(name, value string) config.Pair {
		return config.Pair{Name: name, Value: value, Origin: config.Origin{Source: config.FromSimulation}}
	}
	pairs = append(pairs, set("node.id", "1"))
	pairs = append(pairs, withSASLListener(p, 1, []config.Pair{
		set("listeners", fmt.Sprintf("PLAINTEXT://%s:%d", simworld.HostName(1), simworld.BrokerPort)),
		set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT"),
	})...)
	s, _, err := config.Parse(pairs)
	return s, err
}

// startsAtBoot reports whether the broker starts at the beginning of the run.
func (c *cluster) startsAtBoot(b *broker) bool { return c.growth.clusterConfig == nil || b.ID == 1 }

// beginGrowth starts the other brokers and begins to grow the cluster.
func (c *cluster) beginGrowth(f *plan.Fault) {
	s := c.sim
	if c.growth.clusterConfig == nil {
		return
	}
	s.brokers[0].Config = c.growth.clusterConfig
	c.growth = growth{fault: f, pending: "no step has run yet"}
	for i, b := range s.brokers[1:] {
		s.restartAfter(b, time.Duration(s.faultRandom(uint64(f.Down)+1, f, uint64(i))))
	}
	c.pollGrowth()
}

// forceGrowth begins the growth if it did not begin before the faults ended.
func (c *cluster) forceGrowth() {
	for i := range c.Plan.Faults {
		if f := &c.Plan.Faults[i]; f.Kind == plan.Grow {
			c.beginGrowth(f)
		}
	}
}

func (c *cluster) pollGrowth() {
	s := c.sim
	if c.growth.pending = c.growthStep(); c.growth.pending == "" {
		s.probe("cluster-grown")
		return
	}
	s.kernel.At(s.kernel.Now().Add(growthPollInterval), c.pollGrowth)
}

// growthStep performs the next step. It describes the remaining work, or returns "".
func (c *cluster) growthStep() string {
	s, f := c.sim, c.growth.fault
	if first := s.brokers[0]; first.RunningConfig != first.Config {
		if first.Up && !first.Stopping {
			s.stop(first, f)
		}
		return "broker 1 has not restarted with its cluster config yet"
	}
	replicate, vote := c.raiseReplicationFactor, c.addNextVoter
	if s.faultRandom(2, f, 100) == 0 {
		replicate, vote = vote, replicate
	}
	if pending := replicate(); pending != "" {
		return pending
	}
	return vote()
}

// addNextVoter adds the next broker that the plan designates as a voter.
func (c *cluster) addNextVoter() string {
	for _, b := range c.sim.brokers {
		if c.Plan.Votes(int(b.ID)) && !c.IsVoter(b.ID) {
			c.changeVoter(b, true)
			return fmt.Sprintf("broker %d is not a voter yet", b.ID)
		}
	}
	return ""
}

// raiseReplicationFactor reassigns the partitions that have too few replicas.
func (c *cluster) raiseReplicationFactor() (pending string) {
	dataBrokers := c.DataBrokerIDs()
	for p := range c.Partitions {
		if len(p.Replicas) >= min(grownReplicationFactor, len(dataBrokers)) || client.IsAdministered(p.Topic) {
			continue
		}
		pending = fmt.Sprintf("%s-%d has only the replicas %d", p.Topic, p.ID, p.Replicas)
		if !p.IsMoving() {
			c.admin().Reassign(ledger.Partition{Topic: p.Topic, Index: p.ID}, extendReplicas(p, dataBrokers))
		}
	}
	return pending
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
