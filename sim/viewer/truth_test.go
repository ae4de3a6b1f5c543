package viewer

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"barnabas/core/mutant"
	"barnabas/fuzz/sample"
	"barnabas/sim"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/page"
	"barnabas/sim/plan"
)

// blackout loses records that three brokers consider durable, as durability=replicated allows.
const blackout = "set durability replicated\nset min.insync.replicas 2\ncompound\nfault 1 at 1550ms blackout down 500ms\n"

// observed is one plan as the viewer, the failure page and the event log have seen it.
type observed struct {
	*testing.T
	plan     *plan.Plan
	timeline *inspect.Timeline
	page     *page.Page
	log      map[string][]string // the lines without their time, by that time
}

// observe adds a violation at the last step, so that every run has a failure page.
func observe(t *testing.T, p *plan.Plan) *observed {
	o := &observed{T: t, plan: p, log: make(map[string][]string)}
	steps, lastStep := 0, -1
	options := sim.Options{Extensions: sim.Extensions{Invariants: []sim.Invariant{{
		Name: "LastStep", Step: func(_, _ sim.PartitionState) error {
			steps++
			if steps == lastStep {
				return errors.New("this is the last step")
			}
			return nil
		},
	}}}}
	runPlan := func() sim.Result {
		if bug, exists := mutant.Find(p.Mutant); exists {
			mutant.Switch(bug.ID)
			defer mutant.Switch(mutant.None)
		}
		steps = 0
		return sim.RunPlan(p, options)
	}
	runPlan()
	lastStep = steps
	want := fmt.Sprintf("%016x", runPlan().Digest)
	steps = 0
	timeline, found, err := simulate(p, options, 0)
	if err != nil || found.Digest != want {
		t.Fatalf("got the error %v and the digest %s with a recording, want %s", err, found.Digest, want)
	}
	options.Page, options.LogFilter = true, sim.LogFilter{OmitSteps: true}
	options.Log = func(line string) {
		at, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		o.log[at] = append(o.log[at], rest)
	}
	result := runPlan()
	if got := fmt.Sprintf("%016x", result.Digest); got != want || result.Page == nil {
		t.Fatalf("got the digest %s with a log and a page, want %s; has a page: %v", got, want, result.Page != nil)
	}
	o.timeline, o.page = timeline, result.Page
	return o
}

// checkArrow checks that the log has a request or a response between the ends that are brokers.
func (o *observed) checkArrow(at time.Duration, from, to, text string) {
	sender, isFromBroker := strings.CutPrefix(from, "broker ")
	receiver, isToBroker := strings.CutPrefix(to, "broker ")
	matches := func(line string) bool {
		return strings.HasPrefix(line, "broker-"+receiver+" ") == isToBroker && strings.Contains(line, " from broker-"+sender+" ") == isFromBroker
	}
	if lines := o.log[fmt.Sprintf("%.6f", float64(at)/1e9)]; !slices.ContainsFunc(lines, matches) {
		o.Errorf("%v: %s: the arrow is from %s to %s, but the log has %.200q", at, text, from, to, lines)
	}
}

// checkArrows returns the number of acknowledgments on the failure page.
func (o *observed) checkArrows() (acks int) {
	violatedAt := o.page.Events[len(o.page.Events)-1].At // the log ends soon after it
	for _, e := range o.timeline.Events {
		if m := e.Message; m != nil && e.At < violatedAt {
			o.checkArrow(e.At, m.From, m.To, e.Text)
		}
	}
	for _, e := range o.page.Events {
		isAck := strings.HasPrefix(e.Text, "gets an acknowledgment")
		switch {
		case e.Subject != nil:
			o.checkArrow(e.At, e.Who, e.Whom, e.Text)
		case e.Mark == page.Answered && e.Whom != "":
			o.checkArrow(e.At, e.Whom, e.Who, e.Text)
		}
		if isAck && e.Whom != "" {
			acks++
		}
	}
	return acks
}

var (
	diskSync  = regexp.MustCompile(`^disk (\d+): (write and )?sync`)
	logSync   = regexp.MustCompile(`^broker (\d+) syncs `)
	powerLoss = regexp.MustCompile(`^broker (\d+) loses power`)
)

// checkSyncs checks that records become synced only when their disk completes a sync, and that they
// survive a power loss. It returns how often a broker considers others durable.
func (o *observed) checkSyncs() (assumptions int) {
	lastSync, isSync := make(map[string]time.Duration), make(map[string]bool)
	for _, e := range o.timeline.Events {
		if match := diskSync.FindStringSubmatch(e.Text); match != nil {
			lastSync[match[1]], isSync[fmt.Sprint("disk ", match[1], e.At)] = e.At, true
		}
		if match := logSync.FindStringSubmatch(e.Text); match != nil && lastSync[match[1]] != e.At {
			o.Errorf("%v: %s, but the last sync of its disk was at %v", e.At, e.Text, lastSync[match[1]])
		}
		if match := powerLoss.FindStringSubmatch(e.Text); match != nil {
			broker, _ := strconv.Atoi(match[1])
			o.checkSurvivors(int32(broker), e.At)
		}
		if strings.HasSuffix(e.Text, "durable without a sync") {
			assumptions++
			o.checkAssumption(&e)
		}
	}
	for _, e := range o.page.Events {
		if e.Mark == page.Synced && !isSync[fmt.Sprint(e.Who, e.At)] {
			o.Errorf("%v: the page has %q for %s, which completes no sync then", e.At, e.Text, e.Who)
		}
	}
	return assumptions
}

