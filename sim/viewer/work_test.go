package viewer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/sim"
	"barnabas/sim/internal/report/inspect"
)

const ownLesson = "# Lesson: Mine\n# When: appends offsets 0\n#   The first batch.\n"

func TestAGeneratedPlanRunsFromTheEditor(t *testing.T) {
	v := Viewer{Plan: sim.Generate(sim.Options{Seed: 1, Profile: "single", Virtual: time.Second})}
	shown := mustOpen(t, &v, "")
	_, err := v.open(source{Plan: shown.Plan})
	requireError(t, err, "too large for a link")
	edited, err := v.open(source{Plan: shown.Plan, IsOwn: true})
	if err != nil || edited.Digest != shown.Digest {
		t.Errorf("got the error %v, or another digest than %s", err, shown.Digest)
	}
}

func TestAFileAndItsBranchKeepTheirLesson(t *testing.T) {
	text := ownLesson + oneBroker + producer
	v := Viewer{Plan: mustParse(t, text), Text: text, Title: "mine.plan", At: time.Second}
	r := mustOpen(t, &v, "")
	if r.Title != "Mine" || len(r.Captions) != 1 || r.Plan != text || r.Start.At != v.At {
		t.Errorf("got %q at %v with the captions %+v and the plan:\n%s", r.Title, r.Start.At, r.Captions, r.Plan)
	}
	r = mustOpen(t, &v, "", fault("power", 1, 0))
	if !strings.HasPrefix(r.Plan, ownLesson) || strings.Contains(r.Plan, "together") {
		t.Errorf("got the branch:\n%s", r.Plan)
	}
}

func TestAnEarlierFaultKeepsTheLaterOnes(t *testing.T) {
	at := func(kind string, ms time.Duration) addedFault {
		return addedFault{Kind: kind, Node: 1, At: ms * time.Millisecond, For: 400 * time.Millisecond}
	}
	r := mustOpen(t, new(Viewer), oneBroker+producer, at("crash", 2000), at(crashClient, 1200), at(crashClient, 1000))
	for i, want := range []string{"", "client 1 is already down", ""} {
		if got := r.Faults[i].Reason; got != want {
			t.Errorf("fault %d: got %q, want %q", i, got, want)
		}
	}
	if down := r.timeline.ClientsDownAt(1500 * time.Millisecond); len(down) > 0 {
		t.Errorf("got %v down because of a crash that was not applied", down)
	}
}

func TestALateFaultHasANote(t *testing.T) {
	r := mustOpen(t, new(Viewer), oneBroker+"fault 1 at 3100ms crash broker 1 down 1s\n"+producer)
	isFault := func(e inspect.Event) bool {
		return e.Kind == inspect.KindFault && e.At >= 3100*time.Millisecond && e.At < 3200*time.Millisecond
	}
	if len(r.Notes) != 1 || !strings.Contains(r.Notes[0], "not applied") || slices.ContainsFunc(r.timeline.Events, isFault) {
		t.Errorf("got the notes %q, or the fault", r.Notes)
	}
}

func TestASearchFindsTheShownTextAndListsLaterMatches(t *testing.T) {
	r := mustOpen(t, new(Viewer), oneBroker+moreNodes+producer)
	f := r.frame(&frameQuery{filter: filter{Search: "Controller 1 receives"}})
	if len(f.Events) != min(f.Matches, maxShownEvents) || f.Matches == 0 || !strings.HasPrefix(f.Events[0].Text, "controller 1 receives") {
		t.Errorf("got %d of %d matches at the start", len(f.Events), f.Matches)
	}
}
