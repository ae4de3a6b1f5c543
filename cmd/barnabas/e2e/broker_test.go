package e2e

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// broker is a process that runs barnabas start.
type broker struct {
	*process
	addresses   []string // the lines of its ready file
	readyFile   string
	startupTime time.Duration
}

// address returns the first listener's address.
func (b *broker) address() string { return b.addresses[0] }

// port returns the port of the first listener, which must be on localhost.
func (b *broker) port() string {
	_, port, _ := strings.Cut(b.address(), "localhost:")
	return port
}

// startBroker runs barnabas start on the data directory and waits until it is ready. The broker
// listens on a free port of localhost unless args has --listen.
func startBroker(t testing.TB, dir string, args ...string) *broker {
	t.Helper()
	_, _ = buildBinary() // keeps the build out of startupTime
	start := time.Now()
	b := launchBroker(t, dir, args...)
	b.waitReady(t, start)
	return b
}

// waitReady waits until the broker is ready, and measures startupTime from start.
func (b *broker) waitReady(t testing.TB, start time.Time) {
	t.Helper()
	for !b.isReady(t) {
		if time.Since(start) > waitTimeout {
			t.Fatalf("not ready after %v:\n%s", waitTimeout, b.stderr())
		}
		pollSleep()
	}
	b.startupTime = time.Since(start)
}

// launchBroker runs barnabas start on the data directory, without waiting until it is ready.
func launchBroker(t testing.TB, dir string, args ...string) *broker {
	t.Helper()
	b := &broker{readyFile: filepath.Join(t.TempDir(), "ready")}
	all := append([]string{"start", "--data", dir, "--ready-file", b.readyFile}, args...)
	if !strings.Contains(strings.Join(args, " "), "--listen") {
		port := 0 // several brokers would also take the ports that follow a fixed one
		if !slices.Contains(args, "--brokers") {
			port = freePorts(t, 1)[0]
		}
		all = append(all, "--listen", fmt.Sprint("localhost:", port))
	}
	b.process = startCLI(t, all...)
	return b
}

// isReady reports whether the ready file exists. It fails the test if the broker exited before
// writing it.
func (b *broker) isReady(t testing.TB) bool {
	t.Helper()
	text, err := os.ReadFile(b.readyFile)
	if err == nil {
		// The file must appear atomically.
		if !strings.HasSuffix(string(text), "\n") {
			t.Fatalf("the ready file is incomplete: %q", text)
		}
		b.addresses = strings.Fields(string(text))
		return true
	}
	select {
	case <-b.exited:
		t.Fatalf("the broker exited with code %d before it was ready:\n%s", b.cmd.ProcessState.ExitCode(), b.stderr())
	default:
	}
	return false
}

// stop sends SIGTERM and requires exit code 0.
func (b *broker) stop(t testing.TB) {
	t.Helper()
	if err := b.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := b.waitExit(t); code != 0 {
		t.Fatalf("exit %d after SIGTERM:\n%s", code, b.stderr())
	}
}

// Tests take their ports from below the kernel's ephemeral range. A port from that range could be
// given to another test's socket before the broker binds it, or while the broker is down.
const firstPort, portCount = 10_000, 10_000

var (
	portOffset = rand.IntN(portCount) // keeps concurrent test processes apart
	portsTaken atomic.Int64
)

// freePorts returns unused ports that no other test of this process gets.
func freePorts(t testing.TB, count int) (ports []int) {
	t.Helper()
	for len(ports) < count {
		n := int(portsTaken.Add(1))
		if n > portCount {
			t.Fatalf("no free port in %d to %d", firstPort, firstPort+portCount-1)
		}
		port := firstPort + (portOffset+n)%portCount
		if l, err := net.Listen("tcp", fmt.Sprint("localhost:", port)); err == nil {
			_ = l.Close()
			ports = append(ports, port)
		}
	}
	return ports
}
