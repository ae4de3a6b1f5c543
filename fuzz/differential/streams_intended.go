package main

import (
	"slices"
	"strings"
)

// A result has one of these lines if the client's own state shows that the case applies.
const (
	newTopologyNote    = "note: another topology, and no other member"
	ambiguousCountNote = "note: a repartition topic has a count within those upstream"
)

func init() {
	intendedDifferences = append(intendedDifferences, intendedDifference{
		name: "StreamsGroupHeartbeat with a member epoch above 0, and no such streams group",
		matches: func(d difference) bool {
			kafka, barnabas := d.lines()
			isNot := func(want string) func(string) bool { return func(line string) bool { return line != want } }
			return d.workload == "streams" && len(kafka) == len(barnabas) &&
				!slices.ContainsFunc(kafka, isNot("GROUP_ID_NOT_FOUND")) &&
				!slices.ContainsFunc(barnabas, isNot("UNKNOWN_MEMBER_ID")) &&
				(strings.HasPrefix(d.step, "heartbeat") || strings.HasPrefix(d.step, "retry"))
		},
	}, intendedDifference{
		name: "A streams member joins with another topology, and the group has no other member",
		matches: func(d difference) bool {
			return strings.Contains(d.barnabas, newTopologyNote) && strings.HasPrefix(d.barnabas, "NONE") &&
				(strings.HasPrefix(d.kafka, "INVALID_REQUEST") || strings.Contains(d.kafka, "STALE_TOPOLOGY"))
		},
		diverges: true,
	}, intendedDifference{
		name: "A repartition topic exists with fewer partitions than the largest topic upstream, but no fewer than the smallest",
		matches: func(d difference) bool {
			return strings.Contains(d.kafka, ambiguousCountNote) && !d.failed() &&
				strings.Contains(d.kafka, "INCORRECTLY_PARTITIONED_TOPICS") &&
				!strings.Contains(d.barnabas, "INCORRECTLY_PARTITIONED_TOPICS")
		},
		diverges: true,
	}, intendedDifference{
		name: "StreamsGroupHeartbeat while the topology is not ready, and a member has an endpoint",
		matches: func(d difference) bool {
			return strings.Contains(d.kafka, "UNKNOWN_SERVER_ERROR") && strings.Contains(d.barnabas, " endpoint=") &&
				strings.Contains(d.barnabas, "describe: NotReady") && !d.failed()
		},
		diverges: true,
	}, intendedDifference{
		name: "A static member rejoins a consumer or streams group with its current member id",
		matches: func(d difference) bool {
			return strings.HasPrefix(d.kafka, "UNRELEASED_INSTANCE_ID\n"+staticRejoinNote) && strings.HasPrefix(d.barnabas, "NONE")
		},
		diverges: true,
	})
}
