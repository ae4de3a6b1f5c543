package simulate

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/simhook"
	"barnabas/sim"
)

// fakeRun is a simulator in which seed 3 has a violation and seed 5 is inconclusive.
func fakeRun(o sim.Options) sim.Result {
	r := sim.Result{
		Seed: o.Seed, Digest: 0xab0 + o.Seed, Virtual: o.Virtual, Wall: 1500 * time.Microsecond, Events: 1000, Operations: 20, Acked: 10,
		Faults: []sim.FaultCount{{Kind: "D1", Count: 2}, {Kind: "N10", Count: 1}},
	}
	for _, probe := range slices.Sorted(slices.Values(sim.Probes())) {
		if probe != simhook.ProbeColdRead.String() && (probe != simhook.ProbeStepOfMany.String() || o.Seed == 4) {
			r.ProbesHit = append(r.ProbesHit, probe)
		}
	}
	switch o.Seed {
	case 3:
		r.Violations = []sim.Violation{{
			Invariant: "LostWrite", Detail: `<orders[2]@431> "gone"`, At: 12_381_000_500, Class: sim.Safety, Signature: "LostWrite: gone", Check: "sim.check",
		}}
	case 5:
		r.Unknown = 2
	case 20:
		r.Acked = 0
	case 21:
		r.Violations = []sim.Violation{{Invariant: "Panic", Class: sim.Harness}}
	}
	return r
}

func runSim(words string) (p *testProgram, code int) {
	p = newTestProgram()
	p.RunSeed = fakeRun
	return p, p.Run(strings.Fields("sim run " + words))
}

// TestJSONGolden pins the JSON output byte for byte, except for the total wall time.
func TestJSONGolden(t *testing.T) {
	p, code := runSim("--output json --first-seed 2 --seeds 9 --minutes 0.5")
	want := `{"seed":2,"digest":"0000000000000ab2","virtual_ms":30000,"wall_ms":1.5,"events":1000,"operations":20,"acked":10,"faults":{"D1":2,"N10":1},"violations":[],"verdict":"ok"}
{"seed":3,"digest":"0000000000000ab3","virtual_ms":30000,"wall_ms":1.5,"events":1000,"operations":20,"acked":10,"faults":{"D1":2,"N10":1},"violations":[{"invariant":"LostWrite","detail":"<orders[2]@431> \"gone\"","at_ms":12381.0005,"class":"safety","signature":"LostWrite: gone","check":"sim.check"}],"verdict":"violated"}
{"summary":{"seeds":2,"violations":1,"virtual_ms":60000,"wall_ms":WALL,"events":2000,"unknown":0,"sometimes_missed":["cold-read","step-of-many"],"vacuous":0,"classes":{"safety":1},"failures":{"safety":1}}}
`
	got := p.Out.String()
	before, wall, found := strings.Cut(p.Out.LastLine(), `"wall_ms":`)
	number, after, _ := strings.Cut(wall, ",")
	if f, err := json.Number(number).Float64(); !found || err != nil || f <= 0 {
		t.Errorf("wall_ms of the summary is %q", number)
	}
	got = strings.Replace(got, p.Out.LastLine(), before+`"wall_ms":WALL,`+after, 1)
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if last := "barnabas sim run --seed 3 --minutes 0.5 --profile swarm"; code != 6 || p.Err.LastLine() != last {
		t.Errorf("exit %d, last line %s", code, p.Err.LastLine())
	}
}

func TestExitCodesOfSeeds(t *testing.T) {
	for _, c := range []struct {
		words, seeds string
		code         int
		last         string // last line of stderr
	}{
		{"", "1", 0, ""},
		{"--seeds 2", "1 2", 0, ""},
		{"--seed 4", "4", 0, ""},
		{"--seed 20", "20", 0, ""},
		{"--first-seed 20 --seeds 3", "20 21", 1, "barnabas sim run --seed 21 --minutes 1 --profile swarm"},
		{"--seeds 9", "1 2 3", 6, "barnabas sim run --seed 3 --minutes 1 --profile swarm"},
		{"--seeds 9 --jobs 4", "1 2 3", 6, "barnabas sim run --seed 3 --minutes 1 --profile swarm"},
		{"--seeds 6 --keep-going --jobs 3", "1 2 3 4 5 6", 6, "barnabas sim run --seed 3 --minutes 1 --profile swarm"},
		{"--seed 3 --scenario costs", "3", 6, "barnabas sim run --seed 3 --minutes 1 --profile swarm --scenario costs"},
		{"--seed 3 --profile no-faults", "3", 6, "barnabas sim run --seed 3 --minutes 1 --profile no-faults"},
		{"--first-seed 4 --seeds 9", "4 5", 6, "barnabas sim run --seed 5 --minutes 1 --profile swarm"},
		{
			"--seed 3 --brokers 2 --clients 7 --profile no-faults --mutant ack-before-sync --minutes 0.1", "3", 6,
			"barnabas sim run --seed 3 --minutes 0.1 --profile no-faults --brokers 2 --clients 7 --mutant ack-before-sync",
		},
	} {
		p, code := runSim("--output json " + c.words)
		var seeds []string
		for line := range strings.Lines(p.Out.String()) {
			var one struct {
				Seed *uint64 `json:"seed"`
			}
			if err := json.Unmarshal([]byte(line), &one); err != nil {
				t.Fatal(err)
			}
			if one.Seed != nil {
				seeds = append(seeds, fmt.Sprint(*one.Seed))
			}
		}
		if got := strings.Join(seeds, " "); got != c.seeds || code != c.code || p.Err.LastLine() != c.last {
			t.Errorf("%s: seeds %s exit %d last line %q\nwant %s exit %d %q", c.words, got, code, p.Err.LastLine(), c.seeds, c.code, c.last)
		}
	}
}

