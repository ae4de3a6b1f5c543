package swarm

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/config"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// drawnSettings draws each setting whose row has values for the simulator.
func (s *swarm) drawnSettings() []config.Pair {
	return config.Draw(func(name string, n int) int {
		return int(s.random.Below(uint64(n), rng.StreamConfigs, kernel.HashBytes([]byte(name))))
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
	pairs := planinfo.ConfigPairs(s.Plan)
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

// drawClusterSettings draws the settings of several brokers. Time-outs are short, so that a run has many elections.
func (s *swarm) drawClusterSettings() {
	if s.Brokers() == 1 {
		return
	}
	d := &drawer{random: s.random, stream: rng.StreamClusterConfigs}
	ms := func(name string, least, most time.Duration) {
		s.Set(name, strconv.FormatInt(d.between(least, most).Milliseconds(), 10))
	}
	ms("controller.quorum.fetch.timeout.ms", 500*time.Millisecond, 2*time.Second)
	if ms("controller.quorum.election.timeout.ms", 300*time.Millisecond, time.Second); s.Brokers() >= 5 {
		s.Set("controller.quorum.election.timeout.ms", "200") // the least there is: two candidates stand at once more often
	}
	ms("broker.session.timeout.ms", time.Second, 4*time.Second)
	ms("broker.heartbeat.interval.ms", 100*time.Millisecond, 500*time.Millisecond)
	ms("replica.lag.time.max.ms", 500*time.Millisecond, 4*time.Second)
	s.Set("leader.imbalance.check.interval.seconds", strconv.Itoa(1+int(d.below(20))))
	s.Set("min.insync.replicas", strconv.Itoa(1+int(d.below(2))))
	if s.profile.strict {
		s.Set("min.insync.replicas", "3")
	}
	if s.Voters > 0 {
		keep := s.Brokers()
		if s.Apart {
			keep -= s.Voters
		}
		s.Set("default.replication.factor", strconv.Itoa(min(keep, 3)))
	}
	if s.Set("durability", "fsync"); d.oneIn(4) && !s.profile.fast {
		s.Set("durability", "replicated")
	}
	s.Set("log.cleaner.delete.retention.ms", "86400000") // a replica that is away for longer keeps keys that were deleted meanwhile, as in Kafka
	if d.oneIn(2) {
		s.Set("metadata.log.max.record.bytes.between.snapshots", strconv.Itoa(500<<d.below(6)))
		s.Set("metadata.log.segment.ms", strconv.Itoa(500<<d.below(5)))
	}
}

// drawRetention has the offsets of groups without members expire, in some worlds in which nobody else needs them.
func (s *swarm) drawRetention() {
	needs := func(c plan.Client) bool { return len(c.Members)+len(c.Transactors)+len(c.Workers) > 0 }
	if !s.profile.fast && s.random.OneIn(4, rng.StreamOffsetRetention) && !slices.ContainsFunc(s.Clients, needs) {
		s.Set("offsets.retention.minutes", "1")
		s.Set("offsets.retention.check.interval.ms", "2000")
	}
}

// raise gives a setting at least that value.
func (s *swarm) raise(name string, least int) {
	if n, _ := strconv.Atoi(s.Value(name)); n < least {
		s.Set(name, strconv.Itoa(least))
	}
}
