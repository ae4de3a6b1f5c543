package main

import (
	"math/rand/v2"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/net/brokertest"
)

// startBroker starts Barnabas with broker.properties and further configs, and returns its address.
func startBroker(t *testing.T, configs ...string) string {
	file, err := os.ReadFile("broker.properties")
	if err != nil {
		t.Fatal(err)
	}
	all := []string{"durability=replicated"}
	for line := range strings.SplitSeq(string(file), "\n") {
		if line != "" && !strings.HasPrefix(line, "#") {
			all = append(all, line)
		}
	}
	return brokertest.Start(t, append(all, configs...)...).Address()
}

func runProgram(args ...string) (code int, output string) {
	var out strings.Builder
	return run(args, &out, &out), out.String()
}

func TestEqualBrokersPass(t *testing.T) {
	code, out := runProgram("--kafka", startBroker(t), "--barnabas", startBroker(t),
		"--workloads", "offsets,classic,consumer,migration", "--sequences", "3")
	if code != 0 || !strings.Contains(out, "passed: 12 sequences") {
		t.Errorf("exit code %d, want 0 after 12 sequences:\n%s", code, out)
	}
}

func TestPlantedDifferenceIsShrunkAndReplayed(t *testing.T) {
	brokers := " --kafka " + startBroker(t) + " --barnabas " + startBroker(t, "offset.metadata.max.bytes=2")
	code, out := runProgram(strings.Fields("--workloads offsets --sequences 10" + brokers)...)
	// One commit can show the difference. Oversized metadata also needs a commit that creates the
	// group.
	replay := regexp.MustCompile(`replay: just differential 1 (.* --steps \d+(,\d+)? --verbose)`).FindStringSubmatch(out)
	if code != exitFailed || replay == nil {
		t.Fatalf("exit code %d, want %d and a replay of at most two steps:\n%s", code, exitFailed, out)
	}
	code, out = runProgram(strings.Fields("--sequences 1 " + replay[1] + brokers)...)
	if code != exitFailed || !strings.Contains(out, "Barnabas: OFFSET_METADATA_TOO_LARGE") {
		t.Errorf("replay: exit code %d, want %d and the planted error:\n%s", code, exitFailed, out)
	}
}

func TestVerdicts(t *testing.T) {
	side := func(s *session) string { return s.broker.address }
	equal := func(*session) string { return "equal" }
	// differsFirst returns a step that differs the first time that it runs.
	differsFirst := func() func(*session) string {
		var ran atomic.Bool
		return func(s *session) string {
			if side(s) == "barnabas" && !ran.Swap(true) {
				return "early"
			}
			return "equal"
		}
	}
	fails := func(s *session) string {
		s.failf("broken")
		return ""
	}
	excuse := func(diverges bool) []intendedDifference {
		return []intendedDifference{{"row", func(d difference) bool { return d.index == 0 }, diverges}}
	}
	for _, c := range []struct {
		name          string
		first, second func(*session) string
		intended      []intendedDifference
		passes        bool
		want          string
	}{
		{"equal", equal, equal, nil, true, "2 steps, 0 different, 0 unstable"},
		{"different", equal, side, nil, false, "--seed 1 --steps 1 "},
		{"failure on both brokers", fails, equal, nil, false, "FAILED: broken"},
		{"not reproducible", differsFirst(), equal, nil, true, "0 different, 1 unstable"},
		{"excused", side, equal, excuse(false), true, "intended, 1 times: row"},
		{"different after an excused step", side, side, excuse(false), false, "1 different"},
		{"diverged after an excused step", side, side, excuse(true), true, "1 steps, 0 different"},
	} {
		t.Run(c.name, func(t *testing.T) {
			register("fake", workload[*session]{
				setup:    func(s *session) *session { return s },
				generate: func(*rand.Rand) []step[*session] { return []step[*session]{{"first", c.first}, {"second", c.second}} },
			})
			defer delete(workloads, "fake")
			p := &pair{intended: c.intended, brokers: [2]*broker{
				{address: "kafka", sharedPrefix: "shared-"}, {address: "barnabas", sharedPrefix: "shared-"},
			}}
			var out strings.Builder
			o := options{workloads: []string{"fake"}, seed: 1, sequences: 1, jobs: 1, shrinkTime: time.Hour}
			if passed := runCampaign(o, p, &out); passed != c.passes || !strings.Contains(out.String(), c.want) {
				t.Errorf("passed: got %t, want %t and %q in:\n%s", passed, c.passes, c.want, &out)
			}
		})
	}
}

func TestManyUnstableSequencesFail(t *testing.T) {
	for unstable, want := range map[int]bool{8: true, 9: false} {
		c := &campaign{
			options: options{workloads: []string{"w"}, sequences: 100}, out: &strings.Builder{},
			tallies: map[string]*tally{"w": {sequences: 100, unstable: unstable}},
		}
		if got := c.summarize(); got != want {
			t.Errorf("passed with %d of 100 unstable: got %t, want %t", unstable, got, want)
		}
	}
}

func TestInvalidFlags(t *testing.T) {
	for args, want := range map[string]string{
		"--kafka=":         "are required",
		"--workloads none": `unknown workload "none"`,
		"--sequences 0":    "must be positive",
		"--steps 1":        "requires one workload",
		"--workloads offsets --sequences 1 --steps 99": "out of range",
	} {
		code, out := runProgram(strings.Fields("--kafka 127.0.0.1:0 --barnabas 127.0.0.1:0 " + args)...)
		if code != exitUsage || !strings.Contains(out, want) {
			t.Errorf("%s: got exit code %d and %q, want %d and %q", args, code, out, exitUsage, want)
		}
	}
}
