package main

import (
	"slices"
	"testing"
)

func TestShrinkKeepsOnlyTheNecessarySteps(t *testing.T) {
	for _, want := range [][]int{{19}, {0, 19}, {3, 4, 11, 19}, {0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 19}} {
		var all []int
		for i := range 20 {
			all = append(all, i)
		}
		got := shrink(all, func(candidate []int) bool {
			return !slices.ContainsFunc(want, func(i int) bool { return !slices.Contains(candidate, i) })
		})
		if !slices.Equal(got, want) {
			t.Errorf("shrunk steps: got %v, want %v", got, want)
		}
	}
}
