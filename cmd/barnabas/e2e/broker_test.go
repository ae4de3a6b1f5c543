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

// broker is a process that takes records.
type broker struct {
	*process
	addresses   []string // the lines of its ready file
	readyFile   string   // that file
	startupTime time.Duration
}

// address is the first one it listens on.
func (b *broker) address() string { return b.addresses[0] }

// port is that of the first address.
func (b *broker) port() string {
	_, port, _ := strings.Cut(b.address(), "localhost:")
	return port
}

// startBroker runs barnabas start on the folder and waits until it is ready. It listens on a free port of localhost,
// unless the words name another listener.
func startBroker(t testing.TB, dir string, args ...string) *broker {
	t.Helper()
	_, _ = buildBinary() // so that it does not count
	start := time.Now()
	b := launchBroker(t, dir, args...)
	b.waitReady(t, start)
	return b
}

// waitReady waits until the broker is ready, which began to start at that time.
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

// launchBroker is startBroker without the wait.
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

// isReady says whether the ready file is there. An end before that fails the test.
func (b *broker) isReady(t testing.TB) bool {
	t.Helper()
	text, err := os.ReadFile(b.readyFile)
	if err == nil {
		// It must appear whole, so one look is enough.
		if !strings.HasSuffix(string(text), "\n") {
			t.Fatalf("the ready file is not whole: %q", text)
		}
		b.addresses = strings.Fields(string(text))
		return true
	}
	select {
	case <-b.exited:
		t.Fatalf("the broker ended with code %d before it was ready:\n%s", b.cmd.ProcessState.ExitCode(), b.stderr())
	default:
	}
	return false
}

// stop asks the broker to end, and holds it to exit code 0.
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
