// Package planinfo holds what the generator of plans (package swarm) and their runner (package sim)
// must agree on: shared constants, and facts that both derive from a plan.
package planinfo

import (
	"strconv"
	"time"

	"barnabas/core/config"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
)

const (
	// MaxDowntime is the longest time that an ordinary fault keeps a broker down.
	MaxDowntime = 3 * time.Second

	// MaxDiskSnapshots is the number of snapshots kept of each disk, for faults that restore one.
	MaxDiskSnapshots = 4

	// StallTimeout is how much fault-free time a record may wait to be acknowledged or read.
	// Correct brokers need at most half of it, even on the worst network.
	StallTimeout = 10 * time.Second

	// Week is longer than any run, so a retention or expiration of a week never takes effect.
	Week = 7 * 24 * time.Hour

	// TransactionPartitions is the partition count of each topic of the transactional workload.
	TransactionPartitions = 3
)

// The topics of the transactional workload and of the share group.
const (
	PaymentsTopic = "payments"
	TotalsTopic   = "totals"
	ShareTopic    = "jobs"
)

// The record lock duration and the session timeout of the share group workload.
const (
	ShareLockDuration   = 2 * time.Second
	ShareSessionTimeout = 3 * time.Second
)

const (
	// SASLListener is the name of the additional listener that authenticates clients.
	SASLListener = "USERS"

	// AdminPasswordConfig is the config that a plan sets if and only if its brokers have that
	// listener.
	AdminPasswordConfig = "admin.password"
)

// ConfigPairs returns the configs of all of the plan's nodes in the form that package config parses.
func ConfigPairs(p *plan.Plan) (pairs []config.Pair) {
	origin := config.Origin{Source: config.FromSimulation}
	for _, s := range p.Settings {
		if node, _ := SplitNodeConfig(s.Name); node == 0 {
			pairs = append(pairs, config.Pair{Name: s.Name, Value: s.Value, Origin: origin})
		}
	}
	return pairs
}

// ParseMillis parses a config value in milliseconds. It returns 0 for an empty value.
func ParseMillis(s string) time.Duration {
	n, _ := strconv.ParseInt(s, 10, 64)
	return time.Duration(n) * time.Millisecond
}

// ProducerIDExpiration returns how long brokers keep the state of an idempotent producer, or Week
// if it cannot expire during a run.
func ProducerIDExpiration(p *plan.Plan) time.Duration {
	if d := ParseMillis(p.Value("producer.id.expiration.ms")); d > 0 && d < 12*time.Hour {
		return d
	}
	return Week
}

// IsReliable reports whether the network delivers every message promptly.
func IsReliable(n *simnet.Faults) bool {
	return n.SlowPercent == 0 && n.LossIn == 0 && n.IdleLossPercent == 0 && n.TailIn == 0 && n.WindowBytes == 0
}

// HasCompactedTopic reports whether the run has a compacted topic. That requires a short cleaner
// backoff, and that no acknowledged record or producer state can be lost. With several replicas the
// leader has all records, whatever happens to the other disks.
func HasCompactedTopic(p *plan.Plan) bool {
	backoff := p.Value("log.cleaner.backoff.ms")
	if backoff != "50" && backoff != "500" || p.Value("durability") == "replicated" && !p.Compound || ProducerIDExpiration(p) != Week {
		return false
	}
	return p.Brokers() > 1 || !p.MayFailDirectory()
}

// HasBoundedTopic reports whether the run also has a replicated compact,delete topic with
// retention.bytes. It does if the plan limits the size of its other topics.
func HasBoundedTopic(p *plan.Plan) bool {
	bytes := p.Value("log.retention.bytes")
	return p.Brokers() > 1 && !p.Lean && HasCompactedTopic(p) && bytes != "" && bytes != "-1"
}

// PartitionsPerTopic returns the partition count of the plan's topics.
func PartitionsPerTopic(p *plan.Plan) int32 {
	n, err := strconv.ParseInt(p.Value("num.partitions"), 10, 32)
	if err != nil {
		return 1
	}
	return int32(n)
}
