package workload

import (
	"maps"
	"slices"
	"testing"

	"barnabas/sim/plan"
)

func TestEveryAPIRequestOfAPlanHasAChecker(t *testing.T) {
	want := slices.Sorted(slices.Values(plan.InquiryRequests()))
	if got := slices.Sorted(maps.Keys(apiChecks())); !slices.Equal(got, want) {
		t.Errorf("API checks: got %v, want %v", got, want)
	}
}
