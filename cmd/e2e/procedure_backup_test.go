//go:build e2e

package e2e

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The directory of a killed broker stands in for a file system snapshot. The restore replaces a
// directory that has later records and offsets, and a removed segment.
func TestBackUpAndRestore(t *testing.T) {
	t.Parallel()
	dir, flags := t.TempDir(), setFlags(append(quickGroups, smallJournal)...)
	p := newProcedure(t, startBroker(t, dir, flags...))
	for _, isSnapshot := range []bool{false, true} {
		unread := p.produce("orders")[100:]
		p.run("consume", "orders", "--group", "shop", "-n", "100")
		if isSnapshot {
			p.via.Kill()
		} else {
			p.via.stop(t)
		}
		backup, backedUp := copyDir(t, dir), maps.Clone(p.acked)

		p.via = startBroker(t, dir, flags...)
		p.produce("orders")
		p.run("consume", "orders", "--group", "shop", "-e")
		p.via.stop(t)
		must(t, os.Remove(filepath.Join(dir, "orders-0", "00000000000000000000.log")))
		requireCLI(t, exitViolation, "orders-0", "doctor", "--data", dir, "--deep")

		replaceDir(t, dir, backup)
		requireCLI(t, exitOK, "", "doctor", "--data", dir)
		requireCLI(t, exitOK, "start the broker", "recover-directory", "--data", dir, "--set", smallJournal, "--yes")
		p.via, p.acked = startBroker(t, dir, flags...), backedUp
		requireCLI(t, exitUsage, "--yes", "cluster", "confirm-recovery", "-b", p.via.address())
		requireCLI(t, exitOK, "confirm-recovery", "cluster", "status", "-b", p.via.address())
		p.run("cluster", "confirm-recovery", "--yes")
		requireCLI(t, exitOK, "nothing to confirm", "cluster", "confirm-recovery", "-b", p.via.address())
		p.verify()
		p.wantValues(unread, "consume", "orders", "--group", "shop", "-e")
	}
}

// The restored node has the only replica of one topic, and a stale replica of another.
func TestRestoreOneNodeOfACluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, shortSessions, smallJournal, "min.insync.replicas=2").start(1, 2, 3)
	p := newProcedure(t, c.node(1))
	p.run("topic", "create", "orders")
	p.run("topic", "create", "lone", "-r", "1")
	p.run("cluster", "reassign", "lone", "--to", "3", "--yes")
	p.produce("orders")
	backedUp := p.produce("lone")
	c.stop(3)
	backup := copyDir(t, c.dataDir(3))
	c.start(3)
	p.await("cluster", "status")
	p.produce("orders")
	p.produce("lone")
	c.kill(1, 2, 3)

	replaceDir(t, c.dataDir(3), backup)
	p.via, p.acked["lone"] = c.start(1, 2).start(3).node(1), backedUp
	p.await("cluster", "status")
	p.produce("lone")
	p.verify()
	p.run("cluster", "reassign", "orders", "--to", "3", "-r", "1", "--allow", "min-isr", "--yes")
	p.verify()
}

func TestDumpAndReload(t *testing.T) {
	t.Parallel()
	p := newProcedure(t, startBroker(t, t.TempDir(), setFlags(smallJournal)...))
	records := append(makeRecords("order", 300), &kgo.Record{Key: []byte("tombstone")}, &kgo.Record{Value: []byte{}},
		&kgo.Record{Key: []byte{0xff, 0}, Value: []byte("\xfe\n"), Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte{0x80}}}})
	for _, topic := range []string{"orders", "orders-copy"} {
		p.run("topic", "create", topic, "--partitions", "3")
	}
	producer := newClient(t, p.via, kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	must(t, producer.ProduceSync(testContext(t), records...).FirstErr())

	dump := p.fileWith(p.run("consume", "orders", "-e", "--output", "json"))
	p.run("produce", "orders-copy", "--input", "json", "--keep-partitions", "-f", dump, "-q")

	var copied []*kgo.Record
	for consumer, ctx := newClient(t, p.via, kgo.ConsumeTopics("orders-copy")), testContext(t); len(copied) < len(records); {
		copied = append(copied, pollRecords(t, ctx, consumer)...)
	}
	describe := func(records []*kgo.Record) (lines []string) {
		for _, r := range records {
			lines = append(lines, fmt.Sprintf("%d %d %d %#v %#v %#v", r.Partition, r.Offset, r.Timestamp.UnixMilli(), r.Key, r.Value, r.Headers))
		}
		return slices.Sorted(slices.Values(lines))
	}
	want := describe(records)
	if got := slices.DeleteFunc(describe(copied), func(line string) bool { return slices.Contains(want, line) }); len(got) > 0 {
		t.Errorf("%d reloaded records differ from their originals:\n%s", len(got), strings.Join(got[:min(5, len(got))], "\n"))
	}
}

func TestRestoreAWholeCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, shortSessions, smallJournal, "min.insync.replicas=2").start(1, 2, 3)
	p := newProcedure(t, c.node(1))
	backedUp := p.produce("orders")
	c.stop(1, 2, 3)
	backup := copyDir(t, c.dir)
	p.via = c.start(1, 2, 3).node(1)
	p.produce("orders")
	c.kill(1, 2, 3)

	replaceDir(t, c.dir, backup)
	requireCLI(t, exitOK, "start node 1 first", "recover-directory", "--config", c.configFile(1), "--yes", c.dataDir(2), c.dataDir(3))
	p.via, p.acked["orders"] = c.start(1).start(2, 3).node(1), backedUp
	p.run("cluster", "voter", "add", "2")
	p.run("cluster", "voter", "add", "3")
	p.run("cluster", "confirm-recovery", "--yes")
	p.await("cluster", "status")
	p.produce("orders")
	p.verify()
}
