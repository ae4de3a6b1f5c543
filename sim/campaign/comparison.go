package campaign

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/sim"
)

// Comparison compares campaigns that differ only in their protocol variant. Its JSON form is the
// output of --output json.
type Comparison struct {
	Outcome  string          `json:"outcome"` // the first of the Outcome constants that any variant has
	Seeds    int             `json:"seeds"`   // that have run with every variant; only these are compared
	Variants []VariantResult `json:"variants"`
}

// VariantResult is one variant's part of a Comparison. The first variant is the baseline.
type VariantResult struct {
	Name       string            `json:"name"`
	Violated   int               `json:"violated"`   // compared seeds that have a finding
	Violations map[string]uint64 `json:"violations"` // the same, by invariant
	Diverged   int               `json:"diverged"`   // compared seeds whose digest is not the baseline's
	Metrics    []MetricResult    `json:"metrics"`
	Report     *Report           `json:"report"` // of all its seeds
}

// MetricResult summarizes one of sim.Measurements over the seeds that have it with every variant.
type MetricResult struct {
	Name  string  `json:"name"`
	Seeds int     `json:"seeds"`
	Value float64 `json:"value"` // the mean of the seeds for availability, otherwise their median
	// Lower and Higher count the seeds that differ from the same seed of the baseline. MedianChange
	// is the median of the seeds' relative changes.
	Lower        int     `json:"lower"`
	Higher       int     `json:"higher"`
	MedianChange float64 `json:"median_change"`

	metric *metric
	values []float64 // by seed, ascending
}

// metric is a quantity that variants are compared by.
type metric struct {
	name, title string
	isFraction  bool // from 0 to 1; the others span orders of magnitude
	of          func(m *sim.Measurements) (value float64, exists bool)
	format      func(value float64) string
}

var comparedMetrics = []metric{
	{
		"availability", "availability", true,
		func(m *sim.Measurements) (float64, bool) {
			return 1 - float64(m.Unavailable)/float64(m.Observed), m.Observed > 0
		},
		func(share float64) string { return fmt.Sprintf("%.1f%%", 100*share) },
	},
	{"commit_p50_ns", "commit p50", false, func(m *sim.Measurements) (float64, bool) { return float64(m.CommitP50), m.CommitP50 > 0 }, formatLatency},
	{"commit_p99_ns", "commit p99", false, func(m *sim.Measurements) (float64, bool) { return float64(m.CommitP99), m.CommitP99 > 0 }, formatLatency},
	{"bytes_sent", "bytes sent", false, func(m *sim.Measurements) (float64, bool) { return float64(m.BytesSent), m.BytesSent > 0 }, formatBytes},
}

func formatLatency(ns float64) string {
	if ns >= float64(time.Second)-5e5 {
		return fmt.Sprintf("%.3g s", ns/1e9)
	}
	return fmt.Sprintf("%.3g ms", ns/1e6)
}

func formatBytes(bytes float64) string {
	units := []string{"B", "kB", "MB", "GB", "TB"}
	for ; bytes >= 999.5 && len(units) > 1; bytes /= 1000 {
		units = units[1:]
	}
	return fmt.Sprintf("%.3g %s", bytes, units[0])
}

// Compare merges the directories of each variant, and compares the variants in the order of their
// first directories. Directories without a variant yield one result without a name. Compare only
// reads, so the campaigns may be running.
func Compare(paths []string, known Known) (*Comparison, error) {
	groups, err := groupByVariant(paths)
	if err != nil {
		return nil, err
	}
	c := &Comparison{}
	var outcomes []string
	for _, dirs := range groups {
		r, err := load(dirs, Shard{0, 1}, known)
		if err != nil {
			return nil, err
		}
		c.Variants = append(c.Variants, VariantResult{Name: r.Spec.Variant, Violations: map[string]uint64{}, Report: r})
		outcomes = append(outcomes, r.Outcome)
	}
	byPriority := []string{OutcomeNewFinding, OutcomeHarnessFailure, OutcomeIncomplete, OutcomeTooFewSeeds, OutcomeNothingNew}
	c.Outcome = byPriority[slices.IndexFunc(byPriority, func(o string) bool { return slices.Contains(outcomes, o) })]
	c.compare(c.commonSeeds())
	return c, nil
}

