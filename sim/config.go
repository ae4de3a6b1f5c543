package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/config"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// parseBrokerConfigs returns each broker's: the same ones, but for the node's id and those that it has of its own.
func parseBrokerConfigs(p *plan.Plan, own map[int32][]plan.Setting) (all []*config.Settings, err error) {
	for i := range p.Brokers() {
		its := plan.Plan{Settings: slices.Clone(p.Settings)}
		for _, one := range own[int32(i+1)] {
			its.Set(one.Name, one.Value)
		}
		pairs := append(planinfo.ConfigPairs(&its), config.Pair{Name: "node.id", Value: fmt.Sprint(i + 1)})
		pairs = append(pairs, clusterConfigsOf(p, i+1)...)
		s, _, err := config.Parse(pairs)
		if err != nil {
			return nil, fmt.Errorf("the plan's settings are refused: %w", err)
		}
		all = append(all, s)
	}
	return all, nil
}

// partitionsPerTopic returns how many partitions each topic has.
func partitionsPerTopic(p *plan.Plan) int32 {
	n, err := strconv.ParseInt(p.Value("num.partitions"), 10, 32)
	if err != nil {
		return 1
	}
	return int32(n)
}

// defaultRetention works out what the settings let a broker delete unasked. Kafka's default, a week, is beyond any run.
func defaultRetention(p *plan.Plan) ledger.Retention {
	r := ledger.Forever
	if policy := p.Value("log.cleanup.policy"); policy != "" && !strings.Contains(policy, "delete") {
		return r
	}
	if ms := p.Value("log.retention.ms"); ms != "" && ms != "-1" {
		r.Age = planinfo.ParseMillis(ms)
	}
	if bytes := p.Value("log.retention.bytes"); bytes != "" && bytes != "-1" {
		r.Bytes, _ = strconv.ParseInt(bytes, 10, 64)
	}
	return r
}

// topicRetention is defaultRetention for a topic that has settings of its own.
func topicRetention(p *plan.Plan, configs []plan.Setting) ledger.Retention {
	r := defaultRetention(p)
	for _, s := range configs {
		switch s.Name {
		case "retention.ms":
			r.Age = planinfo.ParseMillis(s.Value)
		case "retention.bytes":
			r.Bytes, _ = strconv.ParseInt(s.Value, 10, 64)
		}
	}
	return r
}

// clusterConfigsOf returns the settings that give a broker its place in the cluster; none where it is the only one.
func clusterConfigsOf(p *plan.Plan, id int) []config.Pair {
	if p.Brokers() == 1 {
		return nil
	}
	var voters []int
	for i := range p.Brokers() {
		if p.Votes(i + 1) {
			voters = append(voters, i+1)
		}
	}
	return withSASLListener(p, id, simworld.ClusterConfigs(id, voters, p.Keeps(id)))
}

// saslPort is the port of the listener that authenticates clients.
const saslPort = 9094

// hasSASLListener says whether brokers of the plan ask clients who they are.
func hasSASLListener(p *plan.Plan) bool { return p.Value(planinfo.AdminPasswordConfig) != "" }

// withSASLListener adds the listener to the place that a broker has in a cluster.
func withSASLListener(p *plan.Plan, id int, place []config.Pair) []config.Pair {
	if !hasSASLListener(p) {
		return place
	}
	for i := range place {
		switch place[i].Name {
		case "listeners":
			if p.Keeps(id) {
				place[i].Value += fmt.Sprintf(",%s://%s:%d", planinfo.SASLListener, simworld.HostName(id), saslPort)
			}
		case "listener.security.protocol.map":
			if p.Value(config.ControllerMechanism) != "" {
				place[i].Value = strings.Replace(place[i].Value, "CONTROLLER:PLAINTEXT", "CONTROLLER:SASL_PLAINTEXT", 1)
			}
			place[i].Value += "," + planinfo.SASLListener + ":SASL_PLAINTEXT"
		}
	}
	return place
}

// listenersOf returns those of a broker that is alone.
func (b *broker) standaloneListeners() []config.Listener {
	host := b.sim.network.HostOf(b.node)
	all := config.PlainListener(fmt.Sprintf("%s:%d", host, simworld.BrokerPort))
	if hasSASLListener(b.sim.plan) {
		all = append(all, config.Listener{Name: planinfo.SASLListener, Address: fmt.Sprintf("%s:%d", host, saslPort), Protocol: config.SASLPlaintext})
	}
	return all
}
