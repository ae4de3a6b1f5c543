//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"barnabas/fuzz/harness"
)

// smallJournal is for tests that start many brokers or read all their files: a broker fills three
// journal segments with zeros.
const smallJournal = "journal.segment.bytes=2097152"

// broker is a process that runs barnabas start.
type broker struct {
	*process
	addresses   []string // the lines of its ready file
	readyFile   string
	launched    time.Time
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
	return launchBroker(t, dir, args...).waitReady(t)
}

// launchBroker runs barnabas start on the data directory, without waiting until it is ready.
func launchBroker(t testing.TB, dir string, args ...string) *broker {
	t.Helper()
	all := append([]string{"start", "--data", dir}, args...)
	if !strings.Contains(strings.Join(args, " "), "--listen") {
		port := 0 // several brokers would also take the ports that follow a fixed one
		if !slices.Contains(args, "--brokers") {
			port = freePorts(t, 1)[0]
		}
		all = append(all, "--listen", fmt.Sprint("localhost:", port))
	}
	return launch(t, exec.Command(binaryPath(t), all...))
}

// launchNode runs barnabas start with the text as its config file.
func launchNode(t testing.TB, format string, values ...any) *broker {
	t.Helper()
	return launch(t, exec.Command(binaryPath(t), "start", "--config", writeConfig(t, format, values...)))
}

func writeConfig(t testing.TB, format string, values ...any) (file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "server.properties")
	must(t, os.WriteFile(file, fmt.Appendf(nil, format, values...), 0o600))
	return file
}

// expectedAlarms has a *regexp.Regexp by the name of a top-level test.
var expectedAlarms sync.Map

// expectAlarms lets the brokers that a top-level test starts afterwards log alarming lines that
// match the pattern.
func expectAlarms(t testing.TB, pattern string) {
	expectedAlarms.Store(t.Name(), regexp.MustCompile(pattern))
}

// launch starts a broker. The test fails if the broker logs an alarming line that is not expected,
// or if it exits and the test does not ask for its exit code.
func launch(t testing.TB, command *exec.Cmd) *broker {
	t.Helper()
	b := &broker{readyFile: filepath.Join(t.TempDir(), "ready"), launched: time.Now()}
	test, _, _ := strings.Cut(t.Name(), "/")
	expected, isExpecting := expectedAlarms.Load(test)
	var exit error
	t.Cleanup(func() { // after the cleanup that kills the process
		if exit != nil && !b.isAwaited {
			t.Error(exit)
		}
	})
	b.process = startProcess(t, command, harness.Options{
		Name: "the broker", ReadyFile: b.readyFile,
		Expects: func(line string) bool {
			line = strings.ReplaceAll(line, test, "") // temporary paths contain the test's name
			return !harness.IsAlarming(line) || isExpecting && expected.(*regexp.Regexp).MatchString(line)
		},
		Fail: func(err error) {
			if errors.Is(err, harness.ErrUnexpectedExit) {
				exit = err
			} else {
				t.Error(err)
			}
		},
	})
	return b
}

// waitReady waits until the broker is ready, and returns it.
func (b *broker) waitReady(t testing.TB) *broker {
	t.Helper()
	var err error
	if b.addresses, err = b.AwaitReady(context.Background(), waitTimeout); err != nil {
		t.Fatalf("%v:\n%s", err, b.stderr())
	}
	b.startupTime = time.Since(b.launched)
	return b
}

// stop sends SIGTERM and requires exit code 0.
func (b *broker) stop(t testing.TB) {
	t.Helper()
	b.signal(t, syscall.SIGTERM)
	if code := b.waitExit(t); code != 0 {
		t.Fatalf("exit %d after SIGTERM:\n%s", code, b.stderr())
	}
}

func freePorts(t testing.TB, count int) []int {
	t.Helper()
	ports, err := harness.Ports(count)
	must(t, err)
	return ports
}
