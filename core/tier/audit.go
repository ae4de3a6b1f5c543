package tier

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/simhook"
)

// Audit checks the derived state of the background work. It must be called between two steps.
func (m *Manager) Audit(a *assert.Audit) {
	for kind := range numJobs {
		q, queued := &m.jobs[kind], 0
		for _, s := range m.states.All {
			if s.queued[kind] {
				queued++
			}
		}
		if running := queued - q.waiting.Len(); running < 0 || running > q.workers || q.waiting.Len() > 0 && q.workers == 0 {
			a.Failf("job %d: %d replicas are marked, %d are waiting, and there are %d workers", kind, queued, q.waiting.Len(), q.workers)
		}
	}
	isUploading := m.jobs[jobUpload].workers > 0
	for _, s := range m.states.All {
		isUploading = isUploading || s.puts > 0
		if s.puts < 0 || s.catalog == nil && (s.puts > 0 || s.pipeline != nil) {
			a.Failf("%s has %d uploads in flight, or a pipeline, without a catalog", s.Log.Name, s.puts)
		}
		if s.catalog != nil {
			s.catalog.audit(a)
		}
	}
	if want := bufferedObjects * m.env.Knobs.Of(simhook.KnobObjectBytes); !isUploading && m.uploader.memory.free != want {
		a.Failf("free upload memory without uploads: got %d, want %d", m.uploader.memory.free, want)
	}
}

func (c *catalog) audit(a *assert.Audit) {
	if !slices.IsSortedFunc(c.objects, compareObjects) {
		a.Failf("the catalog of %s is not sorted", c.prefix)
	}
	least := noOffset
	for i, got := range slices.Backward(c.minBases) {
		if least = min(least, c.objects[i].Base); got != least {
			a.Failf("lowest base offset of %s from object %d on: got %d, want %d", c.prefix, i, got, least)
			return
		}
	}
}

// Hash feeds the request counters to add. Without an object store it adds nothing.
func (m *Manager) Hash(add func(uint64)) {
	if s := &m.stats; m.env.Store != nil {
		for _, n := range []int64{s.Puts, s.Gets, s.Lists, s.Deletes, s.Errors, s.UploadedBytes, s.DownloadedBytes} {
			add(uint64(n))
		}
	}
}
