// Package admin holds the scenarios that test the admin APIs: topics, configs, features and
// metrics. Most scenarios are random walks that compare a simulated cluster with a reference model.
// Others call the config parser, the replica placer and the metadata image directly.
package admin

import (
	"cmp"
	"maps"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// All returns the scenarios of this package.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "admin-topics", Doc: "topics are created, expanded and deleted, and all requests that describe them agree", Setup: topicsSetup, Play: playTopics},
		{Name: "admin-settings", Doc: "configs change at every layer, and brokers report and apply the effective value", Setup: configsSetup, Play: playConfigs},
		{Name: "admin-features", Doc: "features are upgraded and downgraded, and brokers serve what the levels allow", Setup: randomCluster, Play: playFeatures},
		{Name: "admin-interrupted", Doc: "the controller crashes after a broker has forwarded a change to it", Setup: interruptedSetup, Play: playInterrupted},
		{Name: "admin-uncommitted", Doc: "no client observes the pending change of an isolated controller", Setup: interruptedSetup, Play: playUncommitted},
		{Name: "admin-redundancy", Doc: "default and internal topics get their configured replicas, racks and min ISR", Setup: redundancySetup, Play: playRedundancy},
		{Name: "admin-metrics", Doc: "each broker's metrics match what the client did", Setup: randomCluster, Play: playMetrics},
		{Name: "admin-rejections", Doc: "invalid and oversized admin requests get Kafka's errors, and change nothing", Setup: rejectionsSetup, Play: playRejections},
		{Name: "admin-cordon", Doc: "a cordoned broker gets no new replicas, and an unregistered one leaves every ISR", Setup: cordonSetup, Play: playCordon},
		{Name: "admin-operations", Doc: "a backup queries logs and metadata, and log levels change", Setup: operatorSetup, Play: playOperatorQueries},
		{Name: "admin-functions", Doc: "random input goes to the functions that parse configs, place replicas and " +
			"replay metadata", Setup: oneBroker, Play: playFunctions},
	}
}

func oneBroker(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 1} }

// playFunctions runs the checks that call broker functions directly and need no cluster.
func playFunctions(r *scenario.Run) {
	for range 8 {
		checkProperties(r)
		checkEnvironment(r)
		checkStartupValue(r)
		checkDecimals(r)
		checkNewPlacement(r)
		checkSpread(r)
	}
	checkBoundaryCases(r)
	checkSecurityConfigs(r)
	checkDowngrades(r)
	checkKeptRetention(r)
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

// timeoutMs is the timeout for requests to the controller.
const timeoutMs = 10_000

// expectedErrors holds an error code for each defect of a request item. The broker may return any
// of them.
type expectedErrors []protocol.Error

// addIf adds the code if has is true.
func (f *expectedErrors) addIf(has bool, code protocol.Error) {
	if has {
		*f = append(*f, code)
	}
}

// check compares a response's error code with the expected ones and reports whether the item was
// accepted.
func (f expectedErrors) check(r *scenario.Run, what string, got protocol.Error) bool {
	if len(f) == 0 {
		f = expectedErrors{protocol.ErrNone}
	}
	if !slices.Contains(f, got) {
		r.Wrong("%s: got %v, want one of %v", what, got, f)
	}
	return got == protocol.ErrNone
}

// count returns the number of rows that match.
func count[T any](rows []T, matches func(T) bool) (n int) {
	for _, row := range rows {
		if matches(row) {
			n++
		}
	}
	return n
}

// distinct returns rows without duplicates, keeping the first occurrence of each.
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

// chooseFew chooses between one and upper of the values at random.
func chooseFew[T any](d scenario.Drawer, values []T, upper int) []T {
	return scenario.Shuffled(d, values)[:1+d.Below(min(upper, len(values)))]
}

// chooseItemCount chooses the number of items in a request, which is usually one.
func chooseItemCount(d scenario.Drawer) int { return scenario.Pick(d, 1, 1, 2, 3) }

// sinceVersion returns value if version is at least first, and otherwise absent, which is what a
// client decodes for the missing field.
func sinceVersion[T any](version, first int16, value, absent T) T {
	if version < first {
		return absent
	}
	return value
}
