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

// settingsOf returns each broker's: the same ones, but for the node's id and those that it has of its own.
func settingsOf(p *plan.Plan, own map[int32][]plan.Setting) (all []*config.Settings, err error) {
	for i := range p.Brokers() {
		its := plan.Plan{Settings: slices.Clone(p.Settings)}
		for _, one := range own[int32(i+1)] {
			its.Set(one.Name, one.Value)
		}
		pairs := append(planinfo.ConfigPairs(&its), config.Pair{Name: "node.id", Value: fmt.Sprint(i + 1)})
		pairs = append(pairs, placeOf(p, i+1)...)
		s, _, err := config.Parse(pairs)
		if err != nil {
			return nil, fmt.Errorf("the plan's settings are refused: %w", err)
		}
		all = append(all, s)
	}
	return all, nil
}

// partitionsOf returns how many partitions each topic has.
func partitionsOf(p *plan.Plan) int32 {
	n, err := strconv.ParseInt(p.Value("num.partitions"), 10, 32)
	if err != nil {
		return 1
	}
	return int32(n)
}

// retentionOf works out what the settings let a broker delete unasked. Kafka's default, a week, is beyond any run.
func retentionOf(p *plan.Plan) ledger.Retention {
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

// retentionOfTopic is retentionOf for a topic that has settings of its own.
func retentionOfTopic(p *plan.Plan, settings []plan.Setting) ledger.Retention {
	r := retentionOf(p)
	for _, s := range settings {
		switch s.Name {
		case "retention.ms":
			r.Age = planinfo.ParseMillis(s.Value)
		case "retention.bytes":
			r.Bytes, _ = strconv.ParseInt(s.Value, 10, 64)
		}
	}
	return r
}

// placeOf returns the settings that give a broker its place in the cluster; none where it is the only one.
func placeOf(p *plan.Plan, id int) []config.Pair {
	if p.Brokers() == 1 {
		return nil
	}
	var voters []int
	for i := range p.Brokers() {
		if p.Votes(i + 1) {
			voters = append(voters, i+1)
		}
	}
	return withUsers(p, id, simworld.Place(id, voters, p.Keeps(id)))
}

// usersPort is the port of the listener that authenticates clients.
const usersPort = 9094

// hasUsers says whether brokers of the plan ask clients who they are.
func hasUsers(p *plan.Plan) bool { return p.Value(planinfo.AdminPasswordConfig) != "" }

// withUsers adds the listener to the place that a broker has in a cluster.
func withUsers(p *plan.Plan, id int, place []config.Pair) []config.Pair {
	if !hasUsers(p) {
		return place
	}
	for i := range place {
		switch place[i].Name {
		case "listeners":
			if p.Keeps(id) {
				place[i].Value += fmt.Sprintf(",%s://%s:%d", planinfo.SASLListener, simworld.HostName(id), usersPort)
			}
		case "listener.security.protocol.map":
			if p.Value(config.ToControllers) != "" {
				place[i].Value = strings.Replace(place[i].Value, "CONTROLLER:PLAINTEXT", "CONTROLLER:SASL_PLAINTEXT", 1)
			}
			place[i].Value += "," + planinfo.SASLListener + ":SASL_PLAINTEXT"
		}
	}
	return place
}

// listenersOf returns those of a broker that is alone.
func (b *broker) listenersAlone() []config.Listener {
	host := b.world.network.HostOf(b.node)
	all := config.PlainListener(fmt.Sprintf("%s:%d", host, simworld.BrokerPort))
	if hasUsers(b.world.plan) {
		all = append(all, config.Listener{Name: planinfo.SASLListener, Address: fmt.Sprintf("%s:%d", host, usersPort), Protocol: config.SASLPlaintext})
	}
	return all
}
