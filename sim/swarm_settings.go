package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// drawnSettings draws each setting whose row has values for the simulator.
func (s *swarm) drawnSettings() []config.Pair {
	return config.Draw(func(name string, n int) int {
		return int(s.random.Below(uint64(n), streamSetting, kernel.HashBytes([]byte(name))))
	})
}

func (s *swarm) drawSettings() {
	for _, pair := range s.drawnSettings() {
		s.Set(pair.Name, pair.Value)
	}
	s.Set("num.partitions", "1")
	switch {
	case s.profile.full:
		s.Set("journal.max.bytes", "1048576")
		s.Set("journal.segment.bytes", "65536")
	case s.profile.fast:
		s.setFast()
	case s.profile.alone:
		s.Set("durability", "fsync")
	}
	s.spareSlowDisks()
	s.focusSettings()
	s.wideSettings()
	if s.profile.reference { // a journal that goes round (rule O4)
		s.Set("journal.max.bytes", "4194304")
		s.Set("journal.segment.bytes", "262144")
		s.Set("journal.checkpoint.bytes", "1048576")
	}
	s.settleSettings()
}

// settleSettings lowers sizes to what the other settings allow.
func (s *swarm) settleSettings() {
	pairs := pairsOf(s.Plan)
	config.Settle(pairs)
	for _, pair := range pairs {
		s.Set(pair.Name, pair.Value)
	}
}

// spareSlowDisks has no segments of a few records where a disk is very slow: to close one takes three syncs, one after the other,
// and a broker that has hundreds to close is busy for longer than settling may take.
func (s *swarm) spareSlowDisks() {
	const name, slow, least = "internal.log.segment.bytes", 4 * time.Millisecond, 32768
	bytes, err := strconv.Atoi(s.Value(name))
	if err == nil && bytes < least && slices.ContainsFunc(s.Disks, func(d simdisk.Profile) bool { return d.Sync >= slow }) {
		s.Set(name, strconv.Itoa(least))
	}
}

// setFast sets what the fastest world has: nothing that a disk or a network would be waited for.
func (s *swarm) setFast() {
	for _, setting := range []plan.Setting{
		{Name: "durability", Value: "fsync"},
		{Name: "journal.max.bytes", Value: "8589934592"},
		{Name: "journal.segment.bytes", Value: "4194304"},
		{Name: "journal.checkpoint.bytes", Value: "67108864"},
		{Name: "journal.commit.max.bytes", Value: "65536"},
		{Name: "arena.chunk.bytes", Value: "65536"},
		{Name: "arena.max.bytes", Value: "1048576"},
		{Name: "fetch.max.bytes", Value: "57671680"},
		{Name: "internal.log.segment.bytes", Value: "1073741824"},
		{Name: "log.retention.ms", Value: "-1"},
		{Name: "log.retention.bytes", Value: "-1"},
		{Name: "scrub.bytes.per.second", Value: "0"},
	} {
		s.Set(setting.Name, setting.Value)
	}
}

func pairsOf(p *plan.Plan) (pairs []config.Pair) {
	for _, s := range p.Settings {
		pairs = append(pairs, config.Pair{Name: s.Name, Value: s.Value, Origin: config.Origin{Source: config.FromSimulation}})
	}
	return pairs
}

// settingsOf returns each broker's: the same ones, but for the node's id and those that it has of its own.
func settingsOf(p *plan.Plan, own map[int32][]plan.Setting) (all []*config.Settings, err error) {
	for i := range p.Brokers() {
		its := plan.Plan{Settings: slices.Clone(p.Settings)}
		for _, one := range own[int32(i+1)] {
			its.Set(one.Name, one.Value)
		}
		pairs := append(pairsOf(&its), config.Pair{Name: "node.id", Value: fmt.Sprint(i + 1)})
		pairs = append(pairs, placeOf(p, i+1)...)
		s, _, err := config.Parse(pairs)
		if err != nil {
			return nil, fmt.Errorf("the plan's settings are refused: %w", err)
		}
		all = append(all, s)
	}
	return all, nil
}

// Check says whether the plan can be run at all: whether its settings are good, and the partitions there that it uses.
func Check(p *plan.Plan) error {
	settings, err := settingsOf(p, nil)
	if err = cmp.Or(err, checkScenarios(p)); err != nil {
		return err
	}
	all := partitionsOf(p)
	for i := range p.Clients {
		for _, producer := range p.Clients[i].Producers {
			if producer.Partition >= all {
				return fmt.Errorf("a producer of partition %d of %s, which has %d", producer.Partition, producer.Topic, all)
			}
		}
		for _, consumer := range p.Clients[i].Consumers {
			if consumer.Partition >= all {
				return fmt.Errorf("a consumer of partition %d of %s, which has %d", consumer.Partition, consumer.Topic, all)
			}
		}
		for _, member := range p.Clients[i].Members {
			least := settings[0].Duration("group.min.session.timeout.ms")
			if member.Session < least && member.Protocol != plan.StreamsProtocol { // whose settings say how long the session is
				return fmt.Errorf("a member of group %s whose session of %v is shorter than group.min.session.timeout.ms, which is %v", member.Group, member.Session, least)
			}
		}
	}
	return nil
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
		r.Age = milliseconds(ms)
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
			r.Age = milliseconds(s.Value)
		case "retention.bytes":
			r.Bytes, _ = strconv.ParseInt(s.Value, 10, 64)
		}
	}
	return r
}

func milliseconds(s string) time.Duration {
	n, _ := strconv.ParseInt(s, 10, 64)
	return time.Duration(n) * time.Millisecond
}

const week = 7 * 24 * time.Hour

// memoryOf is how long brokers remember an idempotent producer: far beyond any run, unless a shorter time was drawn.
func memoryOf(p *plan.Plan) time.Duration {
	if d := milliseconds(p.Value("producer.id.expiration.ms")); d > 0 && d < 12*time.Hour {
		return d
	}
	return week
}
