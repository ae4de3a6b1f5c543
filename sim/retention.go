package sim

import (
	"strconv"
	"strings"

	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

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

// mayExpire reports whether retention or disabled tiering may delete records of one of the plan's
// topics.
func (s *simulation) mayExpire(topic string) bool {
	return s.retention != ledger.Forever || nemesis.DisablesTiering(s.Plan, topic)
}
