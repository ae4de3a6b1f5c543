package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"barnabas/sim"
)

// Config configures one invocation of a campaign. All but Dir and Spec may change on resume.
type Config struct {
	Dir   string
	Spec  Spec
	Shard Shard // 0/1 for the whole campaign
	// For limits the shard's running time, summed over all invocations. 0 means no limit. Seeds that
	// are running at the limit still finish.
	For         time.Duration
	Jobs        int
	Known       Known
	Shrink      bool
	SeedTimeout time.Duration
	SeedMemory  int64 // bytes
	// Counters is set if the program has coverage. The campaign then records its reach.
	Counters Counters
	// Reruns gives half of the CPU time to variations of the plans that execute rare branches. It
	// needs Counters. Changed marks the branches of Counters that reruns favor, and may be nil.
	Reruns  bool
	Changed []bool
	// WorkerArgs are the arguments with which this program calls Serve.
	WorkerArgs []string
	// OnProgress is called several times per second, and OnFinding for the first run with each
	// signature. Both are optional, and are called by the goroutine that called Run.
	OnProgress func(Progress)
	OnFinding  func(seed uint64, isRerun bool, v *Violation)
}

// Progress is the state of a running shard, including its earlier invocations.
type Progress struct {
	Seeds, TotalSeeds uint64 // TotalSeeds is 0 if there is no limit
	Reruns            uint64
	SeedsPerSecond    float64
	Virtual           time.Duration
	New, Known        int           // groups of findings
	Left              time.Duration // negative if unknown
}

const (
	progressInterval = 200 * time.Millisecond
	saveInterval     = time.Second
	// reachSaveInterval applies to the reach and the reruns, whose files are large.
	reachSaveInterval = 15 * time.Second

	// recheckInterval is the distance between the seeds that also run in a second process.
	recheckInterval = 100
)

// job is a request in the hands of the scheduler.
type job struct {
	request
	isShrinking bool
	reply       chan *response // nil for the run of a seed; receives nil if the budget is used up
	kept        *keptPlan      // the plan that a rerun varies

	worker   *worker
	response *response
	err      error
	duration time.Duration
}

// runner schedules the jobs of a shard. Only the goroutine of Run uses its mutable fields.
type runner struct {
	*Config
	dir   *directory
	seeds *seedQueue
	state shardState // its times are those of earlier invocations

	reach         *shardReach
	reruns        *shardReruns
	lastReachSave time.Time

	startTime   time.Time
	seedsBefore uint64
	lastSave    time.Time

	idle         []*worker
	finished     chan *job
	runningSeeds int // and reruns

	examples    int        // goroutines that are preparing an example
	submitted   chan *job  // their jobs
	exampleDone chan error // their results
	waiting     []*job
	budget      shrinkBudget
}

// Run starts or resumes a shard of a campaign, and returns the shard's report. If ctx is canceled,
// it abandons the running seeds and keeps the finished ones.
func Run(ctx context.Context, c *Config) (*Report, error) {
	dir, lock, err := claimDirectory(c)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	defer os.RemoveAll(dir.countersPath(c.Shard))
	r := &runner{
		Config: c, dir: dir, startTime: time.Now(), state: shardState{Campaign: dir.id, Shard: c.Shard},
		finished: make(chan *job), submitted: make(chan *job), exampleDone: make(chan error),
	}
	examples, err := r.resume()
	if err != nil {
		return nil, err
	}
	err = r.schedule(ctx, examples)
	// Without any limit, a signal is the normal end of an unsharded campaign.
	r.state.Finished = err == nil && (ctx.Err() == nil || c.For == 0 && c.Spec.Seeds == 0 && c.Shard.Count == 1)
	if err := errors.Join(err, r.save(), r.saveReach()); err != nil {
		return nil, err
	}
	return load([]*directory{dir}, c.Shard, c.Known)
}

// resume reads what earlier invocations did, and returns an example for each of their findings.
func (r *runner) resume() (examples []*Example, err error) {
	states, err := r.dir.readShards()
	if err != nil {
		return nil, err
	}
	for _, state := range states {
		if state.Shard == r.Shard {
			r.state.Elapsed, r.state.Shrinking = state.Elapsed, state.Shrinking
		}
	}
	if r.seeds, err = newSeedQueue(r.dir, r.Shard); err != nil {
		return nil, err
	}
	r.seedsBefore = r.seeds.finished
	if r.reach, err = r.dir.readReach(r.dir.reachPath(r.Shard)); err != nil {
		return nil, err
	}
	if err := r.resumeReruns(); err != nil {
		return nil, err
	}
	saved, err := r.dir.readExamples()
	for _, signature := range slices.Sorted(maps.Keys(r.seeds.findings.Findings)) {
		at := slices.IndexFunc(saved, func(e *Example) bool {
			return e.Violation.Signature == signature && r.Shard.owns(r.Spec.blockOf(e.Seed))
		})
		if found := r.seeds.findings.Findings[signature]; at < 0 {
			examples = append(examples, r.dir.newExample(found.FirstSeed, found.Rerun, &found.Violation))
		} else {
			examples = append(examples, saved[at])
		}
	}
	return examples, err
}