// TestReplayRunsTheSameOptions runs the printed replay command and compares the options.
func TestReplayRunsTheSameOptions(t *testing.T) {
	for _, words := range []string{
		"--seeds 9 --jobs 2", "--seed 3 --minutes 0.3333333333", "--seed 3 --minutes 123456.7", "--seed 3 --brokers 3 --profile no-faults",
		"--seed 3 --clients 2 --mutant torn-commit-accepted", "--seed 3 --minutes 1e-7",
	} {
		run := func(words []string) (options sim.Options, given mutant.ID, last string) {
			p := newTestProgram()
			p.RunSeed = func(o sim.Options) sim.Result {
				if o.Seed == 3 {
					options = o
				}
				return fakeRun(o)
			}
			p.Run(words)
			return options, p.enabledMutant, p.Err.LastLine()
		}
		first, mutant1, last := run(strings.Fields("sim run " + words))
		again, mutant2, _ := run(strings.Fields(last)[1:])
		if fmt.Sprint(first) != fmt.Sprint(again) || mutant1 != mutant2 || first.Seed != 3 {
			t.Errorf("%s: %v %v, and again %v %v", words, first, mutant1, again, mutant2)
		}
	}
}

// TestOrderOfSeeds makes seeds finish in reverse order: seed n waits for seed n+1.
func TestOrderOfSeeds(t *testing.T) {
	const seeds = 8
	var done [seeds + 2]chan struct{}
	for i := range done {
		done[i] = make(chan struct{})
	}
	close(done[seeds+1])
	p := newTestProgram()
	p.RunSeed = func(o sim.Options) sim.Result {
		<-done[o.Seed+1]
		defer close(done[o.Seed])
		return sim.Result{Seed: o.Seed}
	}
	code := p.Run(strings.Fields(fmt.Sprintf("sim run --output json --seeds %d --jobs %d", seeds, seeds)))
	var want strings.Builder
	for seed := 1; seed <= seeds; seed++ {
		fmt.Fprintf(&want, `{"seed":%d,"digest":"0000000000000000","virtual_ms":0,"wall_ms":0.000001,"events":0,"operations":0,"acked":0,"faults":{},"violations":[],"verdict":"vacuous"}`+"\n", seed)
	}
	if !strings.HasPrefix(p.Out.String(), want.String()) || code != 0 {
		t.Errorf("exit %d\n%s", code, p.Out.String())
	}
}

func TestSimulatorThatPanicsIsExitOne(t *testing.T) {
	p := newTestProgram()
	p.RunSeed = func(o sim.Options) sim.Result {
		if o.Seed == 2 {
			panic("broken")
		}
		return sim.Result{Seed: o.Seed}
	}
	code := p.Run(strings.Fields("sim run --seeds 9 --jobs 2"))
	if code != 1 || !strings.HasPrefix(p.Err.String(), "barnabas sim run: seed 2: the simulator failed: broken\ngoroutine") ||
		p.Err.LastLine() != "barnabas sim run --seed 2 --minutes 1 --profile swarm" {
		t.Errorf("exit %d: %s", code, p.Err.String())
	}
}

func TestTable(t *testing.T) {
	p, _ := runSim("--first-seed 2 --seeds 4 --keep-going")
	lines := strings.Split(p.Out.String(), "\n")
	want := []string{
		"SEED     DIGEST             VIRTUAL      WALL     EVENTS OPERATIONS    ACKED  VERDICT  FAULTS",
		"2        0000000000000ab2      1m0s     1.5ms       1000         20       10  ok       D1×2 N10×1",
		"3        0000000000000ab3      1m0s     1.5ms       1000         20       10  VIOLATED D1×2 N10×1",
		`  LostWrite at 12381.0005 ms: <orders[2]@431> "gone"`,
		"  class safety, check sim.check, signature: LostWrite: gone",
		"4        0000000000000ab4      1m0s     1.5ms       1000         20       10  ok       D1×2 N10×1",
		"5        0000000000000ab5      1m0s     1.5ms       1000         20       10  UNKNOWN  D1×2 N10×1",
		"  2 checks were inconclusive",
		"",
		"faults:",
		"  D1  a disk was slow for a while",
		"",
	}
	if got := strings.Join(lines[:len(want)], "\n"); got != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
	summary := lines[len(want):]
	if len(summary) != 3 || !strings.HasPrefix(summary[0], "seeds 4  violations 1  undecided 2  virtual 4m0s  wall ") ||
		summary[1] != "failed seeds: safety 1 (25%), progress 0 (0%), suspicion 0 (0%), harness 0 (0%)" {
		t.Errorf("summary %q", summary)
	}
	p, _ = runSim("--first-seed 2 --seeds 4 --keep-going --missed")
	if last := p.Out.LastLine(); last != "coverage probes never hit: cold-read" {
		t.Errorf("with --missed the last line is %q", last)
	}
}

