//go:build e2e

package e2e

import (
	"path/filepath"
	"strings"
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
