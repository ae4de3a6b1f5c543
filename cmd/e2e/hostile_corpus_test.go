//go:build e2e

package e2e

import (
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/hostile"
)

var hostileAll = flag.Bool("hostile.all", false, "send the real broker the whole hostile corpus, not a part of it")

// TestRealCorpus sends the malformed input of package hostile. The broker must respond on or close
// each connection, stay within a memory bound, and keep serving another client.
func TestRealCorpus(t *testing.T) {
	t.Parallel()
	// The broker limits the rate of these lines, so timing decides which of the cases it logs.
	expectAlarms(t, `WARN closing a connection: produce with acks=0: CORRUPT_MESSAGE`)
	b := startBroker(t, t.TempDir())
	good := newClient(t, b, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"))
	produce := func() error { return good.ProduceSync(testContext(t), kgo.StringRecord("value")).FirstErr() }
	must(t, produce())
	cases := hostile.Corpus("topic")
	if !*hostileAll {
		some := cases[:0:0]
		for i := 0; i < len(cases); i += 17 {
			some = append(some, cases[i])
		}
		cases = some
	}
	todo := make(chan hostile.Case)
	var group sync.WaitGroup
	for range 4 {
		group.Go(func() {
			for c := range todo {
				if err := sendHostileCase(b, c); err != nil {
					t.Errorf("%s: %v", c.Name, err)
				}
			}
		})
	}
	for i, c := range cases {
		todo <- c
		if i%50 == 0 {
			if err := produce(); err != nil {
				t.Errorf("after %s the other client failed: %v", c.Name, err)
			}
		}
	}
	close(todo)
	group.Wait()
	if err := produce(); err != nil {
		t.Errorf("afterwards: %v", err)
	}
	if line := b.stderr(); strings.Contains(line, "panic") || strings.Contains(line, "goroutine ") {
		t.Errorf("the broker panicked:\n%s", line)
	}
	if peak := b.Memory("VmHWM") >> 20; peak > 400 {
		t.Errorf("the broker took %d MiB", peak)
	}
	b.stop(t)
	t.Logf("%d cases", len(cases))
}

// sendHostileCase sends a case on a new connection, and expects a complete response or a close.
func sendHostileCase(b *broker, c hostile.Case) error {
	socket, err := net.Dial("tcp", b.address())
	if err != nil {
		return err
	}
	defer socket.Close()
	_ = socket.SetDeadline(time.Now().Add(waitTimeout))
	if _, err := socket.Write(c.Stream); err != nil {
		return nil // closed before it read everything
	}
	if c.Open {
		return nil
	}
	var length [4]byte
	if _, err := io.ReadFull(socket, length[:]); err != nil {
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return errors.New("the broker neither responded nor closed the connection")
		}
		return nil
	}
	if string(length[:]) == "HTTP" {
		return nil
	}
	n := int32(binary.BigEndian.Uint32(length[:]))
	if n < 4 || n > 64<<20 {
		return fmt.Errorf("invalid response length %d", n)
	}
	if got, err := io.CopyN(io.Discard, socket, int64(n)); err != nil {
		return fmt.Errorf("the response is truncated after %d of %d bytes: %w", got, n, err)
	}
	return nil
}

// warmProducer brings the broker to its baseline memory use, and returns a function that measures
// the latency of one record.
func warmProducer(t testing.TB, b *broker, options ...kgo.Opt) (produce func() time.Duration) {
	c := newClient(t, b, append(options, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"), kgo.ProducerLinger(0))...)
	produce = func() time.Duration {
		start := time.Now()
		must(t, c.ProduceSync(testContext(t), kgo.StringRecord("value")).FirstErr())
		return time.Since(start)
	}
	for range 200 {
		produce()
	}
	return produce
}

// BenchmarkRealHostile measures the cost of the heaviest requests: the broker's memory growth, and
// the produce latency of another client. Run it on an idle machine (just hostile).
func BenchmarkRealHostile(t *testing.B) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux's /proc")
	}
	fmt.Println()
	const growthMax, waitMax = 16, 100 * time.Millisecond
	b := startBroker(t, t.TempDir())
	produce := warmProducer(t, b)
	for _, c := range hostile.Heavy("topic") {
		before := b.Memory("VmRSS") >> 20
		must(t, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", b.Cmd.Process.Pid), []byte("5"), 0))
		done := make(chan error, 1)
		go func() {
			var err error
			for range 5 {
				err = errors.Join(err, sendHostileCase(b, c))
			}
			done <- err
		}()
		longest, running := time.Duration(0), true
		for running {
			longest = max(longest, produce())
			select {
			case err := <-done:
				if running = false; err != nil {
					t.Errorf("%s: %v", c.Name, err)
				}
			default:
			}
		}
		growth := b.Memory("VmHWM")>>20 - before
		fmt.Printf("%-50s %9d bytes: %3d MiB more than %3d MiB, longest wait %v\n", c.Name, len(c.Stream), growth, before, longest.Round(100*time.Microsecond))
		if growth >= growthMax {
			t.Errorf("%s: the broker grows by %d MiB, less than %d are allowed", c.Name, growth, growthMax)
		}
		if longest >= waitMax {
			t.Errorf("%s: another client waits %v, less than %v is allowed", c.Name, longest, waitMax)
		}
	}
	b.stop(t)
}
