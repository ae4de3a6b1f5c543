//go:build e2e

package chaos

import (
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
)

// shapeTest is a run of barnabas chaos on a service of serve.
type shapeTest struct {
	flags      string
	commands   []string // further flags, whose values have spaces
	shape      string
	misbehaves bool
	code       int
	want       string
}

// runShapeTests ignores -parallel, because the runs spend nearly all their time waiting.
func runShapeTests(t *testing.T, tests map[string]shapeTest) {
	var runs sync.WaitGroup
	for name, test := range tests {
		runs.Go(func() { t.Run(name, test.run) })
	}
	runs.Wait()
}

func (s shapeTest) run(t *testing.T) {
	h, mode, flags := newHarness(), []string{s.shape}, append(strings.Fields(s.flags), s.commands...)
	if s.misbehaves {
		mode = append(mode, t.TempDir())
	}
	assertResult(t, h, runShape(h, flags, mode...), s.code, s.want)
}

const bothTopics = "--input orders --output invoices "

func TestShapesBetweenTopics(t *testing.T) {
	t.Parallel()
	file := clitest.WriteUTF16File(t, "record-1:a\nrecord-2:b\nrecord-3:c\n")
	runShapeTests(t, map[string]shapeTest{
		"routing": {flags: bothTopics + "--input refunds --output credits", shape: "none", want: "holds: 50 inputs"},
		"filter":  {flags: bothTopics + "--trust-baseline", shape: "filter", want: "holds: 50 inputs"},
		"lagging commit": {
			flags: bothTopics + "--trust-baseline --timeout 15s", shape: "lagging", code: cli.ExitFailure,
			want: `inconclusive: even without faults, further outputs may follow: group "billing" has not committed offset`,
		},
		"unstable filter": {
			flags: bothTopics + "--trust-baseline", shape: "filter", misbehaves: true,
			code: cli.ExitFailure, want: "two runs without faults differ",
		},
		"lossy fan-out": {
			flags: bothTopics + "--max-delay 1s", shape: "fan-out", misbehaves: true,
			code: cli.ExitViolation, want: `input "record-20" at offset 19 of orders-0 has 1 `,
		},
		"ignored rejection": {
			flags: bothTopics + "--faults rejects --seeds 20 --max-delay 1s", shape: "careless",
			code: cli.ExitViolation, want: "lost: a send of instance-1 was rejected",
		},
		"redelivery": {
			flags: bothTopics + "--faults redeliveries --expect exactly-once", shape: "none",
			code: cli.ExitViolation, want: "arrived twice, and the service processed both copies",
		},
		"state that outlives the baseline": {
			flags: bothTopics + "--faults redeliveries --timeout 15s", shape: "inbox", misbehaves: true,
			want: "the service skips the baseline's IDs",
		},
		"state that outlives the records of a file": {
			flags: bothTopics + "--faults=brokers -K : --file " + file, shape: "inbox", misbehaves: true, want: "seed 1: at-least-once holds: 3 inputs",
		},
		"filter with the records of a file": {
			flags: bothTopics + "--max-delay 2s -K : --file " + file, shape: "filter", code: cli.ExitFailure, want: "even without faults",
		},
		"input that is held after its commit": {
			flags: bothTopics + "--inject redeliveries", shape: "holding", misbehaves: true, want: "holds: 50 inputs",
		},
		"unproven hazard": {
			flags: bothTopics + "--inject redeliveries", shape: "early",
			want: "warning: these runs have passed, but offsets are committed before",
		},
		"aimed and shrunk": {
			flags: bothTopics + "--faults instances --duration 3s --reruns 2", shape: "early",
			code: cli.ExitViolation, want: "--first-seed 1 --inject 'Kill after=OffsetCommit' -- ",
		},
		"stuck retry": {
			flags: bothTopics + "--topic retry --timeout 20s", shape: "retry", misbehaves: true,
			code: cli.ExitFailure, want: "seed 1: at-least-once is inconclusive",
		},
	})
}

