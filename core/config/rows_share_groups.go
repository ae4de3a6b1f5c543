package config

import "slices"

// rowsWithBounds returns the broker default of a per-group config, and the two configs that bound
// it.
func rowsWithBounds(kind, rest string, rule Rule, value, least, most, meaning string, dynamic bool) []Row {
	return []Row{
		{Name: "group." + kind + "." + rest, Rule: rule, Default: value, Meaning: meaning, Dynamic: dynamic},
		{Name: "group." + kind + ".min." + rest, Rule: rule, Default: least, Meaning: "the least it may be set to"},
		{Name: "group." + kind + ".max." + rest, Rule: rule, Default: most, Meaning: "the most"},
	}
}

// shareGroupRows are the configs of share groups (KIP-932).
var shareGroupRows = slices.Concat(
	rowsWithBounds("share", "session.timeout.ms", atLeast(Duration, 1), "45000", "45000", "60000",
		"how long a member of a share group may be silent before it is given up", false),
	rowsWithBounds("share", "heartbeat.interval.ms", atLeast(Duration, 1), "5000", "5000", "15000",
		"how often members of such a group show themselves, and learn of changes", false),
	rowsWithBounds("share", "assignment.interval.ms", atLeast(Duration, 0), "1000", "0", "15000",
		"such a group with more than 1000 members and partitions together is assigned no more often", true),
	rowsWithBounds("share", "record.lock.duration.ms", atLeast(Duration, 1000), "30000", "15000", "60000",
		"how long a consumer may take for a record before others get it", false),
	rowsWithBounds("share", "delivery.count.limit", atLeast(Int, 2), "5", "2", "10",
		"how often a record is tried before it is given up", false),
	rowsWithBounds("share", "partition.max.record.locks", atLeast(Int, 100), "2000", "100", "4000",
		"how many records of a partition a group may be working on at once", false),
	[]Row{
		{
			Name: "group.share.max.size", Rule: between(Int, 1, 1000), Default: "1000",
			Meaning: "the most members a share group may have",
		},
	},
)