// schedule runs jobs until none is left, ctx is canceled, or there is an error.
func (r *runner) schedule(parent context.Context, examples []*Example) (firstErr error) {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	for i := range r.Jobs {
		w := newWorker(r.Config)
		if r.Counters != nil {
			w.counterDir = filepath.Join(r.dir.countersPath(r.Shard), fmt.Sprint(i))
		}
		defer w.stop()
		r.idle = append(r.idle, w)
	}
	for _, e := range examples {
		r.startExample(ctx, e)
	}
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for r.dispatch(ctx); len(r.idle) < r.Jobs || r.examples > 0; r.dispatch(ctx) {
		var err error
		select {
		case j := <-r.finished:
			err = r.finish(ctx, j)
		case j := <-r.submitted:
			r.waiting = append(r.waiting, j)
		case err = <-r.exampleDone:
			r.examples--
		case <-ticker.C:
			err = r.tick()
		}
		if err != nil && ctx.Err() == nil {
			firstErr = err
			cancel()
		}
	}
	return firstErr
}

func (r *runner) elapsed() time.Duration { return r.state.Elapsed + time.Since(r.startTime) }

func (r *runner) isOutOfTime() bool { return r.For > 0 && r.elapsed() >= r.For }

// dispatch gives a job to each idle worker. Examples come before seeds, within their budget.
func (r *runner) dispatch(ctx context.Context) {
	for len(r.idle) > 0 && ctx.Err() == nil {
		at := slices.IndexFunc(r.waiting, func(j *job) bool { return !j.isShrinking || r.mayShrink() })
		switch {
		case at >= 0:
			r.start(ctx, r.waiting[at])
			r.waiting = slices.Delete(r.waiting, at, at+1)
		case !r.isOutOfTime() && r.isRerunDue():
			r.runningSeeds++
			r.start(ctx, r.nextRerun())
		case !r.isOutOfTime() && r.seeds.hasNext():
			r.runningSeeds++
			r.start(ctx, &job{request: request{Seed: r.seeds.take()}})
		case r.runningSeeds == 0 && r.budget.running == 0: // the budget can no longer grow
			for _, j := range r.waiting {
				j.reply <- nil
			}
			r.waiting = nil
			return
		default:
			return
		}
	}
}

// shrinkBudget accounts for the time that workers spend in this invocation.
type shrinkBudget struct {
	seedTime, shrinkTime time.Duration
	running              int // shrinking jobs
}

// mayShrink reports whether another run keeps shrinking within a fifth of the workers' time. If the
// seeds end before Config.For, it may use a fifth of that instead.
func (r *runner) mayShrink() bool {
	allowed := r.budget.seedTime / 4
	if !r.seeds.hasNext() {
		allowed = max(allowed, r.For/5*time.Duration(r.Jobs)-r.state.Shrinking)
	}
	perRun := r.budget.seedTime / time.Duration(max(1, r.seeds.finished-r.seedsBefore))
	return !r.isOutOfTime() && r.budget.shrinkTime+perRun*time.Duration(r.budget.running+1) < allowed
}

func (r *runner) start(ctx context.Context, j *job) {
	last := len(r.idle) - 1
	j.worker, r.idle = r.idle[last], r.idle[:last]
	if j.isShrinking {
		r.budget.running++
	}
	go func() {
		startTime := time.Now()
		j.response, j.err = j.worker.run(ctx, j.request)
		if j.err == nil && j.reply == nil && j.Rerun == nil && (j.Seed-r.Spec.FirstSeed)%recheckInterval == 0 {
			j.err = r.recheck(ctx, j.response)
		}
		j.duration = time.Since(startTime)
		r.finished <- j
	}()
}

// recheck runs a seed again, in a new process with other runtime settings. A different digest
// becomes the seed's finding, because no other result of the seed can be trusted then.
func (r *runner) recheck(ctx context.Context, first *response) error {
	if first.Record.Digest == "" {
		return nil
	}
	w := &worker{config: r.Config, environ: []string{"GOMAXPROCS=2", "GOGC=200"}}
	defer w.stop()
	second, err := w.run(ctx, request{Seed: first.Record.Seed})
	switch {
	case err != nil:
		return err
	case second.Record.Digest == "":
		first.Violation = second.Violation
	case second.Record.Digest != first.Record.Digest:
		first.Violation = newDigestMismatch(first.Record, second.Record)
	}
	first.Record.Rechecked = second.Record.Digest != ""
	return nil
}

