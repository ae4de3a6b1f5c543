package main

import "slices"

// shrink removes steps while differs holds, first in large chunks and then one by one, until no
// single step can be removed. The last step, which shows the difference, always stays.
func shrink(indexes []int, differs func([]int) bool) []int {
	for size := max(1, len(indexes)/2); ; size = max(1, size/2) {
		before := len(indexes)
		for end := len(indexes) - 1; end > 0; end -= size {
			candidate := slices.Concat(indexes[:max(0, end-size)], indexes[end:])
			if differs(candidate) {
				indexes = candidate
			}
		}
		if size == 1 && len(indexes) == before {
			return indexes
		}
	}
}
