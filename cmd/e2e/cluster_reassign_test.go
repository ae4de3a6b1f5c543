//go:build e2e

package e2e

import (
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRealReassign runs three brokers, two of them in one rack. While records are produced, it
// raises a topic's replication factor to two, which must span both racks, and then drains a broker
// of the topic and of the consumer offsets.
func TestRealReassign(t *testing.T) {
	t.Parallel()
	c := newCluster(t, shortSessions, "num.partitions=6", "default.replication.factor=1")
	for i, rack := range []string{"left", "left", "right"} {
		editFile(t, c.configFile(int32(i+1)), func(p []byte) []byte { return append(p, "broker.rack="+rack...) })
	}
	first := c.start(1, 2, 3).node(1)
	f := func(code int, wantOut, wantStderr string, words ...string) string {
		t.Helper()
		stdout, stderr, got := runCLI(t, append(words, "-b", first.address())...)
		if got != code || !strings.Contains(stdout, wantOut) || !strings.Contains(stderr, wantStderr) {
			t.Fatalf("%v: exit %d\n%s%s\nwant exit %d, %q, %q", words, got, stdout, stderr, code, wantOut, wantStderr)
		}
		return stdout
	}
	f(exitOK, "orders", "", "topic", "create", "orders")
	load := &orderLoad{t: t, client: c.client(kgo.ConsumerGroup("shop"), kgo.ConsumeTopics("orders"))}
	load.sendSync(300)
	load.client.PollFetches(testContext(t)) // gives the group offsets to commit
	must(t, load.client.CommitUncommittedOffsets(testContext(t)))

	plan := f(exitOK, "6 partitions, 6 replicas to copy", "", "cluster", "reassign", "orders", "-r", "2", "--dry-run")
	for line := range strings.Lines(plan) {
		if words := strings.Fields(line); strings.HasPrefix(line, "orders[") && !strings.Contains(words[2], "3") {
			t.Errorf("both replicas are in one rack: %s", line)
		}
	}
	f(exitUsage, "", "add --yes", "cluster", "reassign", "orders", "-r", "2")
	f(exitOK, "", "6 partitions reassigned", "cluster", "reassign", "orders", "-r", "2", "--yes")
	load.sendSync(100)
	f(exitFailed, "", "__consumer_offsets[0] cannot have 3 replicas on 2 brokers", "cluster", "reassign", "--drain", "2")
	moved := startCLI(t, "cluster", "reassign", "--drain", "2", "-r", "2", "--yes", "-b", first.address())
	load.sendSync(300)
	if code := moved.waitExit(t); code != exitOK || !strings.Contains(moved.stdout(), "__consumer_offsets[") {
		t.Fatalf("exit %d\n%s%s", code, moved.stdout(), moved.stderr())
	}
	f(exitOK, "", "no reassignment is in progress", "cluster", "reassign", "--status")
	waitFor(t, c.node(2), "the deletion of broker 2's replicas", func() bool {
		left, err := filepath.Glob(filepath.Join(c.dataDir(2), "*-[0-9]*[0-9]"))
		return err == nil && len(left) <= 1 // only the metadata log
	})
	c.stop(2)
	load.verify(first)
	f(exitOK, "shop", "", "group", "describe", "shop")
}

// Broker 1 starts with all the bytes.
func TestRealBalanceBytes(t *testing.T) {
	t.Parallel()
	c := newCluster(t).start(1, 2, 3)
	p := newProcedure(t, c.node(1))
	expect := func(want, command string) {
		t.Helper()
		stdout, stderr, _ := runCLI(t, append(strings.Fields(command), "-b", p.via.address())...)
		if !strings.Contains(stdout+stderr, want) {
			t.Fatalf("%s: got %s%s, want %q", command, stdout, stderr, want)
		}
	}
	awaitOutput := func(want, command string) { // for a change that each broker applies on its own
		t.Helper()
		waitFor(t, c, want, func() bool {
			_, stderr, _ := runCLI(t, append(strings.Fields(command), "-b", p.via.address())...)
			return strings.Contains(stderr, want)
		})
	}
	values := slices.Repeat([]string{strings.Repeat("x", 100_000)}, 40)
	for _, topic := range []string{"a", "b", "c"} {
		p.run("topic", "create", topic, "-r", "1")
		p.run("cluster", "reassign", topic, "--to", "1", "--yes")
		p.run("produce", topic, "--compression", "none", "-f", p.fileWith(strings.Join(values, "\n")))
		p.acked[topic] = values
	}
	expect("2 partitions reassigned", "cluster reassign --balance bytes --throttle 50MB/s --yes")
	awaitOutput("nothing to reassign", "cluster reassign --balance bytes --dry-run")
	awaitOutput("nothing is throttled", "cluster reassign --unthrottle --dry-run")

	expect("the throttle stays in place", "cluster reassign a -r 3 --throttle 1 --no-wait --yes")
	awaitOutput("already being reassigned: 1 partition", "cluster reassign --balance bytes --dry-run")
	expect("--allow replace", "cluster reassign a -r 2 --yes")
	expect("already has a replication throttle", "cluster reassign b -r 3 --throttle 1MB/s --yes")
	expect("a[0]", "cluster reassign --status")
	expect("", "cluster reassign --cancel --yes")
	awaitOutput("no reassignment is in progress", "cluster reassign --status")
	awaitOutput("topic a has a replication throttle, which can slow", "cluster reassign a -r 3 --no-wait --yes")
	p.await("cluster", "status") // a replica that is being added is not missing
	expect("topic a has a replication throttle", "cluster reassign --unthrottle --yes")
	awaitOutput("no reassignment is in progress", "cluster reassign --status")

	awaitOutput("nothing is throttled", "cluster reassign --unthrottle --dry-run")
	expect("the throttle stays in place", "cluster reassign b -r 3 --throttle 50MB/s --no-wait --yes")
	awaitOutput("nothing to reassign", "cluster reassign b -r 3 --dry-run")
	expect("removed the throttle", "cluster reassign b -r 3 --throttle 50MB/s --yes")
	awaitOutput("nothing is throttled", "cluster reassign --unthrottle --dry-run")
	p.verify()
}

// A throttled drain is interrupted, and repeated with a higher rate while a broker is down.
func TestRealInterruptedDrain(t *testing.T) {
	t.Parallel()
	c := newCluster(t, shortSessions)
	for i, rack := range []string{"left", "right", "left"} {
		editFile(t, c.configFile(int32(i+1)), func(p []byte) []byte { return append(p, "broker.rack="+rack...) })
	}
	p := newProcedure(t, c.start(1, 2, 3).node(1))
	run := func(code int, want, command string) {
		t.Helper()
		requireCLI(t, code, want, append(strings.Fields(command), "-b", p.via.address())...)
	}
	values := slices.Repeat([]string{strings.Repeat("x", 100_000)}, 40)
	p.run("topic", "create", "logs", "-r", "2")
	p.run("cluster", "reassign", "logs", "--to", "2,3", "--yes")
	p.run("produce", "logs", "--compression", "none", "-f", p.fileWith(strings.Join(values, "\n")))
	p.acked["logs"] = values
	c.stop(2)
	run(exitFailed, "logs[0] would span 1 rack instead of 2", "cluster reassign --drain 2 --yes")
	p.await("config", "alter", "--broker", "2", "--set", "cordoned.log.dirs=*") // fails until broker 2 is fenced

	run(exitOK, "", "cluster reassign --drain 3 --throttle 1kB/s --no-wait --yes")
	run(exitOK, "logs[0] is being reassigned", "cluster reassign --cancel --dry-run")

	first := startCLI(t, "cluster", "reassign", "--drain", "3", "--throttle", "1kB/s", "--yes", "-b", p.via.address())
	waitFor(t, c, "the command's wait", func() bool { return strings.Contains(first.stderr(), "replaces the throttle") })
	must(t, first.Cmd.Process.Signal(syscall.SIGTERM))
	if code := first.waitExit(t); code != exitFailed || !strings.Contains(first.stderr(), "the throttle stays in place") {
		t.Fatalf("after SIGTERM: exit %d\n%s", code, first.stderr())
	}
	run(exitOK, "1 partition reassigned", "cluster reassign --drain 3 --throttle 50MB/s --yes")
	run(exitOK, "no reassignment is in progress", "cluster reassign --status")
	run(exitOK, "broker 2 is offline, and may have", "cluster reassign --unthrottle --yes")
	c.start(2)
	p.verify()
}
