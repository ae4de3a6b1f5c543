// Package admin has the scenarios about topics, settings and what tools ask.
package admin

import (
	"cmp"
	"maps"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "admin-topics", Doc: "topics are made, grown and deleted, and every request that describes them agrees", Setup: topicsSetup, Play: playTopics},
		{Name: "admin-settings", Doc: "settings change at every layer, and brokers show and use the value in force", Setup: configsSetup, Play: playConfigs},
		{Name: "admin-features", Doc: "features are raised and lowered, and brokers serve what the levels allow", Setup: randomCluster, Play: playFeatures},
		{Name: "admin-interrupted", Doc: "the controller dies while a broker has passed a change on to it", Setup: interruptedSetup, Play: playInterrupted},
		{Name: "admin-metrics", Doc: "the metrics of each broker add up to what the client did", Setup: randomCluster, Play: playMetrics},
		{Name: "admin-functions", Doc: "drawn input goes to the functions that read settings, place replicas and replay metadata", Setup: oneBroker, Play: playFunctions},
	}
}

func oneBroker(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 1} }

// playFunctions needs no cluster: it calls the functions itself.
func playFunctions(r *scenario.Run) {
	for range 8 {
		checkProperties(r)
		checkEnvironment(r)
		checkStartupValue(r)
		checkBoundaryCase(r)
		checkDecimals(r)
		checkNewPlacement(r)
		checkSpread(r)
	}
	checkAllValues(r)
	checkGroupFallbacks(r)
	checkPrecedence(r)
	checkListeners(r)
	checkLogins(r)
	checkPlaceholders(r)
	checkJAASFile(r)
	checkStorageOptions(r)
	checkThrottledReplicas(r)
	checkHistogram(r)
	checkImage(r)
}

// timeoutMs is how long the controller may take for a change.
const timeoutMs = 10_000

// expectedErrors are the codes of all that is wrong with a row of a request. The broker may answer with any of them.
type expectedErrors []protocol.Error

// addIf adds the code if the row has that fault.
func (f *expectedErrors) addIf(has bool, code protocol.Error) {
	if has {
		*f = append(*f, code)
	}
}

// check compares the code of an answer with the faults, and says whether the row was taken.
func (f expectedErrors) check(r *scenario.Run, what string, got protocol.Error) bool {
	if len(f) == 0 {
		f = expectedErrors{protocol.ErrNone}
	}
	if !slices.Contains(f, got) {
		r.Wrong("%s is answered with %v, and right is %v", what, got, f)
	}
	return got == protocol.ErrNone
}

// count returns how many of the rows match.
func count[T any](rows []T, matches func(T) bool) (n int) {
	for _, row := range rows {
		if matches(row) {
			n++
		}
	}
	return n
}

// distinct returns the rows without those that are equal to an earlier one.
func distinct[T comparable](rows []T) (first []T) {
	for _, row := range rows {
		if !slices.Contains(first, row) {
			first = append(first, row)
		}
	}
	return first
}

// sortedKeys returns the keys of a map in ascending order.
func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

// chooseFew draws from one to most of the values.
func chooseFew[T any](d scenario.Drawer, values []T, upper int) []T {
	return scenario.Shuffled(d, values)[:1+d.Below(min(upper, len(values)))]
}

// chooseItemCount draws how many rows a request has: mostly one.
func chooseItemCount(d scenario.Drawer) int { return scenario.Pick(d, 1, 1, 2, 3) }

// sinceVersion returns the value if a version has its field, and else what a client reads there.
func sinceVersion[T any](version, first int16, value, absent T) T {
	if version < first {
		return absent
	}
	return value
}
