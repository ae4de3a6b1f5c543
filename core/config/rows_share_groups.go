package config

import "slices"

// rowsWithBounds returns the broker default of a per-group config, and the two configs that bound
// it.
func rowsWithBounds(kind, rest string, rule Rule, value, least, most, meaning string, dynamic bool) []Row {
	return []Row{
		{Name: "group." + kind + "." + rest, Rule: rule, Default: value, Meaning: meaning, Dynamic: dynamic},
		{Name: "group." + kind + ".min." + rest, Rule: rule, Default: least, Meaning: "lower bound for group." + kind + "." + rest},
		{Name: "group." + kind + ".max." + rest, Rule: rule, Default: most, Meaning: "upper bound for group." + kind + "." + rest},
	}
}

// shareGroupRows are the configs of share groups (KIP-932).
var shareGroupRows = slices.Concat(
	rowsWithBounds("share", "session.timeout.ms", atLeast(Duration, 1), "45000", "45000", "60000",
		"how long a share group member may miss heartbeats before it is removed", false),
	rowsWithBounds("share", "heartbeat.interval.ms", atLeast(Duration, 1), "5000", "5000", "15000",
		"interval between heartbeats of share group members", false),
	rowsWithBounds("share", "assignment.interval.ms", atLeast(Duration, 0), "1000", "0", "15000",
		"minimum interval between assignments of a share group with more than 1000 members and partitions combined, or with a burst of changes", true),
	rowsWithBounds("share", "record.lock.duration.ms", atLeast(Duration, 1000), "30000", "15000", "60000",
		"how long a share consumer holds the lock on a record before it is redelivered", false),
	rowsWithBounds("share", "delivery.count.limit", atLeast(Int, 2), "5", "2", "10",
		"maximum delivery attempts before a record is archived", false),
	rowsWithBounds("share", "partition.max.record.locks", atLeast(Int, 100), "2000", "100", "4000",
		"maximum in-flight records per share partition", false),
	[]Row{
		{
			Name: "group.share.max.size", Rule: between(Int, 1, 1000), Default: "1000",
			Meaning: "maximum number of members in a share group",
		},
	},
)
