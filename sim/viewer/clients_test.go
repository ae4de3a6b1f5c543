package viewer

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/plan"
)

var crashSeeds = flag.Int("crashes.seeds", 4, "the number of plans with random crashes of clients")

const (
	member = "set group.min.session.timeout.ms 500\nset group.initial.rebalance.delay.ms 0\nset offsets.topic.num.partitions 1\n" +
		"client 2 fetch-version 13\n member 0 group billing topic orders classic-new session 1s rebalance 1s\n"
	consumer  = "client 3 fetch-version 13\n consumer 0 topic orders wait 500ms least 1 most 1048576 rereads 0\n"
	slowLinks = "network delay-min 10ms delay-mean 1ms tail-in 0 loss-in 0 chunk-percent 0 slow-percent 0 half-open-percent 0 half-open-max 0s\n"
)

func mustParse(t *testing.T, text string) *plan.Plan {
	t.Helper()
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestACrashedClientIsSilentAndThenCatchesUp(t *testing.T) {
	var v Viewer
	text := oneBroker + "lean\n" + producer + member + consumer
	for id := int32(1); id <= 3; id++ {
		f, name := fault(crashClient, id, 0), fmt.Sprint("client ", id)
		r := mustOpen(t, &v, text, f)
		if r.Verdict != sim.VerdictOK || r.Faults[0].Reason != "" || len(r.Notes) > 0 {
			t.Fatalf("%s: got %+v, %+v and the notes %q", name, r.Violation, r.Faults, r.Notes)
		}
		sent := count(r.timeline.Events, func(e inspect.Event) bool {
			return e.Message != nil && e.Message.From == name && f.At < e.Message.SentAt && e.Message.SentAt < f.At+f.For
		})
		down := momentAt(r, caption{At: r.Faults[0].At})
		hasPosition := slices.ContainsFunc(down.Readers, func(r inspect.Reader) bool { return r.Name == name })
		if sent > 0 || hasPosition || !slices.Equal(down.Crashed, []string{name}) {
			t.Errorf("%s while down: got %d requests, the readers %+v and the crashed clients %q", name, sent, down.Readers, down.Crashed)
		}
		last := momentAt(r, caption{At: r.End})
		if count(last.Readers, func(r inspect.Reader) bool { return r.Position == 40 && r.Lag == 0 }) != 2 {
			t.Errorf("%s: got the final readers %+v, want two at offset 40", name, last.Readers)
		}
		if got := fmt.Sprintf("%016x", sim.RunPlan(mustParse(t, r.Plan), sim.Options{}).Digest); got != r.Digest {
			t.Errorf("%s: digest of the downloaded plan: got %s, want %s", name, got, r.Digest)
		}
	}
	_, err := v.open(source{Plan: text, Faults: []addedFault{fault(crashClient, 4, 0)}})
	requireError(t, err, "client 4 does not exist")
}

func TestACommitTakesEffectAfterItsClientHasCrashed(t *testing.T) {
	var v Viewer
	text, f := oneBroker+"lean\n"+producer+member, fault(crashClient, 2, 0)
	events := mustOpen(t, &v, text).timeline.Events
	isCommit := func(e inspect.Event) bool {
		return e.At > time.Second && strings.HasSuffix(e.Text, "OffsetCommit from client 2")
	}
	f.At = events[slices.IndexFunc(events, isCommit)].At
	r := mustOpen(t, &v, text, f)
	position := momentAt(r, caption{At: f.At}).Readers[0].Position
	readers := momentAt(r, caption{At: f.At + f.For}).Readers
	isOwnerless := func(r inspect.Reader) bool {
		return r.Group == "billing" && r.Name == "" && r.Committed == position && r.Lag > 0
	}
	if r.Verdict != sim.VerdictOK || count(readers, isOwnerless) != 1 {
		t.Errorf("got %+v and the readers %+v, want a committed offset without an owner", r.Violation, readers)
	}
}

func TestCrashesOfClientsViolateNothing(t *testing.T) {
	for seed := range sample.Size(t, 1, *crashSeeds) {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		upTo := func(limit time.Duration) time.Duration { return time.Duration(random.Int64N(int64(limit))) }
		text := oneBroker + []string{"", moreNodes}[seed%2] + slowLinks + "lean\nset num.partitions 2\n" + producer + member + consumer
		text += "set group.consumer.min.session.timeout.ms 2000\nset group.consumer.session.timeout.ms 2000\n" +
			"set group.consumer.min.heartbeat.interval.ms 200\nset group.consumer.heartbeat.interval.ms 200\n"
		text += fmt.Sprintf("fault 1 at %v crash broker %d down 500ms\n", upTo(6*time.Second), 1+seed%2)
		text += fmt.Sprintf("fault 2 at %v release broker 1 for 1s\n", upTo(6*time.Second))
		p := mustParse(t, text)
		p.Seed, p.Virtual = uint64(seed), 6*time.Second
		m := &p.Clients[1].Members[0]
		m.Protocol = plan.GroupProtocols()[2+seed/2%2]
		p.Clients[2].Members = []plan.Member{*m}
		m.Instance = []string{"", "static"}[random.IntN(2)]
		for i := range 3 * len(p.Clients) {
			c := &p.Clients[i%len(p.Clients)]
			c.Crashes = append(c.Crashes, plan.ClientCrash{At: upTo(p.Virtual), Down: upTo(time.Second)})
		}
		if r := sim.RunPlan(p, sim.Options{Twice: seed == 0}); len(r.Violations) > 0 {
			t.Errorf("got %+v for:\n%s", r.Violations[0], p)
		}
	}
}
