package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
)

// defaultActivePercent applies to the checks that min-active-checks.txt does not list.
const defaultActivePercent = 80

// checker collects the differences from the baselines.
type checker struct {
	baselines string // directory
	out       io.Writer
	failures  []error
}

// check returns every way in which the results fall short of the baselines.
func check(results, baselines string, out io.Writer) error {
	c := &checker{baselines: baselines, out: out}
	campaigns := c.readCampaigns(filepath.Join(results, "campaigns"))
	c.checkViolations(campaigns)
	c.checkAcknowledged(campaigns)
	c.checkActiveChecks(campaigns)
	c.checkEnforcedChecks(campaigns)
	c.checkProbes(campaigns)
	c.checkPairs(campaigns)
	c.checkCoverage(filepath.Join(results, "coverage"))
	return errors.Join(c.failures...)
}

func (c *checker) failf(format string, arguments ...any) {
	c.failures = append(c.failures, fmt.Errorf(format, arguments...))
}

func (c *checker) baseline(name string) string { return filepath.Join(c.baselines, name) }

// checkViolations requires the first violation of each seed to be a known finding.
func (c *checker) checkViolations(campaigns []campaign) {
	known := c.readLines(c.baseline("known-findings.txt"))
	for _, one := range campaigns {
		for _, s := range one.seeds {
			if len(s.Violations) == 0 {
				continue
			}
			if v := s.Violations[0]; slices.Contains(known, v.Signature) {
				fmt.Fprintf(c.out, "%s: seed %d has a known finding: %s\n", one.profile, s.Seed, v.Signature)
			} else {
				c.failf("barnabas sim run --profile %s --seed %d has a violation: %s\n%.1500s", one.profile, s.Seed, v.Signature, v.Detail)
			}
		}
	}
}

// checkAcknowledged requires nine in ten seeds of each campaign to have acknowledged a record.
func (c *checker) checkAcknowledged(campaigns []campaign) {
	for _, one := range campaigns {
		idle := 0
		for _, s := range one.seeds {
			if s.Acked == 0 {
				idle++
			}
		}
		if isBelowShare(len(one.seeds)-idle, len(one.seeds), 90) {
			c.failf("%s: %d of %d seeds acknowledged no record", one.profile, idle, len(one.seeds))
		}
	}
}

// checkActiveChecks requires each check to be able to fail in enough of the seeds that have its
// feature.
func (c *checker) checkActiveChecks(campaigns []campaign) {
	percents := c.readNumbers(c.baseline("min-active-checks.txt"), 1)
	applicable, active := make(map[string]int), make(map[string]int)
	for _, one := range campaigns {
		for _, count := range one.summary.Checks {
			applicable[count.Check] += count.Applicable
			active[count.Check] += count.Active
			if _, listed := percents[count.Check]; !listed {
				percents[count.Check] = defaultActivePercent
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(percents)) {
		if seeds := applicable[name]; isBelowShare(active[name], seeds, percents[name]) {
			c.failf("%s: active in %d of %d seeds, but min-active-checks.txt requires %d%%", name, active[name], seeds, percents[name])
		}
	}
}

// checkEnforcedChecks requires each listed check to be able to fail in enough of its evaluations.
func (c *checker) checkEnforcedChecks(campaigns []campaign) {
	percents := c.readNumbers(c.baseline("min-enforced-checks.txt"), 1)
	evaluated, enforced := make(map[string]int64), make(map[string]int64)
	for _, one := range campaigns {
		for _, count := range one.summary.Checks {
			evaluated[count.Check] += count.Evaluated
			enforced[count.Check] += count.Enforced
		}
	}
	for _, name := range slices.Sorted(maps.Keys(percents)) {
		if all := evaluated[name]; all == 0 || 100*enforced[name] < int64(percents[name])*all {
			c.failf("%s: enforced in %d of %d evaluations, but min-enforced-checks.txt requires %d%%", name, enforced[name], all, percents[name])
		}
	}
}

// checkProbes requires each coverage probe that no campaign reached to be listed.
func (c *checker) checkProbes(campaigns []campaign) {
	listed, misses := c.readLines(c.baseline("missed-probes.txt")), make(map[string]int)
	for _, one := range campaigns {
		for _, probe := range one.summary.Missed {
			misses[probe]++
		}
	}
	maps.DeleteFunc(misses, func(_ string, count int) bool { return count < len(campaigns) })
	for _, probe := range slices.Sorted(maps.Keys(misses)) {
		if !slices.Contains(listed, probe) {
			c.failf("probe %s was missed, and is not in missed-probes.txt", probe)
		}
	}
	for _, probe := range listed {
		if misses[probe] == 0 {
			fmt.Fprintf(c.out, "probe %s was reached, and may be removed from missed-probes.txt\n", probe)
		}
	}
	fmt.Fprintf(c.out, "coverage probes: %d missed, %d listed\n", len(misses), len(listed))
}

// checkPairs requires each listed feature and fault to have coincided in some seed.
func (c *checker) checkPairs(campaigns []campaign) {
	required, covered := c.readLines(c.baseline("feature-fault-pairs.txt")), make(map[string]bool)
	for _, one := range campaigns {
		for _, pair := range one.summary.Pairs {
			if pair.Seeds > 0 {
				covered[pair.Feature+" "+pair.Fault] = true
			}
		}
	}
	if len(required) == 0 {
		c.failf("feature-fault-pairs.txt lists no pair")
	}
	for _, pair := range required {
		if !covered[pair] {
			c.failf("%s never coincided, but feature-fault-pairs.txt requires it", pair)
		}
	}
	fmt.Fprintf(c.out, "feature and fault pairs: %d coincided, %d are required\n", len(covered), len(required))
}

// checkCoverage requires each listed package to reach its statement coverage.
func (c *checker) checkCoverage(path string) {
	statements, percents := c.readNumbers(path, 1), c.readNumbers(path, 2)
	required := c.readNumbers(c.baseline("min-coverage.txt"), 1)
	for _, name := range slices.Sorted(maps.Keys(required)) {
		if percents[name] < required[name] {
			c.failf("%s: %d%% of statements covered, but min-coverage.txt requires %d%%", name, percents[name], required[name])
		}
	}
	all, weighted := 0, 0
	for name, count := range statements {
		all, weighted = all+count, weighted+count*percents[name]
	}
	fmt.Fprintf(c.out, "coverage of core: %d%% of statements\n", weighted/max(all, 1))
}
