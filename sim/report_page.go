package sim

import (
	"cmp"
	"fmt"
	"strings"

	"barnabas/core/replica"
	"barnabas/linearizability"
	"barnabas/sim/internal/report/traffic"
	"barnabas/sim/page"
)

// startRecorder starts recording events for the failure page. Recording does not affect the run.
func (s *simulation) startRecorder() {
	if !s.options.Page {
		return
	}
	s.recorder = traffic.NewTimeline(s.kernel)
	s.recorder.ResolveTopics(s.topicName)
	for _, b := range s.machines.Brokers {
		s.recorder.AddBroker(b.ID, b.Host, func() *replica.Manager {
			if b.Process == nil {
				return nil
			}
			return b.Process.Replicas()
		})
	}
}

// buildPage builds the failure page, if there was a violation.
func (s *simulation) buildPage() {
	var finding *linearizability.Finding
	history := s.witness.History()
	if r := &s.result; len(r.Findings) > 0 && len(r.Violations) > 0 && r.Findings[0].Anomaly.String() == r.Violations[0].Invariant {
		history, finding = r.History, &r.Findings[0]
	}
	p := s.recorder.Page(page.ClientEvents(history, finding))
	if p == nil {
		return
	}
	p.Facts = append(p.Facts, page.Fact{Name: "Brokers", Value: fmt.Sprint(len(s.machines.Brokers))})
	if s.Plan.Variant != "" {
		p.Facts = append(p.Facts, page.Fact{Name: "Variant", Value: s.Plan.Variant})
	}
	p.Promised = cmp.Or(p.Promised, s.options.Extensions.guarantee(p.Invariant))
	for _, one := range s.Plan.Settings {
		p.Configs = append(p.Configs, page.Fact(one))
	}
	if s.scenario != nil {
		markScenarioEvidence(p)
		markPartitionEnds(p)
	}
	s.result.Page = p
}

// A scenario is sequential, so its last steps and requests are always evidence.
const (
	maxEvidenceSteps    = 3
	maxEvidenceRequests = 4
)

// scenarioLane is the lane of a scenario's client.
const scenarioLane = "client"

func markScenarioEvidence(p *page.Page) {
	steps, requests := maxEvidenceSteps, maxEvidenceRequests
	for i := len(p.Events) - 1; i >= 0; i-- {
		switch e := &p.Events[i]; {
		case steps > 0 && strings.HasPrefix(e.Text, "scenario: "):
			e.Proof, steps = true, steps-1
		case requests > 0 && e.Who == scenarioLane && e.Subject != nil:
			e.Proof, requests = true, requests-1
		}
	}
}

// markPartitionEnds marks the end of a scenario's network partitions if a fault before it is evidence.
// Otherwise, a partition would seem to last until the violation.
func markPartitionEnds(p *page.Page) {
	hasFault := false
	for i := range p.Events {
		switch e := &p.Events[i]; {
		case e.Mark == page.Fault && e.Proof:
			hasFault = true
		case hasFault && e.Text == partitionsEndText:
			e.Proof, hasFault = true, false
		}
	}
}

// completePage adds the seed and the first violation's classification to the result's page.
func (r *Result) completePage() {
	if r.Page == nil {
		return
	}
	v := &r.Violations[0]
	r.Page.Facts = append([]page.Fact{
		{Name: "Class", Value: string(v.Class)},
		{Name: "Check", Value: v.Check},
		{Name: "Signature", Value: v.Signature},
		{Name: "Seed", Value: fmt.Sprint(r.Seed)},
	}, r.Page.Facts...)
}

// recordViolation records a violation. The state of all replicas is too long for a headline, so it
// becomes a separate event.
func (s *simulation) recordViolation(invariant, detail string) {
	if s.recorder == nil {
		return
	}
	sentence, rest, _ := strings.Cut(detail, "; broker ")
	sentence, operations, _ := strings.Cut(sentence, "\n")
	for _, more := range []string{"broker " + rest, operations} {
		if len(more) > len("broker ") {
			s.recorder.Record("", page.Other, more)
		}
	}
	for _, b := range s.machines.Brokers { // the page's lanes have IDs, not addresses
		sentence = strings.Replace(sentence, b.Address, fmt.Sprintf("%s (broker %d)", b.Address, b.ID), 1)
	}
	s.recorder.RecordViolation(invariant, sentence)
}