func hasFaultyDisk(s inspect.State) bool {
	return slices.ContainsFunc(s.Faults, func(f inspect.Fault) bool { return f.Kind == "corruption" || f.Kind == "false-syncs" })
}

func (o *observed) checkSurvivors(broker int32, at time.Duration) {
	if hasFaultyDisk(o.timeline.At(at)) {
		return
	}
	for _, l := range o.timeline.LogsAt(at - 1) {
		for _, was := range l.At(at - 1).Replicas {
			isKept := was.Broker != broker || was.SyncedEnd <= was.LocalStart || len(l.Cells(broker, at, was.SyncedEnd-1, was.SyncedEnd)) == 1
			if !isKept {
				o.Errorf("%v: broker %d had synced %s up to %d, but loses some of it", at, broker, l.Name, was.SyncedEnd)
			}
		}
	}
}

// checkAssumption checks that a broker has a reason to consider unsynced records durable.
func (o *observed) checkAssumption(e *inspect.Event) {
	mayBeReplicated := strings.Contains(o.plan.String(), "replicated")
	if !mayBeReplicated && o.plan.Mutant == "" && !hasFaultyDisk(o.timeline.At(e.At)) {
		o.Errorf("%v: %s, although it has durability=fsync", e.At, e.Text)
	}
}

func TestPagesAgreeWithTheRun(t *testing.T) {
	plans := make(map[string]*plan.Plan)
	for _, name := range lessonNames {
		plans[name] = mustParse(t, readPlan(t, lessonPath(name)))
	}
	for _, name := range []string{"ack-before-sync", "unclean-elected", "folder-not-synced"} {
		plans[name] = mustParse(t, readPlan(t, "../testdata/regressions/"+name+".plan"))
	}
	first, _ := strconv.ParseUint(cmp.Or(os.Getenv("CI_SEED"), "1"), 10, 64)
	for i, profile := range []string{"single", "single", "cluster", "cluster", "compaction", "transactions", "tiered", "compound-faults"} {
		p := sim.Generate(sim.Options{Seed: first + uint64(i), Profile: profile, Virtual: 3 * time.Second, Clients: 2})
		p.Scenarios, p.Disasters = nil, nil // they have other clusters, whose log lines have the same times
		plans[fmt.Sprint(profile, "-", p.Seed)] = p
	}
	for name, p := range sample.EveryKey(t, 5, plans) {
		if p.Mutant != "" && !mutant.Available { // the part "plans" of CI has the tag
			continue
		}
		t.Run(name, func(t *testing.T) {
			o := observe(t, p)
			acks, assumptions := o.checkArrows(), o.checkSyncs()
			t.Logf("%s: %d events, %d acknowledgments, %d unsynced ranges", o.page.Invariant, len(o.timeline.Events), acks, assumptions)
			if name == "ack-before-sync" && assumptions == 0 || name == "kafka-14704" && acks == 0 {
				t.Error("the run has not reached its case")
			}
		})
	}
}

func TestARecordThatABlackoutLosesWasNeverSynced(t *testing.T) {
	text := oneBroker + moreNodes + blackout + producer
	if o := observe(t, mustParse(t, text)); o.checkSyncs() == 0 || o.checkArrows() == 0 {
		t.Error("got no record that is durable without a sync, or no acknowledgment")
	}
	r := mustOpen(t, new(Viewer), text)
	if r.Loss == nil {
		t.Fatalf("got %+v, want a lost record", r.Totals)
	}
	m := momentAt(r, caption{At: r.Loss.At, Record: r.Loss.Record})
	if m.stages("considered durable") != 3 || m.stages("synced on") != 0 || m.stages("lost") != 1 {
		t.Errorf("got the life %+v, want a lost record that three brokers considered durable and none synced", m.Life.Stages)
	}
}

func TestTheEvidenceOfADiskCheckIsItsOperations(t *testing.T) {
	if !mutant.Available {
		t.Skip("needs the tag mutants")
	}
	p := sim.Generate(sim.Options{Seed: 1, Profile: "single", Virtual: 6 * time.Second}) // as in the README
	mutant.Switch(mutant.AckBeforeSync)
	defer mutant.Switch(mutant.None)
	report := sim.RunPlan(p, sim.Options{Page: true, UntilViolation: true}).Page
	evidence := ""
	for _, e := range report.Events {
		if e.Proof && e.Subject != nil {
			t.Errorf("got the evidence %q, want no request", e.Text)
		}
		if e.Proof && e.Mark != page.Broken {
			evidence += e.Who + " " + e.Text + "\n"
		}
	}
	if report.Invariant != "DurableWhenSaid" || !regexp.MustCompile(`(?s)journal commit 1 .*journal commit 2 `).MatchString(evidence) {
		t.Errorf("%s: got this evidence, want both commits:\n%s", report.Happened, evidence)
	}
}
