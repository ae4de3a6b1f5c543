package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRealReassign runs three brokers, two of them in one rack. While records are produced, it
// raises a topic's replication factor to two, which must span both racks, and then drains a broker
// of the topic and of the consumer offsets.
func TestRealReassign(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var nodes []*broker
	for i, file := range writeClusterConfigs(t, dir) {
		text := readFile(file) + fmt.Sprintf("broker.rack=%s\nnum.partitions=6\ndefault.replication.factor=1\n", [...]string{"left", "left", "right"}[i])
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, launchNode(t, file))
	}
	var addresses []string
	for _, n := range nodes {
		n.waitReady(t, time.Now())
		addresses = append(addresses, n.address())
	}
	f := func(code int, wantOut, wantStderr string, words ...string) string {
		t.Helper()
		p := startCLI(t, append(words, "-b", nodes[0].address())...)
		if got := p.waitExit(t); got != code || !strings.Contains(readFile(p.stdoutPath), wantOut) || !strings.Contains(p.stderr(), wantStderr) {
			t.Fatalf("%v: exit %d\n%s%s\nwant exit %d, %q, %q", words, got, readFile(p.stdoutPath), p.stderr(), code, wantOut, wantStderr)
		}
		return readFile(p.stdoutPath)
	}
	f(exitOK, "orders", "", "topic", "create", "orders")
	c := newClient(t, nodes[0], kgo.SeedBrokers(addresses...), kgo.ConsumerGroup("shop"), kgo.ConsumeTopics("orders"))
	acked := make(map[string]bool)
	write := func(count int) {
		t.Helper()
		var batch []*kgo.Record
		for range count {
			value := fmt.Sprint("v", len(acked))
			batch, acked[value] = append(batch, &kgo.Record{Topic: "orders", Value: []byte(value)}), true
		}
		if err := c.ProduceSync(testContext(t), batch...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	write(300)
	c.PollFetches(testContext(t)) // gives the group offsets to commit
	if err := c.CommitUncommittedOffsets(testContext(t)); err != nil {
		t.Fatal(err)
	}

	plan := f(exitOK, "6 partitions, 6 replicas to copy", "", "cluster", "reassign", "orders", "-r", "2", "--dry-run")
	for line := range strings.Lines(plan) {
		if words := strings.Fields(line); strings.HasPrefix(line, "orders[") && !strings.Contains(words[2], "3") {
			t.Errorf("both replicas are in one rack: %s", line)
		}
	}
	f(exitUsage, "", "add --yes", "cluster", "reassign", "orders", "-r", "2")
	f(exitOK, "", "6 partitions reassigned", "cluster", "reassign", "orders", "-r", "2", "--yes")
	write(100)
	f(exitFailed, "", "__consumer_offsets[0] cannot have 3 replicas on 2 brokers", "cluster", "reassign", "--drain", "2")
	moved := startCLI(t, "cluster", "reassign", "--drain", "2", "-r", "2", "--yes", "-b", nodes[0].address())
	write(300)
	if code := moved.waitExit(t); code != exitOK || !strings.Contains(readFile(moved.stdoutPath), "__consumer_offsets[") {
		t.Fatalf("exit %d\n%s%s", code, readFile(moved.stdoutPath), moved.stderr())
	}
	f(exitOK, "", "no reassignment is in progress", "cluster", "reassign", "--status")
	for start := time.Now(); ; pollSleep() { // replicas are deleted asynchronously
		left, err := filepath.Glob(filepath.Join(dir, "data2", "*-[0-9]*[0-9]"))
		if err != nil {
			t.Fatal(err)
		}
		if len(left) <= 1 { // only the metadata log
			break
		}
		if time.Since(start) > waitTimeout {
			t.Fatalf("broker 2 still has %q", left)
		}
	}
	nodes[1].stop(t)
	seen := make(map[string]int)
	all := newClient(t, nodes[0], kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for ctx := testContext(t); len(seen) < len(acked); {
		for _, r := range pollRecords(t, ctx, all) {
			seen[string(r.Value)]++
		}
	}
	for value := range acked {
		if seen[value] != 1 {
			t.Errorf("%s was acknowledged, but is stored %d times", value, seen[value])
		}
	}
	f(exitOK, "shop", "", "group", "describe", "shop")
}
