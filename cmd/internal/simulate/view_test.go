package simulate

import (
	"strings"
	"testing"
	"time"
)

func TestViewRejectsFlagsWithoutAnEffect(t *testing.T) {
	for flags, want := range map[string]string{
		"a.plan --seed 1":           "--seed cannot be used with a plan FILE",
		"a.plan b.plan":             "exactly one plan FILE",
		"--minutes 2":               "--minutes needs --seed",
		"--at 2s":                   "--at needs --seed or a plan FILE",
		"--seed 1 --without-mutant": "needs a plan FILE",
		"--seed 1 --profile swam":   "did you mean swarm",
		"--port 70000":              "port",
	} {
		if p, code := runRealSim("view " + flags); code != 2 || !strings.Contains(p.Err.String(), want) {
			t.Errorf("%s: exit %d, want 2 and %q: %s", flags, code, want, p.Err.String())
		}
	}
}

func TestViewCommandsOmitTheFlagsOfTheDeterminismCheck(t *testing.T) {
	c := campaign{virtual: time.Minute, profile: "swarm", brokers: 3, twice: true, nondeterminism: "map"}
	f := replayFlags{file: "a b.plan", withoutMutant: true, twice: true}
	for got, want := range map[string]string{
		c.viewCommand("go run . sim", 7): "go run . sim view --seed 7 --minutes 1 --profile swarm --brokers 3",
		f.viewCommand("mine"):            "mine view 'a b.plan' --without-mutant",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
