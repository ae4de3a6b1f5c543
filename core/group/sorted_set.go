package group

import "slices"

// assignable is a unit of assignment: a partition or a Kafka Streams task.
type assignable[T any] interface {
	// compare orders elements. It ignores the assignment epoch.
	compare(T) int
	// withEpoch returns a copy with the given assignment epoch.
	withEpoch(epoch int32) T
}

// sortedSet is a sorted set of partitions or tasks. It is immutable: every operation returns a new
// set, so sets can be shared between members and with background work.
type sortedSet[T assignable[T]] []T

// newSortedSet returns the set of the elements. It sorts and reuses the slice.
func newSortedSet[T assignable[T]](elements []T) sortedSet[T] {
	slices.SortFunc(elements, T.compare)
	return slices.CompactFunc(elements, func(x, y T) bool { return x.compare(y) == 0 })
}

// split returns the intersection and the difference of a and b. The elements are those of a.
func (a sortedSet[T]) split(b sortedSet[T]) (both, onlyA sortedSet[T]) {
	for _, x := range a {
		for len(b) > 0 && b[0].compare(x) < 0 {
			b = b[1:]
		}
		if len(b) > 0 && b[0].compare(x) == 0 {
			both = append(both, x)
		} else {
			onlyA = append(onlyA, x)
		}
	}
	return both, onlyA
}

// union returns the elements that are in a or in b.
func (a sortedSet[T]) union(b sortedSet[T]) sortedSet[T] {
	if len(b) == 0 {
		return a
	}
	return newSortedSet(slices.Concat(a, b))
}

// difference returns the elements of a that are not in b.
func (a sortedSet[T]) difference(b sortedSet[T]) sortedSet[T] {
	_, onlyA := a.split(b)
	return onlyA
}

// intersects reports whether the sets have an element in common.
func (a sortedSet[T]) intersects(b sortedSet[T]) bool {
	both, _ := a.split(b)
	return len(both) > 0
}

// equal reports whether the sets have the same elements, ignoring assignment epochs.
func (a sortedSet[T]) equal(b sortedSet[T]) bool {
	return slices.EqualFunc(a, b, func(x, y T) bool { return x.compare(y) == 0 })
}

// withEpoch returns a copy in which every element has the given assignment epoch.
func (a sortedSet[T]) withEpoch(epoch int32) sortedSet[T] {
	b := slices.Clone(a)
	for i := range b {
		b[i] = b[i].withEpoch(epoch)
	}
	return b
}
