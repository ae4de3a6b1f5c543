//go:build e2e

package e2e

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
)

// Interrupting a consumer that follows a topic is not a failure.
func TestRealConsumeInterrupted(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	produceRecords(t, b, "topic", 1)
	p := startCLI(t, "consume", "topic", "-b", b.address())
	waitFor(t, p, "a record", func() bool { return p.stdout() != "" })
	p.signal(t, os.Interrupt)
	if code := p.waitExit(t); code != 0 || p.stderr() != "" {
		t.Errorf("exit %d, %s", code, p.stderr())
	}
}

// A group member reports that it is joining. If its coordinator is unresponsive, it still exits
// soon after an interrupt, and warns that its offsets were not committed.
func TestRealConsumeWithoutCoordinator(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t, "group.initial.rebalance.delay.ms=3000")
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"))
	must(t, err)
	defer c.Close()
	must(t, c.ProduceSync(testContext(t), kgo.StringRecord("one")).FirstErr())
	b.Fail("OffsetCommit delay=20s")
	p := startCLI(t, "consume", "topic", "--group", "billing", "-b", b.Address())
	waitFor(t, p, "a record", func() bool { return p.stdout() != "" })
	p.signal(t, os.Interrupt)
	want := regexp.MustCompile(`\Abarnabas consume: joining group billing; .*\nbarnabas consume: could not commit the offsets of group billing, .*\n\z`)
	if code := p.waitExit(t); code != 0 || !want.MatchString(p.stderr()) {
		t.Errorf("exit %d, %s", code, p.stderr())
	}
}

// TestRealConsumeLosesBroker kills the broker of a consumer, which reports that once and resumes
// after the restart.
func TestRealConsumeLosesBroker(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := startBroker(t, dir)
	produceRecords(t, b, "topic", 1)
	p := startCLI(t, "consume", "topic", "-b", b.address())
	waitFor(t, p, "the first record", func() bool { return strings.Count(p.stdout(), "\n") == 1 })
	b.Kill()
	waitFor(t, p, "the message about the lost broker", func() bool { return p.stderr() != "" })
	b = startBroker(t, dir, "--listen", b.address())
	produceRecords(t, b, "topic", 1)
	waitFor(t, p, "the second record", func() bool { return strings.Count(p.stdout(), "\n") == 2 })
	want := regexp.MustCompile(`\Abarnabas consume: cannot reach \S+:` + b.port() + `: connection refused; retrying
barnabas consume: \S+:` + b.port() + ` is reachable again\n\z`)
	waitFor(t, p, "the message about its return", func() bool { return want.MatchString(p.stderr()) })
}

// TestRealConsumeToEndWithoutBroker kills the broker before consume -e has read everything. The
// command must time out and fail.
func TestRealConsumeToEndWithoutBroker(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: waits for the client's timeout")
	}
	b := startBroker(t, t.TempDir())
	c := newClient(t, b, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	for range 10 {
		must(t, c.ProduceSync(testContext(t), kgo.StringRecord(strings.Repeat("x", 900_000))).FirstErr())
	}
	path := binaryPath(t)
	var stderr strings.Builder
	command := exec.Command(path, "consume", "topic", "-e", "-b", b.address())
	command.Stderr = &stderr
	out, err := command.StdoutPipe()
	must(t, errors.Join(err, command.Start()))
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	b.Kill() // the command is blocked on the full pipe, with records left to fetch
	deadline := time.AfterFunc(time.Minute, func() { _ = command.Process.Kill() })
	defer deadline.Stop()
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_, _ = io.Copy(io.Discard, out)
		_ = command.Wait()
	}()
	t.Parallel() // only now, so that the command's 30 seconds pass while the serial tests run
	<-exited
	lines := strings.Split(strings.TrimSuffix(stderr.String(), "\n"), "\n")
	if code := command.ProcessState.ExitCode(); code != 1 || !strings.Contains(lines[len(lines)-1], "no record for 30s: cannot reach ") {
		t.Errorf("exit %d: %s", code, stderr.String())
	}
}

// A group member joins again after its broker has restarted.
func TestRealConsumeGroupSurvivesRestart(t *testing.T) {
	t.Parallel()
	dir, noDelay := t.TempDir(), []string{"--set", "group.initial.rebalance.delay.ms=0"}
	b := startBroker(t, dir, noDelay...)
	requireCLI(t, exitOK, "", "topic", "create", "topic", "-b", b.address())
	p := startCLI(t, "consume", "topic", "--group", "billing", "-f", `%o\n`, "-b", b.address())
	produce := func() {
		must(t, newClient(t, b).ProduceSync(testContext(t), &kgo.Record{Topic: "topic"}).FirstErr())
	}
	produce()
	waitFor(t, p, "the first record", func() bool { return p.stdout() != "" })
	b.Kill()
	waitFor(t, p, "the loss of the session", func() bool { return strings.Contains(p.stderr(), "joining again") })
	b = startBroker(t, dir, append(noDelay, "--listen", b.address())...)
	produce()
	waitFor(t, p, "the second record", func() bool { return strings.HasSuffix(p.stdout(), "1\n") })
}
