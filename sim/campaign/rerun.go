package campaign

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/reach"
)

const (
	rerunsDir = "reruns"

	// maxWarmUp bounds the time for which a shard runs only fresh seeds. Those come first, because
	// they show which branches are rare, and would reach the others anyway.
	maxWarmUp = 5 * time.Minute
)

// RerunTotals counts the reruns of a campaign.
type RerunTotals struct {
	Runs uint64        `json:"runs"`
	CPU  time.Duration `json:"cpu_ns"`
}

// shardReruns is the content of a shard's file in rerunsDir.
type shardReruns struct {
	Campaign string `json:"campaign"`
	Shard    Shard  `json:"shard"`
	RerunTotals
	Started  uint64                 `json:"started"` // keys the random choices of the next rerun
	Findings map[string]Occurrences `json:"findings"`
	Corpus   corpus                 `json:"corpus"`
}

func (d *directory) rerunsPath(shard Shard) string {
	return filepath.Join(d.path, rerunsDir, shard.fileName()+".json")
}

func (d *directory) readReruns(path string) (*shardReruns, error) {
	const remedy = "delete it to forget the shard's reruns and their findings"
	s := &shardReruns{}
	if err := d.read(path, s, &s.Campaign, remedy); err != nil {
		return nil, err
	}
	if !s.Corpus.isValid(len(d.Branches)) {
		return nil, fmt.Errorf("%s is corrupt: a kept plan is invalid; %s", path, remedy)
	}
	return s, nil
}

// addReruns merges the reruns of a shard, or of all. Of several copies it takes the latest.
func (m *merger) addReruns(dirs []*directory, shard Shard) error {
	latest := map[Shard]*shardReruns{}
	for _, d := range dirs {
		paths, err := d.list(rerunsDir)
		if err != nil {
			return err
		}
		for _, path := range paths {
			if shard.Count > 1 && path != d.rerunsPath(shard) {
				continue
			}
			s, err := d.readReruns(path)
			if err != nil {
				return err
			}
			if s.Corpus = (corpus{}); latest[s.Shard] == nil || s.Runs > latest[s.Shard].Runs {
				latest[s.Shard] = s
			}
		}
	}
	for _, s := range latest {
		m.reruns.Runs, m.reruns.CPU = m.reruns.Runs+s.Runs, m.reruns.CPU+s.CPU
		for _, found := range s.Findings {
			m.addFinding(found)
		}
	}
	return nil
}

// resumeReruns reads what earlier invocations kept.
func (r *runner) resumeReruns() (err error) {
	r.reruns, err = r.dir.readReruns(r.dir.rerunsPath(r.Shard))
	if errors.Is(err, fs.ErrNotExist) {
		r.reruns, err = &shardReruns{Campaign: r.dir.id, Shard: r.Shard}, nil
	}
	if err != nil {
		return err
	}
	for _, found := range r.reruns.Findings {
		r.seeds.findings.addFinding(found)
	}
	return nil
}

func (r *runner) rarity() rarity { return rarity{r.reach.Executed, r.Changed} }

// isRerunDue reports whether the next run should be a rerun. Reruns get as much CPU time as seeds.
func (r *runner) isRerunDue() bool {
	if !r.Reruns || r.seeds.finished < minSeeds || r.elapsed() < min(r.For/2, maxWarmUp) {
		return false
	}
	return len(r.reruns.Corpus.Plans) > 0 && r.reruns.CPU+r.reruns.Corpus.runningCPU() < r.seeds.cpu
}

// nextRerun returns a job that varies the most promising plan.
func (r *runner) nextRerun() *job {
	r.reruns.Started++
	random := rng.ForSeed(r.Spec.FirstSeed).Sub(rng.StreamReruns, r.Shard.Index, r.Shard.Count, r.reruns.Started)
	kept := r.reruns.Corpus.take(r.rarity())
	rerun := kept.Rerun
	rerun.Seed = random.Below(1<<48, rng.StreamReruns, 0)
	if rerun.Scenario == "" {
		rerun.AddsFaults = random.OneIn(2, rng.StreamReruns, 1)
		isLong := r.Spec.MostlyShort && r.Spec.ofSeed(kept.Origin).Virtual == r.Spec.Virtual
		rerun.IsShortened = rerun.IsShortened || isLong && random.OneIn(2, rng.StreamReruns, 2)
	}
	return &job{request: request{Seed: kept.Origin, Rerun: &rerun}, kept: kept}
}

// keep adds a finished seed or rerun to the corpus. The reach must include the run already.
func (r *runner) keep(j *job) {
	if c := &r.reruns.Corpus; j.kept == nil {
		c.addSeed(j.Seed, j.response, r.rarity())
	} else {
		c.addRerun(j.kept, *j.Rerun, j.response, r.rarity())
	}
}

// recordRerun adds the result of a rerun, and reports whether its signature is the shard's first.
func (r *runner) recordRerun(j *job) (isFirst bool) {
	r.reruns.Runs, r.reruns.CPU = r.reruns.Runs+1, r.reruns.CPU+j.response.Record.CPU
	v := j.response.Violation
	if v == nil {
		return false
	}
	_, seen := r.seeds.findings.Findings[v.Signature]
	found, own := Occurrences{Violation: *v, FirstSeed: j.Seed, Count: 1, Rerun: j.Rerun}, newTally()
	for _, earlier := range r.reruns.Findings {
		own.addFinding(earlier)
	}
	own.addFinding(found)
	r.reruns.Findings = own.Findings
	r.seeds.findings.addFinding(found)
	return !seen
}

// ChangedSince returns the value of Config.Changed for the diff between a revision and the checkout
// in the current directory, or an error if it has no changed branch.
func ChangedSince(ctx context.Context, revision string, counters Counters) ([]bool, error) {
	checkout, err := reach.FindCheckout(".")
	if err != nil {
		return nil, err
	}
	diff, err := checkout.Diff(ctx, revision)
	if err != nil {
		return nil, err
	}
	changed, err := checkout.Changed(counters.Branches(), diff)
	if err == nil && !slices.Contains(changed, true) {
		err = fmt.Errorf("no branch of core differs from %s", revision)
	}
	return changed, err
}
