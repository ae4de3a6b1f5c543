package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"barnabas/core/config"
)

func parseConfigs(t *testing.T, configs ...string) *config.Settings {
	t.Helper()
	var pairs []config.Pair
	for _, c := range configs {
		name, value, _ := strings.Cut(c, "=")
		pairs = append(pairs, config.Pair{Name: name, Value: value})
	}
	s, _, err := config.Parse(pairs)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestNoBudgetChangesNothing(t *testing.T) {
	for limit, configs := range map[int64][]string{0: nil, 256 * mib: {"memory.max.bytes=-1"}} {
		before := parseConfigs(t, configs...)
		s := WithMemoryBudget(before, limit)
		if !slices.Equal(s.All(), before.All()) || HeapLimit(s, 1) != 0 || WarnMemoryBudget(s) != nil {
			t.Errorf("container limit %d and configs %q: the budget applies", limit, configs)
		}
	}
	if budgetKnobs(0) != nil || idleBufferBytes(0) != 0 {
		t.Error("knobs are set without a budget")
	}
}

func TestSizesDeriveFromTheBudget(t *testing.T) {
	const budget = "memory.max.bytes=268435456"
	for _, c := range []struct {
		limit   int64
		configs []string
		want    string // in MiB: budget, arena, chunk, requests
		warning string
	}{
		{0, []string{budget}, "256 32 2 32", ""},
		{4096 * mib, []string{budget}, "256 32 2 32", ""},
		{640 * mib, nil, "576 72 4 72", ""},
		{160 * mib, nil, "144 18 1 18", ""},
		{1 << 40, nil, "943718 128 8 256", ""},
		{64 * mib, nil, "57 16 1 16", "at least 128 MiB"},
		{0, []string{budget, "arena.max.bytes=50331648", "queued.max.request.bytes=1048576"}, "256 48 2 1", ""},
		{0, []string{budget, "arena.chunk.bytes=33554432"}, "256 64 32 32", ""},
		{0, []string{budget, "arena.max.bytes=134217728"}, "256 128 2 32", "too large"},
		{0, []string{budget, "queued.max.request.bytes=-1"}, "256 32 2 -1", "unlimited"},
	} {
		s := WithMemoryBudget(parseConfigs(t, c.configs...), c.limit)
		got := fmt.Sprint(s.Long(budgetConfig)>>20, s.Long("arena.max.bytes")>>20, s.Int("arena.chunk.bytes")>>20,
			s.Long("queued.max.request.bytes")>>20)
		warnings := WarnMemoryBudget(s)
		if got != c.want || (c.warning == "") != (warnings == nil) || !strings.Contains(fmt.Sprint(warnings), c.warning) {
			t.Errorf("limit %d, %q: got %s and %q, want %s and %q", c.limit, c.configs, got, warnings, c.want, c.warning)
		}
		if heap := HeapLimit(s, 1); heap < minBudgetBytes/4 || heap >= s.Long(budgetConfig) {
			t.Errorf("limit %d, %q: the heap limit is %d", c.limit, c.configs, heap)
		}
		if again := WithMemoryBudget(s, 0); !slices.Equal(again.All(), s.All()) {
			t.Errorf("limit %d, %q: a second call has changed the settings", c.limit, c.configs)
		}
	}
}

func TestClientStateFitsTheHeapAfterAFailover(t *testing.T) {
	for _, limit := range []int64{64 * mib, 256 * mib, 1 << 40} {
		s := WithMemoryBudget(parseConfigs(t), limit)
		if state, heap := s.Long("client.state.max.bytes"), HeapLimit(s, 1); state < heap/2 || state*3/2 > heap {
			t.Errorf("container limit %d: client state may take %d bytes of a heap of %d", limit, state, heap)
		}
	}
}
