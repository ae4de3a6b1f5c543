package replicas

import "slices"

// noBrokerID is the leader of a partition that has none.
const noBrokerID int32 = -1

// filter returns the values of which the condition holds, in their order.
func filter[T any](values []T, holds func(T) bool) (kept []T) {
	for _, v := range values {
		if holds(v) {
			kept = append(kept, v)
		}
	}
	return kept
}

// without returns the ids that are not among the others.
func without(ids []int32, others ...int32) []int32 {
	return filter(ids, func(id int32) bool { return !slices.Contains(others, id) })
}

func containsAll(ids, some []int32) bool { return len(without(some, ids...)) == 0 }

// sameSet compares two lists whose order is free.
func sameSet(a, b []int32) bool { return len(a) == len(b) && containsAll(a, b) && containsAll(b, a) }
