package sim

import (
	"cmp"
	"fmt"
	"strings"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/linearizability"
	"barnabas/sim/internal/traffic"
	"barnabas/sim/page"
	"barnabas/sim/plan"
	"barnabas/sim/story"
)

// startRecorder starts recording events for the failure page. Recording does not affect the run.
func (s *simulation) startRecorder() {
	if !s.options.Page {
		return
	}
	s.recorder = story.New(s.kernel)
	s.recorder.ResolveTopics(s.topicName)
	for _, b := range s.brokers {
		s.recorder.AddBroker(b.ID, b.host, func() *replica.Manager {
			if b.process == nil {
				return nil
			}
			return b.process.Replicas()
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
	p.Facts = append(p.Facts, page.Fact{Name: "Brokers", Value: fmt.Sprint(len(s.brokers))})
	if s.Plan.Variant != "" {
		p.Facts = append(p.Facts, page.Fact{Name: "Variant", Value: s.Plan.Variant})
	}
	p.Promised = cmp.Or(p.Promised, s.options.Extensions.guarantee(p.Invariant))
	for _, one := range s.Plan.Settings {
		p.Configs = append(p.Configs, page.Fact(one))
	}
	if s.scenario != nil {
		markScenarioEvidence(p)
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
	for _, b := range s.brokers { // the page's lanes have IDs, not addresses
		sentence = strings.Replace(sentence, b.Address, fmt.Sprintf("%s (broker %d)", b.Address, b.ID), 1)
	}
	s.recorder.RecordViolation(invariant, sentence)
}

// recordCrash records that a broker's process ends.
func (b *broker) recordCrash(power bool) {
	text := "is killed"
	switch {
	case power:
		text = "loses power"
	case b.Stopping:
		text = "shuts down cleanly"
	case b.failure != nil:
		text = "exits after a fatal error"
	}
	b.sim.traceFault(fmt.Sprintf("broker %d", b.ID), text)
}

// recordRequestFault records a request fault that takes effect.
func (b *broker) recordRequestFault(h *protocol.RequestHeader, f *api.Fault) {
	var effects []string
	add := func(applies bool, format string, arguments ...any) {
		if applies {
			effects = append(effects, fmt.Sprintf(format, arguments...))
		}
	}
	add(f.Delay > 0, "request delayed by %v", f.Delay)
	add(f.Lost, "request dropped")
	add(f.Error != protocol.ErrNone, "error %s", f.Error.Name())
	add(f.AnswerDelay > 0, "response delayed by %v", f.AnswerDelay)
	add(f.AnswerLost, "response dropped")
	add(f.Throttle > 0, "throttled for %v", f.Throttle)
	request, _ := protocol.APIByKey(h.RequestApiKey)
	b.sim.traceFault(fmt.Sprintf("broker %d", b.ID), fmt.Sprintf("injects a fault into %s v%d #%d (client ID %s): %s",
		request.Name, h.RequestApiVersion, h.CorrelationId, traffic.Quote(h.ClientId.Value), strings.Join(effects, ", ")))
}

// recordFault records a fault that lasts for a period or is deferred until a broker event. Crashes
// are recorded when they happen.
func (s *simulation) recordFault(f *plan.Fault) {
	who, text := fmt.Sprintf("disk %d", f.Broker), ""
	switch f.Kind {
	case plan.Limp:
		text = fmt.Sprintf("is %d times slower for %v", f.Number, f.For)
	case plan.FailSync:
		text = "will fail its next sync"
	case plan.Fail:
		text = fmt.Sprintf("fails one operation in %d for %v", f.Number, f.For)
	case plan.Full:
		text = fmt.Sprintf("has only %d bytes free for %v", f.Number, f.For)
	case plan.ReadOnly:
		text = fmt.Sprintf("is read-only for %v", f.For)
	case plan.NoDescriptors:
		text = fmt.Sprintf("is out of file descriptors for %v", f.For)
	case plan.Lie:
		text = fmt.Sprintf("fakes its syncs for %v", f.For)
	case plan.Damage, plan.RotLast:
		text = "corrupts a stored block"
	case plan.DamageReplica:
		text = "damages a file: " + f.How
	case plan.Rollback:
		text = "is rolled back to an earlier snapshot"
	case plan.Restore:
		text = "will be restored from a snapshot after all brokers are killed"
	case plan.Remount:
		text = "will lose its page cache without a reboot after all brokers are killed"
	case plan.Clone:
		text = "will be cloned, and the clone started next to the broker"
	case plan.Replace:
		text = "is replaced by an empty disk"
	case plan.FailLoad:
		text = "fails reads while the broker loads state"
	case plan.Pause:
		who, text = fmt.Sprintf("broker %d", f.Broker), fmt.Sprintf("is paused for %v", f.For)
	case plan.Succeed:
		who, text = fmt.Sprintf("broker %d", f.Broker), "is paused and replaced by another machine"
	case plan.Clock:
		who, text = fmt.Sprintf("broker %d", f.Broker), fmt.Sprintf("has its wall clock skewed by %v", f.For)
	case plan.Command:
		who, text = fmt.Sprintf("broker %d", f.Broker), "gets a request fault: "+f.Says
	case plan.Split:
		who, text = fmt.Sprintf("broker %d", f.Broker), fmt.Sprintf("is partitioned (peers: %s) for %v", f.How, f.For)
	case plan.Depose:
		who, text = "", "a leader is partitioned from its followers and replaced"
	case plan.Lead:
		who, text = "", "a partition's leadership is moved without a failure"
	default:
		return
	}
	s.traceFault(who, text)
}
