package controller_test

import (
	"fmt"
	"slices"
	"testing"

	"barnabas/core/controller"

	_ "barnabas/fuzz/seeded"
	"pgregory.net/rapid"
)

// rebalance rebalances a topic over brokers in these racks, and returns the new assignment.
func rebalance(racks []string, factor int, now [][]int32) [][]int32 {
	all := brokersInRacks(racks...)
	for i := range all {
		for _, replicas := range now {
			if slices.Contains(replicas, all[i].Broker) {
				all[i].Replicas++
			}
			if replicas[0] == all[i].Broker {
				all[i].Leads++
			}
		}
	}
	return controller.NewPlacement(all, now).Rebalance(now, factor)
}

func TestSpread(t *testing.T) {
	for _, c := range []struct {
		what, want string
		racks      []string
		factor     int
		now        [][]int32
	}{
		{"a cluster that grew from one broker", "[[2 1 3] [3 1 2] [1 2 3]]", []string{"a", "a", "a"}, 3, [][]int32{{1}, {1}, {1}}},
		{"the same, keeping the replication factor", "[[2] [3] [1]]", []string{"a", "a", "a"}, 0, [][]int32{{1}, {1}, {1}}},
		{"an added broker", "[[4 1] [2 3] [3 4] [1 2]]", []string{"a", "a", "a", "a"}, 0, [][]int32{{1, 2}, {2, 3}, {3, 1}, {1, 2}}},
		{"already balanced", "[[1 2] [2 3] [3 1]]", []string{"a", "a", "a"}, 0, [][]int32{{1, 2}, {2, 3}, {3, 1}}},
		{"a removed broker", "[[1 2] [2 1] [1 2]]", []string{"a", "a"}, 0, [][]int32{{1, 2}, {2, 3}, {3, 1}}},
		{"fewer replicas", "[[1] [2] [3]]", []string{"a", "a", "a"}, 1, [][]int32{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}}},
		{"an assignment that ignored racks", "[[1 3] [2 4]]", []string{"a", "a", "b", "b"}, 0, [][]int32{{1, 2}, {2, 1}}},
		{"an unavailable broker", "[[2 3] [1 3]]", []string{"a", "a", "a*"}, 0, [][]int32{{1, 3}, {1, 3}}},
		{"an unavailable preferred leader", "[[1 3]]", []string{"a", "a", "a*"}, 0, [][]int32{{3, 1}}},
		{"too few brokers", "[[]]", []string{"a", "a*"}, 2, [][]int32{{1}}},
	} {
		if got := fmt.Sprint(rebalance(c.racks, c.factor, c.now)); got != c.want {
			t.Errorf("%s: got %v, want %s", c.what, got, c.want)
		}
	}
}

// From any initial assignment, the result is balanced, racks first, and a second rebalance changes
// nothing.
func TestSpreadIsEvenAndStays(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		count := rapid.IntRange(1, 6).Draw(rt, "brokers")
		racks := make([]string, count)
		for i := range racks {
			racks[i] = rapid.SampledFrom([]string{"a", "a", "b", "c"}).Draw(rt, "rack")
		}
		one := rapid.Bool().Draw(rt, "one rack")
		if one {
			racks = slices.Repeat([]string{"a"}, count)
		}
		factor := rapid.IntRange(1, count).Draw(rt, "factor")
		now := make([][]int32, rapid.IntRange(1, 12).Draw(rt, "partitions"))
		for i := range now {
			now[i] = rapid.Permutation([]int32{1, 2, 3, 4, 5, 6, 7}).Draw(rt, "replicas")[:rapid.IntRange(1, 4).Draw(rt, "replicas before")]
		}
		got := rebalance(racks, factor, now)
		replicas, leads := make([]int, count), make([]int, count)
		for i, ids := range got {
			seen := make(map[string]bool)
			for k, id := range ids {
				if slices.Contains(ids[:k], id) || int(id) > count {
					rt.Fatalf("partition %d: %v", i, ids)
				}
				replicas[id-1]++
				seen[racks[id-1]] = true
			}
			all := make(map[string]bool)
			for _, rack := range racks {
				all[rack] = true
			}
			if leads[ids[0]-1]++; len(ids) != factor || len(seen) != min(factor, len(all)) {
				rt.Fatalf("partition %d: %v in racks %v", i, ids, racks)
			}
		}
		if one && (slices.Max(replicas)-slices.Min(replicas) > 1 || slices.Max(leads)-slices.Min(leads) > 1) {
			rt.Fatalf("replicas %v, leads %v: %v", replicas, leads, got)
		}
		if again := rebalance(racks, factor, got); fmt.Sprint(again) != fmt.Sprint(got) {
			rt.Fatalf("a second rebalance changed %v to %v", got, again)
		}
	})
}
