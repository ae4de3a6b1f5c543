package workload

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"barnabas/linearizability"
)

// Finish must be called after the last fault. It waits until every workload has progressed again,
// ends the load, reads every partition again, and stops all clients.
func (r *Recorder) Finish(ctx context.Context) Recording {
	injected := r.network.heal()
	r.awaitGoals(ctx)
	r.update(func(_ *linearizability.History, now int64) {
		r.recording.Duration = time.Duration(now)
		for _, a := range r.activities {
			r.noteOutage(a, now)
		}
		r.hasLoadEnded = true
	})

	// No write may be acknowledged after the end records. A client that hangs is canceled, which
	// leaves its requests with an unknown outcome, and the other partitions can still be checked.
	close(r.stopping)
	if !r.await(ctx, &r.load) {
		r.addDoubt("some clients have not completed their last requests")
	}
	r.cancelLoad()
	r.load.Wait()
	var trials sync.WaitGroup
	trials.Go(func() { r.finishTrials(ctx) })
	reads := r.readAll(ctx)
	if r.runs(ShareGroups) {
		r.drainShareGroup(ctx, reads)
		r.share.stop()
		r.await(ctx, &r.share.members)
	}
	trials.Wait()
	r.cancel()
	r.share.members.Wait()
	r.background.Wait()

	if shares := r.recording.History.Shares; shares != nil {
		shares.Events = resolveEpochs(shares.Events, r.sharedPartitions())
	}
	for _, p := range r.plain {
		queries := p.confirmedEndQueries()
		r.recording.History.Operations = append(r.recording.History.Operations, queries...)
		r.recording.Counts.EndOffsets += len(queries)
	}
	r.recording.RequestFaults, r.recording.Counts.LostResponses = injected, r.network.lostResponses
	r.recording.Counts.FailedDials = int(r.network.failedDials.Load())
	r.checkCoverage()
	return r.recording
}

// await reports whether the goroutines have ended within Options.Timeout.
func (r *Recorder) await(ctx context.Context, group *sync.WaitGroup) bool {
	done := make(chan struct{})
	go func() {
		group.Wait()
		close(done)
	}()
	select {
	case <-done:
		return true
	case <-ctx.Done():
	case <-time.After(r.Timeout):
	}
	return false
}

func (r *Recorder) addDoubt(format string, arguments ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if doubt := fmt.Sprintf(format, arguments...); !slices.Contains(r.recording.Doubts, doubt) {
		r.recording.Doubts = append(r.recording.Doubts, doubt)
	}
}
