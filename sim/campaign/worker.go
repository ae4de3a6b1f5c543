package campaign

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strings"
	"time"

	"barnabas/core/mutant"
	"barnabas/linearizability"
	"barnabas/sim"
	"barnabas/sim/page"
	"barnabas/sim/plan"
)

// Simulator generates and runs plans, like sim.Generate and sim.RunPlan.
type Simulator struct {
	Draw    func(sim.Options) *plan.Plan
	RunPlan func(*plan.Plan, sim.Options) sim.Result
	// Extensions are added to the options of both.
	Extensions sim.Extensions
}

// request is a job for a worker.
type request struct {
	Spec        Spec
	MemoryLimit int64
	Seed        uint64
	Rerun       *Rerun // if set, replaces the plan of Seed
	DrawOnly    bool   // respond with the seed's plan
	Plan        string // if set, run this plan up to its first violation instead of the seed
	PageCommand string // if set, respond with a failure page that shows this command
}

// response is the outcome of a request.
type response struct {
	Record    seedRecord
	Violation *Violation
	Coverage  tally
	Plan      string
	Page      string

	// These describe the plan that was generated.
	Scenarios  []plan.Scenario
	HasCluster bool
	Redraws    []uint64

	executed []int32 // the run's branches, which the campaign reads from the worker's counters
}

const (
	// workerGreeting is the first line that a worker prints. Failures before it are not findings.
	workerGreeting = "barnabas campaign worker\n"

	exitMemoryLimit = 3

	// maxDetailBytes bounds the detail of a violation, which each block stores.
	maxDetailBytes = 8 << 10
)

// Serve turns this process into a worker, which reads requests from stdin and responds on stdout.
// It exits the process as soon as stdin closes, even during a run, so that a killed campaign leaves
// no worker behind. It does not recover from panics: the campaign reads them from stderr.
func Serve(simulator Simulator) {
	responses := json.NewEncoder(os.Stdout)
	fmt.Print(workerGreeting)
	os.Stdout = os.Stderr // a print statement in the simulated code must not corrupt a response
	requests := make(chan *request)
	go func() {
		for decoder := json.NewDecoder(os.Stdin); ; {
			next := &request{}
			if decoder.Decode(next) != nil {
				os.Exit(0)
			}
			requests <- next
		}
	}()
	next := <-requests
	go enforceMemoryLimit(next.MemoryLimit)
	m, _ := mutant.Find(next.Spec.Mutant)
	mutant.Switch(m.ID)
	for responses.Encode(simulator.respond(next)) == nil {
		next = <-requests
	}
	os.Exit(0)
}

// enforceMemoryLimit exits the process if its memory exceeds the limit despite garbage collection.
func enforceMemoryLimit(limit int64) {
	debug.SetMemoryLimit(limit / 4 * 3)
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	for range time.Tick(50 * time.Millisecond) {
		metrics.Read(samples)
		if samples[0].Value.Uint64()-samples[1].Value.Uint64() > uint64(limit) {
			os.Exit(exitMemoryLimit)
		}
	}
}

func (s Simulator) respond(r *request) *response {
	cpuBefore, options := cpuTime(), r.Spec.options(r.Seed)
	options.Extensions = s.Extensions
	var p *plan.Plan
	var redraws []uint64
	if r.Plan == "" {
		if err := sim.CheckOverrides(options); err != nil { // they may conflict with some seeds' configs
			invalid := newViolation(sim.Harness, sim.BadOptions, "the overridden configs are invalid", err.Error())
			return &response{Record: seedRecord{Seed: r.Seed}, Violation: invalid}
		}
		if r.Rerun == nil {
			p = s.Draw(options)
		} else {
			p, redraws = s.drawRerun(options, r.Rerun)
		}
		p.Mutant = r.Spec.Mutant
	} else {
		var err error
		if p, err = plan.Parse(r.Plan); err != nil || s.Extensions.Check(p) != nil {
			return &response{} // the shrinker's candidates may be invalid
		}
		options = sim.Options{UntilViolation: true, Page: r.PageCommand != "", Extensions: s.Extensions}
	}
	if r.DrawOnly {
		return &response{Plan: p.String()}
	}
	result := s.RunPlan(p, options)
	out := &response{Violation: firstViolation(&result), Coverage: coverageOf(r.Seed, &result), Page: renderPage(r, &result)}
	out.Scenarios, out.HasCluster, out.Redraws = p.Scenarios, !p.HasOnlyScenarios(), redraws
	if m, found := mutant.Find(r.Spec.Mutant); found && r.Plan == "" && len(result.Violations) > 0 && s.passesWithout(m.ID, p, options) {
		out.Violation.Mutant = m.Name
	}
	out.Record = seedRecord{
		Seed: r.Seed, Digest: fmt.Sprintf("%016x", result.Digest), Verdict: result.Verdict(),
		CPU: cpuTime() - cpuBefore, Virtual: result.Virtual, Measurements: result.Measurements,
	}
	return out
}

// passesWithout runs the plan with the mutant switched off, and reports whether nothing is violated.
func (s Simulator) passesWithout(id mutant.ID, p *plan.Plan, o sim.Options) bool {
	mutant.Switch(mutant.None)
	defer mutant.Switch(id)
	return len(s.RunPlan(p, o).Violations) == 0
}

func firstViolation(r *sim.Result) *Violation {
	switch {
	case len(r.Violations) > 0:
		v := &r.Violations[0]
		first := &Violation{v.Signature, v.Class, v.Invariant, truncate(v.Detail, maxDetailBytes), time.Duration(v.At), v.Check, "", ""}
		at := slices.IndexFunc(r.Findings, func(f linearizability.Finding) bool { return f.Rule != "" })
		if at >= 0 && v.Class != sim.Harness {
			first.Rule = r.Findings[at].Rule
		}
		return first
	case r.Unknown > 0:
		return newViolation(sim.Harness, inconclusive, "a check was inconclusive", fmt.Sprintf("%d checks were inconclusive", r.Unknown))
	}
	return nil
}

// renderPage returns the failure page of a run, or "" if there is none.
func renderPage(r *request, result *sim.Result) string {
	failure := result.Page
	if r.PageCommand != "" && failure == nil && len(result.Findings) > 0 {
		failure = page.FromFinding(result.History, &result.Findings[0])
	}
	if failure == nil {
		return ""
	}
	failure.Command = r.PageCommand
	failure.Facts = append(failure.Facts, page.Fact{Name: "Viewer", Value: r.Spec.rerunCommand("view ") + planFile})
	if m, found := mutant.Find(r.Spec.Mutant); found {
		failure.Facts = append(failure.Facts, page.Fact{Name: "Injected bug", Value: m.Name + ": " + m.Origin})
	}
	failure.Facts = append(failure.Facts, page.Fact{Name: "Campaign", Value: fmt.Sprintf("%sseed %d of %v", rerunPrefix(r.Rerun), r.Seed, r.Spec.Build)})
	var html strings.Builder
	if err := failure.Write(&html); err != nil {
		panic(err) // writing to memory fails only if the template is wrong
	}
	return html.String()
}

func truncate(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes], "") + "…"
}
