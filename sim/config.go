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
