package load

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
	"barnabas/sim/plan"
)

func TestReplicasSpanZones(t *testing.T) {
	p := &plan.Plan{Voters: 1, Apart: true, Load: &plan.Load{Zones: 3}}
	want := [][]int32{{2, 3, 4}, {3, 4, 5}, {4, 5, 3}, {5, 3, 4}} // nodes 2 and 5 share a zone
	if got := assignReplicas(p, []int32{2, 3, 4, 5}, 4, 3); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// A cooperative group must reach an even assignment in two rounds, in which no partition changes its
// owner directly, and a member within its quota loses nothing.
func TestStickyAssignmentConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		partitions, owned := rapid.IntRange(1, 20).Draw(t, "partitions"), make([][]int32, rapid.IntRange(1, 8).Draw(t, "members"))
		for p := range int32(partitions) {
			if owner := rapid.IntRange(-1, len(owned)-1).Draw(t, "owner"); owner >= 0 {
				owned[owner] = append(owned[owner], p)
			}
		}
		first := assignSticky(owned, partitions)
		second, quota := assignSticky(first, partitions), partitions/len(owned)
		for i := range owned {
			gained, revoked := without(first[i], owned[i]), without(owned[i], first[i])
			hasTaken := len(without(gained, slices.Concat(owned...))) < len(gained)
			isEven := len(second[i]) == quota || len(second[i]) == quota+1
			if hasTaken || !isEven || len(without(first[i], second[i])) > 0 || len(revoked) > 0 && len(owned[i]) <= quota {
				t.Fatalf("member %d: %v became %v and then %v", i, owned, first, second)
			}
		}
		if all := slices.Concat(second...); len(all) != partitions || len(slices.Compact(slices.Sorted(slices.Values(all)))) != partitions {
			t.Fatalf("got %v, want each of %d partitions once", second, partitions)
		}
	})
}

func TestInvalidPlans(t *testing.T) {
	const valid = `barnabas plan 1
seed 1
virtual 3s
disk ordered
topic t
load from 2s batches 5 of 1x100 acks -1 producers 1 groups 1 timeout 5s
`
	for line, want := range map[string]string{
		"virtual 2s":                       "must begin before",
		"client 1 fetch-version 13":        "cannot have client",
		"fault 1 at 1s roll down 1s":       "allows only the faults",
		"set default.replication.factor 2": "exceeds the number of brokers",
		"load-fault at 2s kill 1":          "has 0 such targets",
		"load-fault at 1s destroy 1":       "outside the load",
		"zones 3 local-rtt 1ms rtt 2ms":    "for each pair",
	} {
		p, err := plan.Parse(valid + line)
		if err == nil {
			err = Check(p)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}
