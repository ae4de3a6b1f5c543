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
	later *config.Settings // that the first broker gets as one of several; nil: it has them
	fault *plan.Fault
	lacks string // what is not done yet, or nothing
}

// growEvery is how often the operator looks what is to be done next.
const growEvery = 300 * time.Millisecond

// growsTo is how many replicas all partitions get, where there are so many brokers.
const growsTo = 3

// replicasByDefault is the setting that a broker which begins alone does not have.
const replicasByDefault = "default.replication.factor"

// startedWith returns the value of a setting that every broker was started with, or nothing.
func (w *world) startedWith(name string) string {
	if name == replicasByDefault && w.plan.Has(plan.Grow, 0) {
		return ""
	}
	return w.plan.Value(name)
}

// beginAlone has the first broker begin without the others.
func (c *cluster) beginAlone() {
	first := c.world.brokers[0]
	settings, err := aloneSettings(c.world.plan)
	if err != nil {
		panic(err) // those of the cluster were good, and these are some of them
	}
	c.growth.later, first.settings = first.settings, settings
}

// aloneSettings are those of a broker that knows of no others.
func aloneSettings(p *plan.Plan) (*config.Settings, error) {
	pairs := slices.DeleteFunc(planinfo.ConfigPairs(p), func(pair config.Pair) bool { return pair.Name == replicasByDefault })
	set := func(name, value string) config.Pair {
		return config.Pair{Name: name, Value: value, Origin: config.Origin{Source: config.FromSimulation}}
	}
	pairs = append(pairs, set("node.id", "1"))
	pairs = append(pairs, withUsers(p, 1, []config.Pair{
		set("listeners", fmt.Sprintf("PLAINTEXT://%s:%d", simworld.HostName(1), simworld.BrokerPort)),
		set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT"),
	})...)
	s, _, err := config.Parse(pairs)
	return s, err
}

// mayBegin says whether the broker is there from the beginning.
func (c *cluster) mayBegin(b *broker) bool { return c.growth.later == nil || b.id == 1 }

// grow has the operator begin.
func (c *cluster) grow(f *plan.Fault) {
	w := c.world
	if c.growth.later == nil {
		return
	}
	w.brokers[0].settings = c.growth.later
	c.growth = growth{fault: f, lacks: "nothing was done yet"}
	for i, b := range w.brokers[1:] {
		w.startAgain(b, time.Duration(w.size(uint64(f.Down)+1, f, uint64(i))))
	}
	c.growOn()
}

// growAtLast has a cluster grow that did not before its faults ended.
func (c *cluster) growAtLast() {
	for i := range c.world.plan.Faults {
		if f := &c.world.plan.Faults[i]; f.Kind == plan.Grow {
			c.grow(f)
		}
	}
}

func (c *cluster) growOn() {
	w := c.world
	if c.growth.lacks = c.growFurther(); c.growth.lacks == "" {
		w.sometimes("cluster-grown")
		return
	}
	w.kernel.At(w.kernel.Now().Add(growEvery), c.growOn)
}

// growFurther does what is next, and returns what is not done yet.
func (c *cluster) growFurther() string {
	w, f := c.world, c.growth.fault
	if first := w.brokers[0]; first.with != first.settings {
		if first.up && !first.stopping {
			w.stop(first, f)
		}
		return "broker 1 has no settings for that yet"
	}
	replicate, vote := c.replicateMore, c.voteMore
	if w.size(2, f, 100) == 0 {
		replicate, vote = vote, replicate
	}
	if lacks := replicate(); lacks != "" {
		return lacks
	}
	return vote()
}

// voteMore has the next broker vote that is meant to.
func (c *cluster) voteMore() string {
	for _, b := range c.world.brokers {
		if c.world.plan.Votes(int(b.id)) && !c.votes(b) {
			c.changeVoter(b, true)
			return fmt.Sprintf("broker %d does not vote yet", b.id)
		}
	}
	return ""
}

// replicateMore gives partitions the replicas that they lack.
func (c *cluster) replicateMore() (lacks string) {
	var keep []int32
	for _, b := range c.world.brokers {
		if c.world.plan.Keeps(int(b.id)) {
			keep = append(keep, b.id)
		}
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if len(p.Replicas) >= min(growsTo, len(keep)) || client.IsAdministered(p.Topic) {
				continue
			}
			lacks = fmt.Sprintf("%s-%d is on the brokers %d", p.Topic, p.ID, p.Replicas)
			if !p.IsMoving() {
				c.administrator().Move(ledger.Partition{Topic: p.Topic, Index: p.ID}, moreReplicas(p, keep))
			}
		}
	}
	return lacks
}

// moreReplicas returns those of a partition, and others behind them.
func moreReplicas(p *metadata.Partition, keep []int32) []int32 {
	all := slices.Clone(p.Replicas)
	for i := range keep {
		if id := keep[(i+int(p.ID))%len(keep)]; len(all) < growsTo && !slices.Contains(all, id) {
			all = append(all, id)
		}
	}
	return all
}
