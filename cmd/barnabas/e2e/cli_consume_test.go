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

// TestRealConsumeInterrupted: whoever follows a topic until he has seen enough has not failed.
func TestRealConsumeInterrupted(t *testing.T) {
	b := startBroker(t, t.TempDir())
	fill(t, b, "topic", 1)
	p := execute(t, "consume", "topic", "-b", b.address())
	await(t, p, "a record", func() bool { return read(p.out) != "" })
	if err := p.command.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if code := p.code(t); code != 0 || p.said() != "" {
		t.Errorf("exit %d, %s", code, p.said())
	}
}

// TestRealConsumeWithoutCoordinator: a member of a group says why nothing comes at first. When its coordinator does not answer, it ends soon
// after it is interrupted, and says what that means.
func TestRealConsumeWithoutCoordinator(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t, "group.initial.rebalance.delay.ms=3000")
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.ProduceSync(within(t), kgo.StringRecord("one")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	b.Fail("OffsetCommit delay=20s")
	p := execute(t, "consume", "topic", "--group", "billing", "-b", b.Address())
	await(t, p, "a record", func() bool { return read(p.out) != "" })
	if err := p.command.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	want := regexp.MustCompile(`\Abarnabas consume: joining group billing; .*\nbarnabas consume: could not write down how far group billing has read, .*\n\z`)
	if code := p.code(t); code != 0 || !want.MatchString(p.said()) {
		t.Errorf("exit %d, %s", code, p.said())
	}
}

// await waits until the condition holds.
func await(t *testing.T, p *process, what string, holds func() bool) {
	t.Helper()
	for begun := time.Now(); !holds(); pause() {
		if time.Since(begun) > patience {
			t.Fatalf("%s: not within %v:\n%s", what, patience, p.said())
		}
	}
}

// TestRealConsumeLosesBroker kills the broker under a consumer, which says so once, and goes on when it is back.
func TestRealConsumeLosesBroker(t *testing.T) {
	folder := t.TempDir()
	b := startBroker(t, folder)
	fill(t, b, "topic", 1)
	p := execute(t, "consume", "topic", "-b", b.address())
	await(t, p, "the first record", func() bool { return strings.Count(read(p.out), "\n") == 1 })
	b.kill()
	await(t, p, "a word about the lost broker", func() bool { return p.said() != "" })
	b = startBroker(t, folder, "--listen", b.address())
	fill(t, b, "topic", 1)
	await(t, p, "the second record", func() bool { return strings.Count(read(p.out), "\n") == 2 })
	want := regexp.MustCompile(`\Abarnabas consume: cannot reach \S+:` + b.port() + `: connection refused; trying again
barnabas consume: \S+:` + b.port() + ` answers again\n\z`)
	await(t, p, "a word about its return", func() bool { return want.MatchString(p.said()) })
}

// TestRealConsumeToEndWithoutBroker kills the broker while records are missing: with -e there is an end, and it is a failure.
func TestRealConsumeToEndWithoutBroker(t *testing.T) {
	if testing.Short() {
		t.Skip("waits until the client's patience ends")
	}
	t.Parallel()
	b := startBroker(t, t.TempDir())
	c := client(t, b, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	for range 10 {
		if err := c.ProduceSync(within(t), kgo.StringRecord(strings.Repeat("x", 900_000))).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	path := realBinary(t)
	var talk strings.Builder
	command := exec.Command(path, "consume", "topic", "-e", "-b", b.address())
	command.Stderr = &talk
	out, err := command.StdoutPipe()
	if err = errors.Join(err, command.Start()); err != nil {
		t.Fatal(err)
	}
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	b.kill() // the pipe is full, and what is in it is not all
	deadline := time.AfterFunc(time.Minute, func() { _ = command.Process.Kill() })
	defer deadline.Stop()
	_, _ = io.Copy(io.Discard, out)
	_ = command.Wait()
	lines := strings.Split(strings.TrimSuffix(talk.String(), "\n"), "\n")
	if code := command.ProcessState.ExitCode(); code != 1 || !strings.Contains(lines[len(lines)-1], "no record for 30s: cannot reach ") {
		t.Errorf("exit %d: %s", code, talk.String())
	}
}
