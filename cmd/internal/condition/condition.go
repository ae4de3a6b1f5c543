// Package condition lists what can be wrong with a cluster. "barnabas cluster status" and the console
// report only these conditions, and a test requires a metric and a sample alert for each.
package condition

import (
	"slices"
	"time"

	"barnabas/core/protocol"
)

// Condition is one kind of harm.
type Condition struct {
	Name   string
	Impact Impact
	// Metric is the series from which Alert, a rule of package/alerts.yml, learns of the condition.
	Metric, Alert string

	// The remaining fields are for the conditions that brokers report.
	After  time.Duration // how long it must have lasted
	Remedy string
}

// Impact says how serious a condition is.
type Impact uint8

const (
	// Warning leaves the exit code of "cluster status" at 0, so that it holds up no rolling restart.
	Warning Impact = iota
	// Degraded makes the cluster unhealthy.
	Degraded
	// Outage makes it unhealthy too, and means that records or failovers are unavailable.
	Outage
)

// StallTime is how long a group or a reassignment may make no progress, as in the sample alerts.
const StallTime = 15 * time.Minute

// The conditions that a client derives from the metadata, the quorum and the log directories.
var (
	BrokerUnreachable = add(Condition{Name: "broker-unreachable", Impact: Degraded, Metric: "up", Alert: "BarnabasDown"})
	BrokerFenced      = add(Condition{Name: "broker-fenced", Impact: Degraded, Metric: "barnabas_cluster_missing_node", Alert: "BarnabasNodeMissing"})
	VoterUnresponsive = add(Condition{Name: "voter-unresponsive", Impact: Degraded, Metric: "barnabas_cluster_missing_node", Alert: "BarnabasNodeMissing"})
	NoController      = add(Condition{Name: "no-controller", Impact: Outage, Metric: "barnabas_blocked", Alert: "BarnabasNoController"})
	PartitionOffline  = add(Condition{Name: "partition-offline", Impact: Outage, Metric: "barnabas_blocked", Alert: "BarnabasPartitionsOffline"})
	UnderReplicated   = add(Condition{Name: "under-replicated", Impact: Degraded, Metric: "barnabas_under_replicated_partitions", Alert: "BarnabasUnderReplicated"})
	Corrupt           = add(Condition{Name: "corrupt", Impact: Outage, Metric: "barnabas_offline_ranges", Alert: "BarnabasDamagedRecords"})
	BadDisk           = add(Condition{Name: "bad-disk", Impact: Degraded, Metric: "barnabas_blocked", Alert: "BarnabasBlocked"})
	Blocked           = add(Condition{Name: "blocked", Metric: "barnabas_blocked", Alert: "BarnabasBlocked"})
	SetAside          = add(Condition{Name: "set-aside", Metric: "barnabas_quarantined_bytes", Alert: "BarnabasRecordsSetAside"})
)

// The conditions that brokers report, by the names in core/metrics_conditions.go.
var (
	_ = add(Condition{
		Name: "rack-diversity", Metric: "barnabas_rack_diversity_lost_partitions", Alert: "BarnabasRackDiversityLost",
		Remedy: "barnabas cluster reassign TOPIC",
	})
	_ = add(Condition{
		Name: "low-replication", Impact: Degraded, Metric: "barnabas_low_replication_partitions", Alert: "BarnabasLowReplication",
		Remedy: "wait for the controller to add replicas, which barnabas cluster reassign --status shows, or run barnabas cluster reassign TOPIC -r N",
	})
	_ = add(Condition{
		Name: "configs-differ", Metric: "barnabas_differing_configs", Alert: "BarnabasConfigsDiffer",
		After:  10 * time.Second, // the nodes apply and report a dynamic config at different times
		Remedy: "give all nodes the same value, including dedicated controllers, and restart those that you changed",
	})
	_ = add(Condition{
		Name: "reassignment-stalled", Metric: "barnabas_reassignment_progress_timestamp_seconds", Alert: "BarnabasReassignmentStalled",
		After: StallTime, Remedy: "start the new replicas' brokers, free space there, raise the throttle, or cancel the reassignment",
	})
	_ = add(Condition{
		Name: "group-stalled", Metric: "barnabas_group_topic_waiting_since_timestamp_seconds", Alert: "BarnabasGroupStalled",
		After: StallTime, Remedy: "start or repair the consumers that barnabas group describe shows, or delete an unused group",
	})
	_ = add(Condition{
		Name: "offset-beyond-end", Metric: "barnabas_group_topic_beyond_end_partitions", Alert: "BarnabasOffsetBeyondEnd",
		Remedy: "stop the consumers, and run barnabas group reset",
	})
	_ = add(Condition{
		Name: "records-expired", Metric: "barnabas_group_topic_expired_records", Alert: "BarnabasRecordsExpiredUnread",
		Remedy: "start or add consumers and raise the retention, or delete an unused group",
	})
	_ = add(Condition{
		Name: "rejections", Metric: "barnabas_rejections_total", Alert: "BarnabasRejectsRequests",
		After: 10 * time.Minute, Remedy: "barnabas explain ERROR gives the causes",
	})
)

var all []*Condition

func add(c Condition) *Condition {
	all = append(all, &c)
	return &c
}

// All returns the conditions.
func All() []*Condition { return slices.Clone(all) }

// IsUnhealthy reports whether the condition makes a cluster unhealthy.
func (c *Condition) IsUnhealthy() bool { return c.Impact != Warning }

// MarshalText implements encoding.TextMarshaler.
func (c *Condition) MarshalText() ([]byte, error) { return []byte(c.Name), nil }

// OfBlockedState returns the condition for a blocked state of a broker.
func OfBlockedState(state string) *Condition {
	if state == "disk-hung" || state == "disk-slow" {
		return BadDisk
	}
	return Blocked
}

// Finding is an occurrence of a condition that a broker has reported.
type Finding struct {
	Condition *Condition `json:"condition"`
	Detail    string     `json:"detail"`
}

// FromBroker returns the reported conditions that have lasted long enough. One that only a later
// release knows is a warning.
func FromBroker(rows []protocol.DescribeLogDirsCondition) (found []Finding) {
	for _, row := range rows {
		c := &Condition{Name: row.Name}
		if i := slices.IndexFunc(all, func(known *Condition) bool { return known.Name == row.Name }); i >= 0 {
			c = all[i]
		}
		lasted := time.Duration(row.DurationMs) * time.Millisecond
		switch {
		case c.After == 0:
			found = append(found, Finding{c, row.Detail})
		case lasted >= c.After:
			found = append(found, Finding{c, row.Detail + " (for " + lasted.Round(time.Second).String() + ")"})
		}
	}
	return found
}
