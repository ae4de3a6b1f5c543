package records

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/net/brokertest"
)

// produceTimeout bounds every wait for the command. It matters only to a test that fails.
const produceTimeout = 30 * time.Second

// produceRun is an in-process "produce" command whose stdin the test controls.
type produceRun struct {
	*clitest.Harness
	stdin     io.Writer     // a write returns once the command has read it
	interrupt chan struct{} // closed to interrupt the command
	exitCode  chan int
}

func startProduce(t *testing.T, b *brokertest.Broker, words ...string) *produceRun {
	t.Helper()
	from, in := io.Pipe()
	p := &produceRun{Harness: clitest.New(ProduceCommand()), stdin: in, interrupt: make(chan struct{}), exitCode: make(chan int, 1)}
	p.Stdin, p.Dial = from, cli.DialTCP
	p.NotifyStop = func() (<-chan struct{}, func()) { return p.interrupt, func() {} }
	go func() { p.exitCode <- p.Run(append([]string{"produce", "topic", "-b", b.Address()}, words...)) }()
	t.Cleanup(func() { _ = in.Close() })
	return p
}

func (p *produceRun) write(t *testing.T, text string) {
	t.Helper()
	if _, err := io.WriteString(p.stdin, text); err != nil {
		t.Fatal(err)
	}
}

// wait returns the command's exit code.
func (p *produceRun) wait(t *testing.T) int {
	t.Helper()
	select {
	case code := <-p.exitCode:
		return code
	case <-time.After(produceTimeout):
		t.Fatal("produce does not end:", p.Err.String())
		return -1
	}
}

// TestRealProduceStopped interrupts produce while it is blocked on input and still has unsent
// records.
func TestRealProduceStopped(t *testing.T) {
	b := brokertest.Start(t)
	p := startProduce(t, b, "--linger", "500ms")
	p.write(t, "first\nsecond\n")
	p.write(t, "unfinish") // ensures that the two lines have been read
	close(p.interrupt)
	if code := p.wait(t); code != 0 || p.Out.String() != "topic[0]@0\ntopic[0]@1\n" || p.Err.String() != "" {
		t.Errorf("exit %d: %s%s", code, p.Out.String(), p.Err.String())
	}
}

// TestRealProduceOfFileStopped checks that an interrupt in the middle of a file is a failure.
func TestRealProduceOfFileStopped(t *testing.T) {
	b := brokertest.Start(t)
	file := filepath.Join(t.TempDir(), "lines")
	if err := os.WriteFile(file, []byte(strings.Repeat("line\n", 100_000)), 0o600); err != nil {
		t.Fatal(err)
	}
	p := startProduce(t, b, "-f", file)
	close(p.interrupt)
	if code := p.wait(t); code != 1 || p.Err.LastLine() != "barnabas produce: could not read all input: interrupted" {
		t.Errorf("exit %d: %s", code, p.Err.String())
	}
}

// TestRealProduceShows checks that each line's offset or error is printed before the next line
// arrives.
func TestRealProduceShows(t *testing.T) {
	b := brokertest.Start(t)
	p := startProduce(t, b, "--batch-bytes", "1024")
	for _, c := range []struct {
		line  string
		where *clitest.Buffer
		want  string
	}{
		{"first\n", &p.Out, "topic[0]@0\n"},
		{strings.Repeat("x", 2000), &p.Err, "line 2: "}, // before the line ends
		{"x\nthird\n", &p.Out, "topic[0]@1\n"},
	} {
		p.write(t, c.line)
		for startTime := time.Now(); !strings.Contains(c.where.String(), c.want); time.Sleep(time.Millisecond) {
			if time.Since(startTime) > produceTimeout {
				t.Fatalf("no %q: %s%s", c.want, p.Out.String(), p.Err.String())
			}
		}
	}
}

func TestRealNullTextIsNotAFlag(t *testing.T) {
	b := brokertest.Start(t)
	for _, line := range []string{"produce t -Z -K:", "produce t -Z --key-separator=:", "consume t -e -Z -K:"} {
		if _, stderr := runCommand(t, b, 2, "teapot:\n", line); !strings.Contains(stderr, "-Z needs the text") {
			t.Errorf("%s: %s", line, stderr)
		}
	}
	runCommand(t, b, 0, "teapot:-1\n", "produce t -Z -1 -K:")
	if got, _ := runCommand(t, b, 0, "", "consume t -e -Z - -K:"); got != "teapot:-\n" {
		t.Errorf("got %q, want a tombstone", got)
	}
}

func TestRealLargestBatchBytes(t *testing.T) {
	runCommand(t, brokertest.Start(t), 0, "teapot\n", "produce t --batch-bytes 1073741824")
}

func TestRealTombstoneDiffersFromEmptyValue(t *testing.T) {
	b := brokertest.Start(t)
	const lines = "a:\nb:<tombstone>\n"
	runCommand(t, b, 0, lines, "produce t -K :")
	runCommand(t, b, 0, lines, "produce raw -K : --raw")
	for flags, want := range map[string]string{"t -K :": lines, "t --null=": "\n\n", "t -f %S%s,": "0,-1,", "raw -f %S,": "0,11,"} {
		if got, _ := runCommand(t, b, 0, "", "consume -e "+flags); got != want {
			t.Errorf("%s: got %q, want %q", flags, got, want)
		}
	}
}