func TestFailedSendsAndCoverage(t *testing.T) {
	t.Parallel()
	runShapeTests(t, map[string]shapeTest{
		"dropped": {
			flags: bothTopics + "--faults sends --max-delay 1s", shape: "careless",
			code: cli.ExitViolation, want: "was rejected with UNKNOWN_SERVER_ERROR",
		},
		"dead letters": {flags: bothTopics + "--faults sends", shape: "dead-letters", want: "topic dead got "},
		"dead letters without IDs": {
			flags: bothTopics + "--faults sends --timeout 15s", shape: "encoded-dead-letters",
			code: cli.ExitFailure, want: "topic dead has records only under faults",
		},
		"stop without an exit": {
			flags: bothTopics + "--faults sends,instances", shape: "stopping",
			want: "a kill after Produce, a kill after OffsetCommit, requests, sends, a rolling restart",
		},
		"stall": {
			flags: bothTopics + "--timeout 15s", commands: []string{"--inject", failedSend.Action}, shape: "stopping",
			code: cli.ExitViolation, want: "instance-1 is running, and its last request",
		},
		"fault that never strikes": {
			flags: bothTopics + "--timeout 15s", commands: []string{"--inject", "Kill after=EndTxn"}, shape: "none",
			code: cli.ExitFailure, want: "or its target was down: Kill after=EndTxn",
		},
		"more kills than fit into the duration": {
			flags: bothTopics, commands: []string{"--inject", "Kill after=Produce for=1s", "--inject", "Kill after=Produce for=1s"},
			shape: "none", want: "Kill after Produce (2)",
		},
		"no input under faults": {
			flags: bothTopics + "--faults instances --rate 1", shape: "none", code: cli.ExitFailure, want: "no fault has tested ",
		},
	})
}

func TestDeploymentsAndAborts(t *testing.T) {
	t.Parallel()
	const (
		deploys = bothTopics + "--inject deployment --instances 2 --partitions 2 --rate 400 --max-delay 4s "
		aborts  = bothTopics + "--inject aborts --expect exactly-once "
	)
	file := clitest.WriteUTF16File(t, "record-1:a\nrecord-2:b\nrecord-3:c\n")
	runShapeTests(t, map[string]shapeTest{
		"correct":    {flags: deploys, shape: "buffering", want: "instances: deployment (1)"},
		"shutdown":   {flags: deploys + "--seeds 3", shape: "lossy-shutdown", code: cli.ExitViolation, want: "during its shutdown after SIGTERM"},
		"revocation": {flags: deploys + "--seeds 3", shape: "lossy-revocation", code: cli.ExitViolation, want: " in a rebalance at "},

		"revoked partition": {
			flags: bothTopics + "--faults instances --instances 2 --partitions 2 --rate 200", shape: "none",
			want: "a rolling restart with a rebalance of a live member",
		},
		"nothing to revoke": {
			flags: deploys + "--partitions 1", shape: "none", want: "a rebalance (no live member has lost a partition)",
		},

		"aborted input":           {flags: aborts, shape: "deduplicating", code: cli.ExitViolation, want: "records of aborted transactions"},
		"aborted input of a file": {flags: aborts + "-K : --file " + file, shape: "deduplicating", code: cli.ExitViolation, want: `0999" at`},
	})
}

func TestZombiesAndDelayedSends(t *testing.T) {
	t.Parallel()
	const (
		pair  = bothTopics + "--faults instances --instances 2 --partitions 2 --rate 200 "
		pools = bothTopics + "--input refunds --output credits --brokers 3 --partitions 4 --rate 400 --max-delay 2s "
	)
	runShapeTests(t, map[string]shapeTest{
		"unfenced": {flags: pair + "--expect exactly-once", shape: "unfenced", code: cli.ExitViolation, want: "had no group generation"},
		"fenced": {
			flags: pair + "--expect exactly-once", shape: "fenced",
			want: "tested: a zombie before TxnOffsetCommit, a zombie after TxnOffsetCommit, ",
		},
		"legal duplicates": {flags: pair, shape: "unfenced", want: "duplicates (needs --expect exactly-once)"},
		"commits in order": {flags: pools + "--faults instances", shape: "none", want: "a delayed send, a kill after Produce"},
		"commits out of order": {
			flags: pools + "--seeds 3", shape: "pool",
			commands: []string{"--inject", "DelayAndKill before=Produce"}, code: cli.ExitViolation, want: "only up to the first unfinished record",
		},
	})
}

