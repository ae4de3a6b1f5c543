package server

import (
	"fmt"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/simhook"
)

// memory.max.bytes is the budget for the resident size of the process. Each buffer and cache gets a
// fixed fraction of it, but never more than its default. Go's heap gets what the buffers outside the
// heap leave. The state that clients create gets a part of the heap. That of partitions is not bounded.

const (
	budgetConfig = "memory.max.bytes"
	mib          = 1 << 20
	// minBudgetBytes is the smallest budget from which sizes are derived.
	minBudgetBytes = 128 * mib
	// programBytes covers the mapped pages of the binary, the threads and small I/O buffers.
	programBytes = 32 * mib
	// idleBufferDivisor gives the share of the free disk buffers that are kept for reuse.
	idleBufferDivisor = 16
	// maxIdleBytes is the share from which packages disk and net keep their defaults.
	maxIdleBytes = 128 * mib
)

// configShares has the divisor of the budget for each config that derives from it.
var configShares = []struct {
	name    string
	divisor int64
}{
	{"arena.max.bytes", 8},
	{"queued.max.request.bytes", 8},
	{"queued.max.response.bytes", 16},
	{"fetch.max.bytes", 32}, // a follower's fetch is exempt from queued.max.response.bytes
	{"log.cleaner.dedupe.buffer.size", 16},
	{"remote.log.storage.cache.bytes", 64},
}

// knobShares is the same for the sizes that have no config.
var knobShares = map[simhook.Knob]int64{
	simhook.KnobColdCache: 16, simhook.KnobColdRetained: 64, simhook.KnobDirectPending: 32, simhook.KnobReplicaFetch: 64,
	simhook.KnobPrewrite: 128, simhook.KnobRemoteCache: 16, simhook.KnobObjectBytes: 64,
}

// budgetShare returns a fraction of the budget in whole MiB.
func budgetShare(budget, divisor int64) int64 {
	return max(budget, minBudgetBytes) / divisor &^ (mib - 1)
}

func sizeOf(s *config.Settings, name string) int64 {
	if config.TypeOf(config.ResourceBroker, name) == config.Int {
		return int64(s.Int(name))
	}
	return s.Long(name)
}

// WithMemoryBudget returns the settings with the defaults that follow from memory.max.bytes. If that
// is not set, it derives from the container's memory limit, which is 0 if there is none.
func WithMemoryBudget(s *config.Settings, containerLimit int64) *config.Settings {
	if containerLimit > 0 { // the limit also covers the kernel's socket buffers and dirty pages
		s = s.WithDefault(budgetConfig, containerLimit-containerLimit/10)
	}
	budget := s.Long(budgetConfig)
	if budget <= 0 {
		return s
	}
	for _, share := range configShares {
		s = s.WithDefault(share.name, min(sizeOf(s, share.name), budgetShare(budget, share.divisor)))
	}
	// The arena holds at least two chunks, and a slow reader pins a whole one.
	const chunk, arena = "arena.chunk.bytes", "arena.max.bytes"
	s = s.WithDefault(chunk, min(sizeOf(s, chunk), budgetShare(budget, 128)))
	s = s.WithDefault(arena, max(s.Long(arena), 2*sizeOf(s, chunk)))
	// Sessions, and the reserves of rule A11, come in addition to the limit.
	return s.WithDefault("client.state.max.bytes", HeapLimit(s, 1)/3*2&^(mib-1))
}

// brokerBudget returns this broker's part of the budget, or 0 if there is none.
func (s *Server) brokerBudget() int64 {
	return max(s.options.Settings.Long(budgetConfig), 0) / int64(max(s.options.Brokers, 1))
}

// budgetKnobs returns the knobs of core for a budget, or nil without one.
func budgetKnobs(budget int64) (knobs simhook.Knobs) {
	if budget > 0 {
		knobs = make(simhook.Knobs, len(simhook.AllKnobs()))
		for knob, divisor := range knobShares {
			knobs[knob] = int(min(int64(knob.Default()), budgetShare(budget, divisor)))
		}
	}
	return knobs
}

// budgetPerWorker is the budget that allows one more worker slot. The codecs of a slot keep up to a
// third of that, so their sum must not depend on the number of processors.
const budgetPerWorker = 128 * mib

// limitWorkers permanently occupies the slots that the budget does not allow. It leaves at least two.
func limitWorkers(workers env.Workers, budget int64) {
	for n := int64(workers.Slots()); budget > 0 && n > max(budget/budgetPerWorker, 2); n-- {
		workers.Enter()
	}
}

// idleBufferBytes returns disk.Options.IdleBufferBytes for a budget.
func idleBufferBytes(budget int64) int64 {
	if budget <= 0 {
		return 0
	}
	return min(budgetShare(budget, idleBufferDivisor), maxIdleBytes)
}

// HeapLimit returns the memory limit for the Go runtime of a process that runs this many brokers with
// these settings, or 0 without a budget.
func HeapLimit(s *config.Settings, brokers int) int64 {
	budget, n := s.Long(budgetConfig), int64(max(brokers, 1))
	if budget <= 0 {
		return 0
	}
	// The floor keeps the collector from running constantly if the configs exceed the budget.
	return max(budget-programBytes-n*offHeapBytes(s, budget/n), max(budget, minBudgetBytes)/4)
}

// offHeapBytes estimates a broker's disk buffers and mapped segments. Half is added to their limits,
// because buffers are rounded up, and a response pins whole buffers.
func offHeapBytes(s *config.Settings, budget int64) int64 {
	limits := s.Long("arena.max.bytes") + max(s.Long("queued.max.response.bytes"), 0) + int64(budgetKnobs(budget).Of(simhook.KnobColdCache))
	return limits + limits/2 + idleBufferBytes(budget) + s.Long("read.cache.bytes")
}

// WarnMemoryBudget returns a warning if the settings, after WithMemoryBudget, cannot keep the
// process within its budget.
func WarnMemoryBudget(s *config.Settings) []config.Warning {
	budget := s.Long(budgetConfig)
	requests := s.Long("queued.max.request.bytes")
	var problem string
	switch {
	case budget <= 0:
		return nil
	case budget < minBudgetBytes:
		problem = fmt.Sprintf("a busy broker needs at least %d MiB", minBudgetBytes/mib)
	case requests <= 0 || s.Long("queued.max.response.bytes") <= 0:
		problem = "queued.max.request.bytes or queued.max.response.bytes is unlimited"
	case max(requests, s.Long("arena.max.bytes"), s.Long("queued.max.response.bytes"), s.Long("read.cache.bytes")) > budget,
		programBytes+offHeapBytes(s, budget)+requests+s.Long("log.cleaner.dedupe.buffer.size") > budget:
		problem = "the explicit sizes of buffers and caches are too large for it; see barnabas config show --overrides"
	default:
		return nil
	}
	return []config.Warning{config.Warning(fmt.Sprintf("the memory budget (%s=%d) may be exceeded: %s", budgetConfig, budget, problem))}
}