// groupByVariant opens directories that may differ only in which variant they have.
func groupByVariant(paths []string) (groups [][]*directory, err error) {
	if len(paths) == 0 {
		return nil, errors.New("no campaign directory")
	}
	for _, path := range paths {
		d, err := openDirectory(path)
		if err != nil {
			return nil, err
		}
		if len(groups) > 0 {
			want := groups[0][0].Spec
			if (want.Variant == "") != (d.Spec.Variant == "") {
				return nil, &ConflictError{fmt.Sprintf("only one of %s and %s has a variant; run the baseline with --variant %s",
					paths[0], path, sim.StandardVariant)}
			}
			want.Variant = d.Spec.Variant
			if err := d.Spec.conflict(path, &want, paths[0]); err != nil {
				return nil, err
			}
		}
		if at := slices.IndexFunc(groups, func(g []*directory) bool { return g[0].Spec.Variant == d.Spec.Variant }); at >= 0 {
			groups[at] = append(groups[at], d)
		} else {
			groups = append(groups, []*directory{d})
		}
	}
	return groups, nil
}

// commonSeeds returns, for each seed that all variants have run, its record with each variant.
func (c *Comparison) commonSeeds() (seeds [][]seedRecord) {
	bySeed := map[uint64][]seedRecord{}
	for _, v := range c.Variants {
		for _, record := range v.Report.records {
			if bySeed[record.Seed] = append(bySeed[record.Seed], record); len(bySeed[record.Seed]) == len(c.Variants) {
				seeds = append(seeds, bySeed[record.Seed])
			}
		}
	}
	return seeds
}

func (c *Comparison) compare(seeds [][]seedRecord) {
	c.Seeds = len(seeds)
	for _, records := range seeds {
		for i, record := range records {
			if record.Digest != records[0].Digest {
				c.Variants[i].Diverged++
			}
			if record.Invariant != "" {
				c.Variants[i].Violated++
				c.Variants[i].Violations[record.Invariant]++
			}
		}
	}
	for k := range comparedMetrics {
		values := comparedMetrics[k].valuesByVariant(seeds, len(c.Variants))
		for i := range c.Variants {
			c.Variants[i].Metrics = append(c.Variants[i].Metrics, comparedMetrics[k].summarize(values[i], values[0]))
		}
	}
}

// valuesByVariant omits the seeds that lack the metric with any variant.
func (m *metric) valuesByVariant(seeds [][]seedRecord, variants int) [][]float64 {
	values := make([][]float64, variants)
	isMissing := func(r seedRecord) bool {
		if r.Measurements == nil {
			return true
		}
		_, exists := m.of(r.Measurements)
		return !exists
	}
	for _, records := range seeds {
		if slices.ContainsFunc(records, isMissing) {
			continue
		}
		for i, record := range records {
			value, _ := m.of(record.Measurements)
			values[i] = append(values[i], value)
		}
	}
	return values
}

func (m *metric) summarize(values, baseline []float64) MetricResult {
	r := MetricResult{Name: m.name, Seeds: len(values), Value: median(values), metric: m, values: values}
	var sum float64
	var changes []float64
	for i, value := range values {
		if sum += value; value < baseline[i] {
			r.Lower++
		} else if value > baseline[i] {
			r.Higher++
		}
		if baseline[i] > 0 {
			changes = append(changes, value/baseline[i]-1)
		}
	}
	if r.MedianChange = median(changes); m.isFraction {
		r.Value = sum / float64(max(len(values), 1))
	}
	return r
}

// median returns 0 if there are no values.
func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