func newDigestMismatch(a, b seedRecord) *Violation {
	return newViolation(sim.Harness, digestMismatch, "two processes have different digests", fmt.Sprintf(
		"seed %d has the digests %s and %s in two processes; barnabas sim diverge finds the first difference", a.Seed, a.Digest, b.Digest))
}

func (r *runner) finish(ctx context.Context, j *job) error {
	r.idle = append(r.idle, j.worker)
	if j.isShrinking {
		r.budget.running--
		r.budget.shrinkTime += j.duration
	}
	switch {
	case j.err != nil:
		return j.err
	case j.reply != nil:
		j.reply <- j.response
		return nil
	}
	r.runningSeeds--
	r.budget.seedTime += j.duration
	if isFirst := r.record(j); isFirst {
		if err := cmp.Or(r.save(), r.saveReach()); err != nil { // an example must not be on disk before its seed
			return err
		}
		if r.OnFinding != nil {
			r.OnFinding(j.Seed, j.Rerun != nil, j.response.Violation)
		}
		r.startExample(ctx, r.dir.newExample(j.Seed, j.Rerun, j.response.Violation))
	}
	return nil
}

// record adds the result of a seed or rerun, and reports whether its signature is the shard's first.
func (r *runner) record(j *job) (isFirst bool) {
	r.reach.AddRun(j.response.executed, j.response.Record.CPU)
	if r.Reruns {
		r.keep(j)
	}
	if j.Rerun != nil {
		return r.recordRerun(j)
	}
	return r.seeds.record(j.response)
}

// startExample prepares an example in a goroutine, whose runs take turns with the seeds.
func (r *runner) startExample(ctx context.Context, e *Example) {
	run := func(req request, isShrinking bool) *response {
		j := &job{request: req, isShrinking: isShrinking, reply: make(chan *response, 1)}
		r.submitted <- j
		select {
		case out := <-j.reply:
			return out
		case <-ctx.Done():
			return nil
		}
	}
	r.examples++
	go func() {
		builder := exampleBuilder{Example: e, spec: &r.Spec, run: run}
		r.exampleDone <- builder.build(r.Shrink && !r.Known[e.Violation.Signature])
	}()
}

func (r *runner) tick() error {
	if r.OnProgress != nil {
		r.OnProgress(r.progress())
	}
	if time.Since(r.lastSave) < saveInterval {
		return nil
	}
	if err := r.save(); err != nil || time.Since(r.lastReachSave) < reachSaveInterval {
		return err
	}
	return r.saveReach()
}

// saveReach writes the reach and the reruns. It follows save, so that a seed that runs again after a
// crash is not counted twice.
func (r *runner) saveReach() error {
	if r.lastReachSave = time.Now(); r.Counters == nil {
		return nil
	}
	if err := writeJSON(r.dir.reachPath(r.Shard), r.reach); err != nil || !r.Reruns {
		return err
	}
	r.reruns.Corpus.forgetCommon(r.rarity())
	return writeJSON(r.dir.rerunsPath(r.Shard), r.reruns)
}

// save writes the blocks that have changed, and then the shard's state, which refers to them.
func (r *runner) save() error {
	r.lastSave = time.Now()
	if err := r.seeds.save(); err != nil {
		return err
	}
	state := r.state
	state.Elapsed, state.NextBlock = r.elapsed(), r.seeds.firstIncomplete()
	state.Shrinking += r.budget.shrinkTime
	return writeJSON(r.dir.shardPath(r.Shard), state)
}

func (r *runner) progress() Progress {
	p := Progress{Seeds: r.seeds.finished, TotalSeeds: r.Shard.seeds(&r.Spec), Virtual: r.seeds.virtual, Left: -1}
	p.Reruns = r.reruns.Runs
	p.SeedsPerSecond = float64(p.Seeds-r.seedsBefore) / time.Since(r.startTime).Seconds()
	p.New, p.Known = countGroups(groupFindings(r.seeds.findings.findings(r.Known)))
	if p.TotalSeeds > 0 && p.SeedsPerSecond > 0 {
		p.Left = time.Duration(min(float64(p.TotalSeeds-p.Seeds)/p.SeedsPerSecond, 1e9) * float64(time.Second))
	}
	if left := max(0, r.For-r.elapsed()); r.For > 0 && (p.Left < 0 || left < p.Left) {
		p.Left = left
	}
	return p
}
