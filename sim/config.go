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

// parseBrokerConfigs returns the config of each broker: the plan's configs, the broker's node ID
// and cluster configs, and its overrides in own.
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
			return nil, fmt.Errorf("invalid configs in plan: %w", err)
		}
		all = append(all, s)
	}
	return all, nil
}

// defaultRetention returns the retention that the broker configs imply. Kafka's default of a week
// is longer than any run.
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

// topicRetention returns a topic's retention: the broker defaults with the topic's overrides
// applied.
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

// clusterConfigsOf returns a broker's roles, voters and listeners, or nil in a single-broker run.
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
	return withInternalListener(p, id, withSASLListener(p, id, simworld.ClusterConfigs(id, voters, p.Keeps(id))))
}

// saslPort is the port of the listener that authenticates clients.
const saslPort = 9094

// hasSASLListener reports whether the plan's brokers have a listener that authenticates clients.
func hasSASLListener(p *plan.Plan) bool { return p.Value(planinfo.AdminPasswordConfig) != "" }

// withSASLListener adds the SASL listener to a broker's cluster configs, if the plan has one.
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

// standaloneListeners returns the listeners of a broker that is not part of a cluster.
func (b *broker) standaloneListeners() []config.Listener {
	host := b.sim.network.HostOf(b.node)
	all := config.PlainListener(fmt.Sprintf("%s:%d", host, simworld.BrokerPort))
	if hasSASLListener(b.sim.Plan) {
		all = append(all, config.Listener{Name: planinfo.SASLListener, Address: fmt.Sprintf("%s:%d", host, saslPort), Protocol: config.SASLPlaintext})
	}
	return all
}
