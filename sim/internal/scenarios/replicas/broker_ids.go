package replicas

import "slices"

// noBrokerID is the leader ID of a leaderless partition.
const noBrokerID int32 = -1

// filter returns the values that satisfy holds, in order.
func filter[T any](values []T, holds func(T) bool) (kept []T) {
	for _, v := range values {
		if holds(v) {
			kept = append(kept, v)
		}
	}
	return kept
}

// without returns the ids that are not in others.
func without(ids []int32, others ...int32) []int32 {
	return filter(ids, func(id int32) bool { return !slices.Contains(others, id) })
}

func containsAll(ids, some []int32) bool { return len(without(some, ids...)) == 0 }

// sortedIDs returns a sorted copy of the list.
func sortedIDs(ids []int32) []int32 { return slices.Sorted(slices.Values(ids)) }

// sameSet reports whether two lists are equal, ignoring order.
func sameSet(a, b []int32) bool { return len(a) == len(b) && containsAll(a, b) && containsAll(b, a) }
