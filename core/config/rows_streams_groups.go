package config

import "slices"

const streamsTagsConfig = "group.streams.rack.aware.assignment.tags"

// streamsGroupRows are the configs of streams groups (KIP-1071).
var streamsGroupRows = slices.Concat(
	rowsWithBounds("streams", "session.timeout.ms", atLeast(Duration, 1), "45000", "45000", "60000",
		"how long a streams group member may miss heartbeats before it is removed", false),
	rowsWithBounds("streams", "heartbeat.interval.ms", atLeast(Duration, 1), "5000", "5000", "15000",
		"interval between heartbeats of streams group members", false),
	rowsWithBounds("streams", "assignment.interval.ms", atLeast(Duration, 0), "1000", "0", "15000",
		"minimum interval between assignments of a streams group with more than 1000 members and tasks combined, or with a burst of changes", true),
	[]Row{
		{
			Name: "group.streams.max.size", Rule: atLeast(Int, 1), Default: "2147483647",
			Meaning: "maximum number of members in a streams group",
		},
		{
			Name: "group.streams.initial.rebalance.delay.ms", Rule: atLeast(Duration, 0), Default: "3000",
			Meaning: "how long an empty streams group waits for more members before its first assignment",
		},
		{
			Name: "group.streams.num.standby.replicas", Rule: atLeast(Int, 0), Default: "0",
			Meaning: "number of standby replicas of each task",
		},
		{
			Name: "group.streams.assignors", Rule: listOf("sticky"), Default: "sticky",
			Meaning: "task assignors of streams groups",
		},
		{
			Name: streamsTagsConfig, Rule: Rule{Type: List}, Default: "",
			Meaning: "client tags that streams members are warned about if they lack them; as in Kafka, the assignor does not use them",
		},
		{
			Name: "group.streams.max.standby.replicas", Rule: atLeast(Int, 0), Default: "2",
			Meaning: "upper bound for group.streams.num.standby.replicas",
		},
	},
)
