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

// TestRealReassign has three processes, two of them in one rack. A topic of one replica gets two, which are never in one rack, and leaves a
// broker altogether, with its groups' offsets, while it is written.
func TestRealReassign(t *testing.T) {
	folder := t.TempDir()
	var nodes []*broker
	for i, file := range writeProperties(t, folder) {
		text := read(file) + fmt.Sprintf("broker.rack=%s\nnum.partitions=6\ndefault.replication.factor=1\n", [...]string{"left", "left", "right"}[i])
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, launchNode(t, file))
	}
	var addresses []string
	for _, n := range nodes {
		n.await(t, time.Now())
		addresses = append(addresses, n.address())
	}
	f := func(code int, wantOut, wantTalk string, words ...string) string {
		t.Helper()
		p := execute(t, append(words, "-b", nodes[0].address())...)
		if got := p.code(t); got != code || !strings.Contains(read(p.out), wantOut) || !strings.Contains(p.said(), wantTalk) {
			t.Fatalf("%v: exit %d\n%s%s\nwant exit %d, %q, %q", words, got, read(p.out), p.said(), code, wantOut, wantTalk)
		}
		return read(p.out)
	}
	f(exitDone, "orders", "", "topic", "create", "orders")
	c := client(t, nodes[0], kgo.SeedBrokers(addresses...), kgo.ConsumerGroup("shop"), kgo.ConsumeTopics("orders"))
	told := make(map[string]bool)
	write := func(count int) {
		t.Helper()
		var batch []*kgo.Record
		for range count {
			value := fmt.Sprint("v", len(told))
			batch, told[value] = append(batch, &kgo.Record{Topic: "orders", Value: []byte(value)}), true
		}
		if err := c.ProduceSync(within(t), batch...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	write(300)
	c.PollFetches(within(t)) // so that there are offsets
	if err := c.CommitUncommittedOffsets(within(t)); err != nil {
		t.Fatal(err)
	}

	plan := f(exitDone, "6 partitions, 6 replicas to copy", "", "cluster", "reassign", "orders", "-r", "2", "--dry-run")
	for line := range strings.Lines(plan) {
		if words := strings.Fields(line); strings.HasPrefix(line, "orders[") && !strings.Contains(words[2], "3") {
			t.Errorf("both replicas are in one rack: %s", line)
		}
	}
	f(exitUsage, "", "add --yes", "cluster", "reassign", "orders", "-r", "2")
	f(exitDone, "", "6 partitions moved", "cluster", "reassign", "orders", "-r", "2", "--yes")
	write(100)
	f(exitFailed, "", "__consumer_offsets[0] can't have 3 replicas on 2 brokers", "cluster", "reassign", "--drain", "2")
	moved := execute(t, "cluster", "reassign", "--drain", "2", "-r", "2", "--yes", "-b", nodes[0].address())
	write(300)
	if code := moved.code(t); code != exitDone || !strings.Contains(read(moved.out), "__consumer_offsets[") {
		t.Fatalf("exit %d\n%s%s", code, read(moved.out), moved.said())
	}
	f(exitDone, "", "no partition is being moved", "cluster", "reassign", "--status")
	for begun := time.Now(); ; pause() { // what is deleted goes a little later
		left, err := filepath.Glob(filepath.Join(folder, "data2", "*-[0-9]*[0-9]"))
		if err != nil {
			t.Fatal(err)
		}
		if len(left) <= 1 { // the metadata
			break
		}
		if time.Since(begun) > patience {
			t.Fatalf("broker 2 still has %q", left)
		}
	}
	nodes[1].stop(t)
	seen := make(map[string]int)
	all := client(t, nodes[0], kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for ctx := within(t); len(seen) < len(told); {
		for _, r := range poll(t, ctx, all) {
			seen[string(r.Value)]++
		}
	}
	for value := range told {
		if seen[value] != 1 {
			t.Errorf("%s was acknowledged, and is there %d times", value, seen[value])
		}
	}
	f(exitDone, "shop", "", "group", "describe", "shop")
}
