package compare

import (
	"encoding/csv"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/campaign"
)

// Report compares the arms over the seeds that have finished.
type Report struct {
	Build        campaign.Build `json:"build"`
	Load         *Load          `json:"load"` // of the first arm
	Seeds        int            `json:"seeds"`
	MissingSeeds int            `json:"missing_seeds"`
	Arms         []ArmReport    `json:"arms"`
	Sweep        *Sweep         `json:"sweep,omitempty"`
	Capacities   []Capacity     `json:"capacities,omitempty"` // if the rate is swept

	results []*seedResult
}

// ArmReport has the results of one arm.
type ArmReport struct {
	Arm
	Metrics            map[string]MetricReport `json:"metrics"`
	LimitedBy          string                  `json:"limited_by"` // in the most seeds
	SeedsWithLoss      int                     `json:"seeds_with_loss"`
	SeedsWithViolation int                     `json:"seeds_with_violation"`
	SeedsBehindAtEnd   int                     `json:"seeds_behind_at_end"`
	SeedsFallingBehind int                     `json:"seeds_falling_behind"`
	SeedsWithTimeouts  int                     `json:"seeds_with_timeouts"`
	SeedsWithExpiry    int                     `json:"seeds_with_expired_records"`
	WorstSeed          uint64                  `json:"worst_seed"`
	Violation          string                  `json:"violation,omitempty"` // of the worst seed
	ViewCommand        string                  `json:"view_command"`

	worst *Sample
}

// MetricReport summarizes a metric over the seeds.
type MetricReport struct {
	Mean       float64     `json:"mean"`
	Difference *Difference `json:"difference,omitempty"` // nil for the baseline
}

// PageFile is the name of the page in the directory.
const PageFile = "report.html"

func worstPlanFile(arm int) string { return fmt.Sprintf("worst-%d.plan", arm+1) }

// Report reads the job's seeds of all shards, and writes the files of their report. It returns nil if no
// seed has finished. viewCommand is the command that opens a plan.
func (d *Directory) Report(job *Job, viewCommand string) (*Report, error) {
	r := &Report{Build: d.Build, Load: &d.Study.Arms[0].Load, Sweep: d.Study.Sweep}
	for i := range job.Seeds {
		result, err := d.readSeed(job.FirstSeed + i)
		if err != nil {
			return nil, err
		}
		if result != nil {
			r.results = append(r.results, result)
		}
	}
	r.Seeds, r.MissingSeeds = len(r.results), int(job.Seeds)-len(r.results)
	if r.Seeds == 0 {
		return nil, nil
	}
	for i, arm := range d.Study.Arms {
		a := r.summarizeArm(i)
		a.Arm, a.ViewCommand = arm, viewCommand+" "+cli.ShellQuoteIfNeeded(filepath.Join(d.Path, worstPlanFile(i)))
		r.Arms = append(r.Arms, a)
		if err := d.write(worstPlanFile(i), d.Study.Plan(i, a.WorstSeed).String()); err != nil {
			return nil, err
		}
	}
	r.Capacities = r.capacities()
	plots := r.plots()
	page, err := r.page(plots)
	if err != nil {
		return nil, err
	}
	return r, errors.Join(d.writeJSON("report.json", r), d.write("seeds.csv", r.csv()), d.write("plots.svg", plots), d.write(PageFile, page))
}

func (r *Report) values(arm int, m Metric) (values []float64) {
	for _, result := range r.results {
		values = append(values, result.Arms[arm].Values[m.Name])
	}
	return values
}

func (r *Report) summarizeArm(arm int) ArmReport {
	worst := slices.MaxFunc(r.results, func(a, b *seedResult) int { return compareHarm(&a.Arms[arm], &b.Arms[arm]) })
	a := ArmReport{Metrics: make(map[string]MetricReport), WorstSeed: worst.Seed, worst: &worst.Arms[arm]}
	a.Violation, a.LimitedBy = a.worst.Violation, r.commonestLimit(arm)
	for _, m := range metrics {
		summary := MetricReport{Mean: mean(r.values(arm, m))}
		if baseline := r.baselineOf(arm); baseline != arm {
			summary.Difference = pairedDifference(r.values(baseline, m), r.values(arm, m))
		}
		a.Metrics[m.Name] = summary
	}
	for _, result := range r.results {
		if result.Arms[arm].Values[lost.Name] > 0 {
			a.SeedsWithLoss++
		}
		if result.Arms[arm].IsBehindAtEnd {
			a.SeedsBehindAtEnd++
		}
		if result.Arms[arm].FallsBehind {
			a.SeedsFallingBehind++
		}
		if result.Arms[arm].Violation != "" {
			a.SeedsWithViolation++
		}
		if result.Arms[arm].HasTimeouts {
			a.SeedsWithTimeouts++
		}
		if result.Arms[arm].HasExpired {
			a.SeedsWithExpiry++
		}
	}
	return a
}

// HasViolation reports whether any run has violated a guarantee.
func (r *Report) HasViolation() bool {
	return slices.ContainsFunc(r.Arms, func(a ArmReport) bool { return a.SeedsWithViolation > 0 })
}

func (r *Report) isEverNonzero(m Metric) bool {
	return slices.ContainsFunc(r.Arms, func(a ArmReport) bool { return a.Metrics[m.Name].Mean != 0 })
}

func (r *Report) hasMembers() bool {
	return slices.ContainsFunc(r.Arms, func(a ArmReport) bool { return a.Load.Members > 0 })
}

// csv returns a row for each seed and arm.
func (r *Report) csv() string {
	header := []string{"seed", "arm", "violation"}
	for _, m := range metrics {
		header = append(header, m.Name)
	}
	rows := [][]string{header}
	for _, result := range r.results {
		for i, sample := range result.Arms {
			invariant, _, _ := strings.Cut(sample.Violation, ":")
			row := []string{fmt.Sprint(result.Seed), r.Arms[i].Name, invariant}
			for _, m := range metrics {
				row = append(row, strconv.FormatFloat(sample.Values[m.Name], 'f', -1, 64))
			}
			rows = append(rows, row)
		}
	}
	var b strings.Builder
	_ = csv.NewWriter(&b).WriteAll(rows) // a Builder never fails
	return b.String()
}
