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

// A cluster may begin as a single broker, as most do. Then an operator starts that one anew with the settings of a cluster, starts the others, has
// them vote one after the other, and gives all partitions more replicas.

// growth is how far that is.
type growth struct {
	clusterConfig *config.Settings // that the first broker gets as one of several; nil: it has them
	fault         *plan.Fault
	pending       string // what is not done yet, or nothing
}

// growthPollInterval is how often the operator looks what is to be done next.
const growthPollInterval = 300 * time.Millisecond

// grownReplicationFactor is how many replicas all partitions get, where there are so many brokers.
const grownReplicationFactor = 3

// defaultReplicationFactorConfig is the setting that a broker which begins alone does not have.
const defaultReplicationFactorConfig = "default.replication.factor"

// staticConfig returns the value of a setting that every broker was started with, or nothing.
func (s *simulation) staticConfig(name string) string {
	if name == defaultReplicationFactorConfig && s.plan.Has(plan.Grow, 0) {
		return ""
	}
	return s.plan.Value(name)
}

// startStandalone has the first broker begin without the others.
func (c *cluster) startStandalone() {
	first := c.sim.brokers[0]
	configs, err := standaloneConfig(c.sim.plan)
	if err != nil {
		panic(err) // those of the cluster were good, and these are some of them
	}
	c.growth.clusterConfig, first.config = first.config, configs
}

// standaloneConfig are those of a broker that knows of no others.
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

// startsAtBoot says whether the broker is there from the beginning.
func (c *cluster) startsAtBoot(b *broker) bool { return c.growth.clusterConfig == nil || b.id == 1 }

// beginGrowth has the operator begin.
func (c *cluster) beginGrowth(f *plan.Fault) {
	s := c.sim
	if c.growth.clusterConfig == nil {
		return
	}
	s.brokers[0].config = c.growth.clusterConfig
	c.growth = growth{fault: f, pending: "nothing was done yet"}
	for i, b := range s.brokers[1:] {
		s.restartAfter(b, time.Duration(s.faultRandom(uint64(f.Down)+1, f, uint64(i))))
	}
	c.pollGrowth()
}

// forceGrowth has a cluster grow that did not before its faults ended.
func (c *cluster) forceGrowth() {
	for i := range c.sim.plan.Faults {
		if f := &c.sim.plan.Faults[i]; f.Kind == plan.Grow {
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

// growthStep does what is next, and returns what is not done yet.
func (c *cluster) growthStep() string {
	s, f := c.sim, c.growth.fault
	if first := s.brokers[0]; first.runningConfig != first.config {
		if first.up && !first.stopping {
			s.stop(first, f)
		}
		return "broker 1 has no settings for that yet"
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

// addNextVoter has the next broker vote that is meant to.
func (c *cluster) addNextVoter() string {
	for _, b := range c.sim.brokers {
		if c.sim.plan.Votes(int(b.id)) && !c.isVoter(b) {
			c.changeVoter(b, true)
			return fmt.Sprintf("broker %d does not vote yet", b.id)
		}
	}
	return ""
}

// raiseReplicationFactor gives partitions the replicas that they lack.
func (c *cluster) raiseReplicationFactor() (pending string) {
	var dataBrokers []int32
	for _, b := range c.sim.brokers {
		if c.sim.plan.Keeps(int(b.id)) {
			dataBrokers = append(dataBrokers, b.id)
		}
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if len(p.Replicas) >= min(grownReplicationFactor, len(dataBrokers)) || client.IsAdministered(p.Topic) {
				continue
			}
			pending = fmt.Sprintf("%s-%d is on the brokers %d", p.Topic, p.ID, p.Replicas)
			if !p.IsMoving() {
				c.admin().Reassign(ledger.Partition{Topic: p.Topic, Index: p.ID}, extendReplicas(p, dataBrokers))
			}
		}
	}
	return pending
}

// extendReplicas returns those of a partition, and others behind them.
func extendReplicas(p *metadata.Partition, dataBrokers []int32) []int32 {
	all := slices.Clone(p.Replicas)
	for i := range dataBrokers {
		if id := dataBrokers[(i+int(p.ID))%len(dataBrokers)]; len(all) < grownReplicationFactor && !slices.Contains(all, id) {
			all = append(all, id)
		}
	}
	return all
}