func TestSave(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new", "folder")
	p, code := runSim("--seeds 5 --keep-going --mutant ack-before-sync --save " + dir)
	if code != 6 {
		t.Fatalf("exit %d: %s", code, p.Err.String())
	}
	files, err := os.ReadDir(dir)
	if err != nil || len(files) != 2 {
		t.Fatal(files, err)
	}
	got, err := os.ReadFile(filepath.Join(dir, "seed-3-ack-before-sync.plan"))
	want := `# barnabas sim run --seed 3 --minutes 1 --profile swarm --mutant ack-before-sync
# seed 3, digest 0000000000000ab3
# LostWrite at 12381.0005 ms: <orders[2]@431> "gone"
# commit unknown (the binary has no version control information)
barnabas plan 1
seed 3
virtual 1m0s
mutant ack-before-sync
expect LostWrite
set `
	if !strings.HasPrefix(string(got), want) || err != nil {
		t.Errorf("%v, got\n%.1000s", err, got)
	}
	if _, err := new(Simulator).readPlan(filepath.Join(dir, "seed-3-ack-before-sync.plan")); err != nil {
		t.Error(err)
	}
	one := filepath.Join(dir, "one.plan")
	if _, code := runSim("--seed 4 --save " + one); code != 0 {
		t.Errorf("exit %d", code)
	}
	if p, err := new(Simulator).readPlan(one); err != nil || p.Seed != 4 || p.Expect != "" {
		t.Error(p, err)
	}
	if p, code := runSim("--seeds 4 --save " + one); code != 2 || !strings.Contains(p.Err.String(), "holds one plan, but there are 4 seeds; specify a directory") {
		t.Errorf("exit %d: %s", code, p.Err.String())
	}
	if p, code := runSim("--save /dev/null/x"); code != 1 || !strings.HasPrefix(p.Err.String(), "barnabas sim run: could not create the --save directory: ") {
		t.Errorf("exit %d: %s", code, p.Err.String())
	}
}

func TestMutants(t *testing.T) {
	p := newTestProgram()
	p.HasMutants = false
	if code := p.Run(strings.Fields("sim run --mutant ack-before-sync")); code != 2 || !strings.HasPrefix(p.Err.String(),
		"barnabas sim run: mutant ack-before-sync is not in this binary; build it with: go build -tags mutants ./cmd/barnabas") {
		t.Errorf("exit %d: %s", code, p.Err.String())
	}
	p, _ = runSim("--mutant lost-long-poll-wakeup")
	if p.enabledMutant != mutant.LostLongPollWakeup {
		t.Error("the mutant given is", p.enabledMutant)
	}
	p = newTestProgram()
	code := p.Run(strings.Fields("sim mutants --output json"))
	lines := strings.Split(strings.TrimSuffix(p.Out.String(), "\n"), "\n")
	one := `{"name":"ack-before-sync","origin":"a write is acknowledged before it is synced, as by brokers that rely on a write-back cache","claim":"C1","oracle":"RecoveredCoversPromised","available":true,"package":"core/storage/internal/journal"}`
	if code != 0 || len(lines) != len(mutant.All()) || !slices.Contains(lines, one) {
		t.Errorf("exit %d: %s", code, p.Out.String())
	}
	p = newTestProgram()
	p.HasMutants = false
	p.Run(strings.Fields("sim mutants"))
	if !strings.Contains(p.Out.String(), "\nack-before-sync\n  breaks C1, found by DurableRecordsRecovered\n") || !strings.HasSuffix(p.Out.String(), "-tags mutants ./cmd/barnabas\n") {
		t.Error(p.Out.String())
	}
}

func TestMilliseconds(t *testing.T) {
	for m, want := range map[milliseconds]string{0: "0", 1: "0.000001", 1e6: "1", 1_500_000: "1.5", 60e9: "60000", -1_500_000: "-1.5", 1<<63 - 1: "9223372036854.775807"} {
		if got := m.String(); got != want {
			t.Errorf("%d is %s, want %s", int64(m), got, want)
		}
	}
}

// TestBlackBox checks that both spellings reach the simulator, and that the replay command has the
// current one.
func TestBlackBox(t *testing.T) {
	for flag, want := range map[string]bool{"": false, "--black-box": true} {
		p := newTestProgram()
		p.RunSeed = func(o sim.Options) sim.Result {
			if o.BlackBox != want {
				t.Errorf("%q: BlackBox: got %t, want %t", flag, o.BlackBox, want)
			}
			return fakeRun(o)
		}
		p.Run(strings.Fields("sim run --seed 3 " + flag))
		if replay := p.Err.LastLine(); strings.HasSuffix(replay, " --black-box") != want {
			t.Errorf("%q: replay command: %s", flag, replay)
		}
	}
}
