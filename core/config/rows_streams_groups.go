package config

import "slices"

// streamsGroupRows are the configs of streams groups (KIP-1071).
var streamsGroupRows = slices.Concat(
	rowsWithBounds("streams", "session.timeout.ms", atLeast(Duration, 1), "45000", "45000", "60000",
		"how long a member of a streams group may be silent before its tasks go to others", false),
	rowsWithBounds("streams", "heartbeat.interval.ms", atLeast(Duration, 1), "5000", "5000", "15000",
		"how often members of such a group show themselves, and learn of changes", false),
	rowsWithBounds("streams", "assignment.interval.ms", atLeast(Duration, 0), "1000", "0", "15000",
		"such a group with more than 1000 members and tasks together is assigned no more often", true),
	[]Row{
		{
			Name: "group.streams.max.size", Rule: atLeast(Int, 1), Default: "2147483647",
			Meaning: "the most members a streams group may have",
		},
		{
			Name: "group.streams.initial.rebalance.delay.ms", Rule: atLeast(Duration, 0), Default: "3000",
			Meaning: "how long an empty streams group waits for more members before it has tasks",
		},
		{
			Name: "group.streams.num.standby.replicas", Rule: atLeast(Int, 0), Default: "0",
			Meaning: "how many members keep a copy of a task's state, besides the one that works on it",
		},
		{
			Name: "group.streams.max.standby.replicas", Rule: atLeast(Int, 0), Default: "2",
			Meaning: "the most it may be set to",
		},
	},
)
