package ordered

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

type number int

func (n number) Before(m number) bool { return n < m }

func TestHeapGivesTheLeastFirst(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var h Heap[number]
		var all []number
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			if len(all) > 0 && rapid.Bool().Draw(t, "pop") {
				least := slices.Min(all)
				if h.First() != least || h.Pop() != least {
					t.Fatalf("the minimum of %v was not first", all)
				}
				all = slices.Delete(all, slices.Index(all, least), slices.Index(all, least)+1)
			} else {
				n := number(rapid.IntRange(0, 9).Draw(t, "n"))
				h.Push(n)
				all = append(all, n)
			}
			if h.Len() != len(all) {
				t.Fatalf("%d of %d", h.Len(), len(all))
			}
		}
	})
}
