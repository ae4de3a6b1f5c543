package compare

import (
	"context"
	"fmt"
	"sync"

	"barnabas/sim"
	"barnabas/sim/campaign"
	"barnabas/sim/plan"
)

// Job selects the seeds of one invocation, and says how to run them.
type Job struct {
	FirstSeed, Seeds uint64
	Shard            campaign.Shard
	Workers          int
	Extensions       sim.Extensions
	RunPlan          func(*plan.Plan, sim.Options) sim.Result
	// OnProgress gets the shard's seeds that were finished earlier, those finished since, and the rest.
	OnProgress func(resumed, finished, left int)
}

// Run runs the shard's seeds that have no result yet. When ctx ends, it abandons those that are running.
func (d *Directory) Run(ctx context.Context, job *Job) error {
	pending, resumed := make(chan uint64, job.Seeds), 0
	for i := job.Shard.Index; i < job.Seeds; i += job.Shard.Count {
		switch earlier, err := d.readSeed(job.FirstSeed + i); {
		case err != nil:
			return err
		case earlier == nil:
			pending <- job.FirstSeed + i
		default:
			resumed++
		}
	}
	close(pending)
	total := len(pending)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := d.startWorkers(ctx, job, pending)
	writeManifest := sync.OnceValue(func() error { return d.writeJSON(manifestFile, &d.manifest) })
	for finished := range total {
		job.OnProgress(resumed, finished, total-finished)
		var r workerResult
		select {
		case <-ctx.Done():
			return nil
		case r = <-results:
		}
		if r.err != nil {
			return r.err
		}
		if err := writeManifest(); err != nil {
			return err
		}
		if err := d.writeJSON(seedFile(r.Seed), r.seedResult); err != nil {
			return err
		}
	}
	return nil
}

type workerResult struct {
	seedResult
	err error
}

func (d *Directory) startWorkers(ctx context.Context, job *Job, seeds <-chan uint64) <-chan workerResult {
	results := make(chan workerResult)
	for range min(int64(job.Workers), maxStoredBytes/d.Study.storedBytes()) {
		go func() {
			for seed := range seeds {
				select {
				case results <- d.runSeed(job, seed):
				case <-ctx.Done():
					return
				}
			}
		}()
	}
	return results
}

func (d *Directory) runSeed(job *Job, seed uint64) (r workerResult) {
	r.Study, r.Seed = d.id(), seed
	for i, arm := range d.Study.Arms {
		result := job.RunPlan(d.Study.Plan(i, seed), sim.Options{Extensions: job.Extensions, Measure: true, KeepBatches: true})
		if result.Verdict() == sim.VerdictHarness {
			r.err = fmt.Errorf("arm %q, seed %d: %s", arm.Name, seed, result.Violations[0].Detail)
			return r
		}
		r.Arms = append(r.Arms, arm.Load.Summarize(&result))
	}
	return r
}
