package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"barnabas/net/brokertest"
)

// produceTimeout bounds every wait for the command. It matters only to a test that fails.
const produceTimeout = 30 * time.Second

// producing is produce in this process, with somebody at its stdin who can be waited for.
type producing struct {
	*harness
	in    io.Writer     // a write returns when all of it was read
	end   chan struct{} // closed: the operator asks for the end
	ended chan int
}

func startProducing(t *testing.T, b *brokertest.Broker, words ...string) *producing {
	t.Helper()
	from, in := io.Pipe()
	p := &producing{harness: newHarness(produceCommand()), in: in, end: make(chan struct{}), ended: make(chan int, 1)}
	p.stdin, p.dial = from, dialTCP
	p.stop = func() (<-chan struct{}, func()) { return p.end, func() {} }
	go func() { p.ended <- p.guarded(append([]string{"produce", "topic", "-b", b.Address()}, words...)) }()
	t.Cleanup(func() { _ = in.Close() })
	return p
}

func (p *producing) write(t *testing.T, text string) {
	t.Helper()
	if _, err := io.WriteString(p.in, text); err != nil {
		t.Fatal(err)
	}
}

// code waits for the end.
func (p *producing) code(t *testing.T) int {
	t.Helper()
	select {
	case code := <-p.ended:
		return code
	case <-time.After(produceTimeout):
		t.Fatal("produce does not end:", p.talk.String())
		return -1
	}
}

// TestRealProduceStopped asks for the end while produce waits for a line that never comes, and has not yet sent what it read.
func TestRealProduceStopped(t *testing.T) {
	b := brokertest.Start(t)
	p := startProducing(t, b, "--linger", "500ms")
	p.write(t, "first\nsecond\n")
	p.write(t, "unfinish") // so these two are read for certain
	close(p.end)
	if code := p.code(t); code != 0 || p.out.String() != "topic[0]@0\ntopic[0]@1\n" || p.talk.String() != "" {
		t.Errorf("exit %d: %s%s", code, p.out.String(), p.talk.String())
	}
}

// TestRealProduceOfFileStopped: what is left out of a file is no success.
func TestRealProduceOfFileStopped(t *testing.T) {
	b := brokertest.Start(t)
	file := filepath.Join(t.TempDir(), "lines")
	if err := os.WriteFile(file, []byte(strings.Repeat("line\n", 100_000)), 0o600); err != nil {
		t.Fatal(err)
	}
	p := startProducing(t, b, "-f", file)
	close(p.end)
	if code := p.code(t); code != 1 || p.talk.last() != "barnabas produce: not all was read: interrupted" {
		t.Errorf("exit %d: %s", code, p.talk.String())
	}
}

// TestRealProduceShows wants to see where a line went, or why it failed, before the next one is there.
func TestRealProduceShows(t *testing.T) {
	b := brokertest.Start(t)
	p := startProducing(t, b, "--batch-bytes", "1024")
	for _, c := range []struct {
		line  string
		where *lines
		want  string
	}{
		{"first\n", &p.out, "topic[0]@0\n"},
		{strings.Repeat("x", 2000) + "\n", &p.talk, "line 2: "},
		{"third\n", &p.out, "topic[0]@1\n"},
	} {
		p.write(t, c.line)
		for begun := time.Now(); !strings.Contains(c.where.String(), c.want); time.Sleep(time.Millisecond) {
			if time.Since(begun) > produceTimeout {
				t.Fatalf("no %q: %s%s", c.want, p.out.String(), p.talk.String())
			}
		}
	}
}