func TestFirstInputAwaitsTheOffsetsAfterARebalance(t *testing.T) {
	t.Parallel()
	shapeTest{
		flags: bothTopics + "--instances 2 --partitions 4", commands: []string{"--inject", "Heartbeat delay=1ms"},
		shape: "latest", want: "at-least-once holds",
	}.run(t)
}

func TestAStandbyIsNeitherAwaitedNorTakenForANewOwner(t *testing.T) {
	t.Parallel()
	const timeout = 8 * time.Minute
	for injected, want := range map[string]struct {
		code int
		text string
	}{
		"deployment":                       {cli.ExitOK, "a zombie, a rebalance (the instances share no consumer group)"},
		"PauseAndEvict after=Fetch for=2s": {cli.ExitFailure, "no other instance took the partitions over"},
	} {
		t.Run(injected, func(t *testing.T) {
			t.Parallel()
			lock, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			lock.Close()
			h, start := newHarness(), time.Now()
			h.Environ = append(h.Environ, "LOCK="+lock.Addr().String())
			flags := append(strings.Fields(bothTopics+"--instances 2 --timeout "+timeout.String()), "--inject", injected)
			assertResult(t, h, runShape(h, flags, "standby"), want.code, want.text)
			if took := time.Since(start); took > timeout {
				t.Errorf("the command took %v, so it has waited for --timeout", took)
			}
		})
	}
}

func TestOnlyASignOfParkingExcusesAFailedSend(t *testing.T) {
	t.Parallel()
	database, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer database.Close()
	tests := []shapeTest{
		{shape: "encoded-dead-letters", want: `in topic "dead"; --faults sends makes`},
		{shape: "spooling", want: `spool"; --faults sends makes`},
		{shape: "spooling", flags: "--faults sends", code: cli.ExitViolation, want: "pass --faults without sends"},
		{shape: "logging", code: cli.ExitViolation, want: "pass --faults without sends"},
	}
	if runtime.GOOS == "linux" {
		tests = append(tests, shapeTest{shape: "careless", want: `on the server at "` + database.Addr().String()})
	}
	program, _ := os.Executable()
	var runs sync.WaitGroup
	for _, test := range tests {
		runs.Go(func() {
			h := newHarness()
			if test.shape == "careless" {
				h.Environ = append(h.Environ, "DATABASE="+database.Addr().String())
			}
			words := strings.Fields("chaos --seeds 1 --duration 2s --timeout 15s --max-delay 2s --brokers 1 --partitions 1 " +
				"--instances 1 --reruns 0 --report none --junit none " + bothTopics + test.flags)
			wants := []string{test.want}
			if test.code == cli.ExitOK {
				wants = append(wants, "have passed, but failed sends are not tested", "not tried: sends")
			}
			assertResult(t, h, h.Run(append(words, "--", program, "service", test.shape)), test.code, wants...)
		})
	}
	runs.Wait()
}

func TestEachInstanceHasItsOwnPortDirectoryAndLog(t *testing.T) {
	t.Parallel()
	h, dir := newHarness(), t.TempDir()
	assertResult(t, h, runChaos(h, "--instances 2 --partitions 2 --inject redeliveries --logs "+dir, "isolated"), cli.ExitOK)
	const want = "== baseline, process 1\nstarted instance-2\n"
	if got, err := os.ReadFile(filepath.Join(dir, "instance-2.log")); !strings.HasPrefix(string(got), want) {
		t.Errorf("log: got %q and error %v, want %q", got, err, want)
	}
}
