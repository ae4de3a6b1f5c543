package main

import (
	"slices"
	"strings"
)

// The intended differences that the consumer group workloads meet.
func init() {
	intendedDifferences = append(intendedDifferences,
		intendedDifference{
			name: "A group that has no offsets and never had a member", diverges: true,
			matches: func(d difference) bool {
				kafka, barnabas := d.lines()
				return slices.Equal(kafka, []string{`classic group Empty type="" protocol=""`}) &&
					len(barnabas) == 1 && strings.HasPrefix(barnabas[0], "no group") &&
					strings.HasSuffix(d.kafka, "offsets NONE []")
			},
		},
		intendedDifference{
			name: "ConsumerGroupHeartbeat with an epoch above 0, and no consumer group",
			matches: func(d difference) bool {
				kafka, barnabas := d.lines()
				return strings.HasPrefix(d.step, "consumer-heartbeat ") &&
					slices.Equal(kafka, []string{"GROUP_ID_NOT_FOUND"}) && slices.Equal(barnabas, []string{"UNKNOWN_MEMBER_ID"})
			},
		},
		intendedDifference{
			name: "ConsumerGroupHeartbeat with the member's previous epoch",
			matches: func(d difference) bool {
				kafka, barnabas := d.lines()
				return strings.HasPrefix(d.step, "consumer-heartbeat ") && strings.Contains(d.step, " old-epoch ") &&
					len(kafka) == 0 && len(barnabas) == 1 && strings.HasPrefix(barnabas[0], "assignment ")
			},
		},
		intendedDifference{
			name: "ConsumerGroupHeartbeat with the member's previous epoch", diverges: true,
			matches: func(d difference) bool {
				return strings.HasPrefix(d.kafka, ownsOnlyAssigned+"FENCED_MEMBER_EPOCH") &&
					strings.HasPrefix(d.barnabas, ownsOnlyAssigned+"NONE")
			},
		},
		intendedDifference{
			name: "ConsumerGroupHeartbeat before the member has reported an assignment within its epoch",
			matches: func(d difference) bool {
				kafka, barnabas := d.lines()
				return len(kafka) == 0 && len(barnabas) == 1 && strings.HasSuffix(barnabas[0], repeatedBeforeReport)
			},
		},
		intendedDifference{
			name: "A static member rejoins a consumer or streams group with its current member id", diverges: true,
			matches: func(d difference) bool {
				return strings.HasPrefix(d.step, "consumer-join ") && strings.Contains(d.step, "new-id=false") &&
					strings.HasPrefix(d.kafka, "UNRELEASED_INSTANCE_ID") && strings.HasPrefix(d.barnabas, "NONE") &&
					slices.Equal(memberLabels(d.kafka), memberLabels(d.barnabas))
			},
		},
		intendedDifference{
			name: "Upgrade of a rebalancing classic group whose new member lacks the current assignor", diverges: true,
			matches: func(d difference) bool {
				return strings.HasPrefix(d.step, "consumer-join ") && strings.HasPrefix(d.barnabas, "NONE") &&
					strings.HasPrefix(d.kafka, "UNKNOWN_SERVER_ERROR\n") && strings.Contains(d.kafka, "classic group PreparingRebalance")
			},
		},
		intendedDifference{name: "A member leaves a consumer group or is removed", matches: isEagerAssignment},
	)
}

// memberLabels returns the members that a result of observeGroup lists.
func memberLabels(result string) (labels []string) {
	for line := range strings.Lines(result) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "member" {
			labels = append(labels, fields[1])
		}
	}
	return labels
}

// isEagerAssignment reports whether Kafka has yet to compute the target assignment, and only that
// shows: in the group's state and targets, and in when a classic member learns of the rebalance.
func isEagerAssignment(d difference) bool {
	kafka, barnabas := d.lines()
	last := len(kafka) - 1
	if last < 0 || len(kafka) != len(barnabas) || !strings.HasPrefix(kafka[last], "consumer group Assigning ") ||
		!strings.HasPrefix(barnabas[last], "consumer group Reconciling ") {
		return false
	}
	for i, line := range kafka[:last] {
		listed := strings.Replace(line, "state=Assigning", "state=Reconciling", 1) == barnabas[i]
		notified := (strings.HasPrefix(d.step, "heartbeat ") || strings.HasPrefix(d.step, "sync ")) &&
			strings.HasPrefix(line, "NONE") && strings.HasPrefix(barnabas[i], "REBALANCE_IN_PROGRESS")
		if !listed && !notified {
			return false
		}
	}
	return true
}
