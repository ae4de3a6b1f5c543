//go:build e2e

package e2e

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Every disk is replaced in turn, so each record and offset that remains was copied to a new one.
func TestReplaceEveryDisk(t *testing.T) {
	t.Parallel()
	c := newCluster(t, append(quickGroups, shortSessions, smallJournal, "min.insync.replicas=2")...).start(1, 2, 3)
	p := newProcedure(t, c.node(1))
	p.produce("orders")
	p.run("consume", "orders", "--group", "shop", "-n", "100")
	for id := int32(1); id <= 3; id++ {
		c.kill(id)
		must(t, os.RemoveAll(c.dataDir(id)))
		p.via = c.start(id).node(id)
		p.produce("orders")
		waitFor(t, c, "a healthy cluster with three voters", func() bool {
			status, _, code := runCLI(t, "cluster", "status", "--output", "json", "-b", p.via.address())
			return code == exitOK && strings.Count(status, `{"voter":`) == 3
		})
	}
	p.verify()
	p.wantValues(p.acked["orders"][100:], "consume", "orders", "--group", "shop", "-e")
}

// Broker 3 has the last in-sync replica, and returns after the unclean election.
func TestElectUncleanlyAndRecoverTheRecords(t *testing.T) {
	t.Parallel()
	expectAlarms(t, `DATA LOSS|unclean|were set aside`)
	c := newCluster(t, shortSessions, smallJournal).start(1, 2, 3)
	p := newProcedure(t, c.node(1))
	p.run("topic", "create", "orders", "-r", "2")
	p.run("cluster", "reassign", "orders", "--to", "2,3", "--yes")
	kept := p.produce("orders")
	c.stop(2)
	lost := p.produce("orders")
	c.stop(3)
	c.start(2)

	loss := fmt.Sprintf("orders[0] loses any records from offset %d on if broker 2 is elected", len(kept))
	waitFor(t, c, "the command shows the loss before it asks", func() bool {
		_, stderr, code := runCLI(t, "cluster", "elect", "--unclean", "-b", p.via.address())
		return code == exitUsage && strings.Contains(stderr, loss)
	})
	p.await("cluster", "elect", "orders:0", "--unclean", "--yes")
	p.acked["orders"] = kept
	p.produce("orders")
	c.start(3)
	p.await("cluster", "status")

	var item struct{ Name, Kind string }
	list := []string{"quarantine", "list", "--data", c.dataDir(3), "--output", "json"}
	must(t, json.Unmarshal([]byte(requireCLI(t, exitOK, `"kind":"committed"`, list...)), &item))
	exported := requireCLI(t, exitOK, "", "quarantine", "export", item.Name, "--data", c.dataDir(3), "--output", "records")
	p.run("produce", "recovered", "--input", "json", "-f", p.fileWith(exported))
	p.acked["recovered"] = lost
	requireCLI(t, exitOK, "", "quarantine", "discard", item.Name, "--data", c.dataDir(3), "--yes")
	if left := requireCLI(t, exitOK, "", list...); left != "" {
		t.Errorf("set aside after the discard: got %s, want nothing", left)
	}
	p.verify()
}

// Both replicas start on a wrong data path, and then on their own again.
func TestReturnFromAWrongDataPath(t *testing.T) {
	t.Parallel()
	expectAlarms(t, `orders-0 has no leader`)
	c := newRecoveryCluster(t)
	c.dedicateController()
	c.start(1, 2, 3)
	c.createOrders("2")
	c.stop(2, 3)
	for _, id := range []int32{2, 3} {
		must(t, os.Rename(c.dataDir(id), c.dataDir(id)+".own"))
	}
	c.start(2, 3)
	requireCLI(t, exitViolation, "orders", "cluster", "status", "-b", c.node(2).address())
	for _, id := range []int32{2, 3} {
		c.stop(id)
		replaceDir(t, c.dataDir(id), c.dataDir(id)+".own")
		c.start(id)
	}
	c.produceAndVerify()
}

// The commands that free space work on a full disk, and remove only what they name. An injected
// fault does not end when files are removed, so the test ends it.
func TestFreeAFullDisk(t *testing.T) {
	t.Parallel()
	expectAlarms(t, `is full`)
	p := newProcedure(t, startBroker(t, t.TempDir(), "--faults", "--set", smallJournal))
	for _, topic := range []string{"orders", "clicks", "old-orders"} {
		p.produce(topic)
	}
	fault := []string{"fault", "add", "--process", fmt.Sprint(p.via.Cmd.Process.Pid)}
	requireCLI(t, exitOK, "", slices.Concat(fault, []string{"disk=full"})...)
	var incompressible strings.Builder
	for incompressible.Len() < 4<<20 {
		incompressible.WriteString(rand.Text() + rand.Text() + "\n")
	}
	filler := startCLI(t, "produce", "old-orders", "-b", p.via.address(), "-f", p.fileWith(incompressible.String()))
	waitFor(t, p.via, "the report of the full disk", func() bool { return strings.Contains(p.via.stderr(), "is full") })
	filler.Kill()

	p.run("topic", "size")
	p.run("topic", "alter", "orders", "--set", "retention.ms=3600000", "--yes")
	p.run("topic", "trim", "clicks", "--to", "100", "--yes")
	p.run("topic", "delete", "old-orders", "--yes")
	p.acked["clicks"] = p.acked["clicks"][100:]
	delete(p.acked, "old-orders")
	p.verify()

	requireCLI(t, exitOK, "", slices.Concat(fault, []string{"heal"})...)
	p.produce("orders")
	p.verify()
}

// The only broker loses meta.properties after a crash, and has it corrupted after a clean stop.
func TestRebuildMetaProperties(t *testing.T) {
	t.Parallel()
	expectAlarms(t, `meta\.properties`)
	dir := t.TempDir()
	p := newProcedure(t, startBroker(t, dir))
	file := filepath.Join(dir, "meta.properties")
	refusal := func() string {
		b := launchBroker(t, dir)
		if code := b.waitExit(t); code == exitOK {
			t.Fatalf("exit code: got %d, want a failure", code)
		}
		return b.stderr()
	}
	rebuild := func(version string) {
		must(t, os.Remove(file))
		advice := refusal()
		lines := regexp.MustCompile(`(directory\.id=[\w-]+), (` + version + `)`).FindStringSubmatch(advice)
		if lines == nil {
			t.Fatalf("advice: got %s, want directory.id and %s", advice, version)
		}
		must(t, os.WriteFile(file, []byte(lines[1]+"\n"+lines[2]+"\nnode.id=1\ncluster.id=any\n"), 0o600))
		p.via = startBroker(t, dir)
		p.produce("orders")
		p.verify()
	}
	p.produce("orders")
	p.via.Kill()
	rebuild("version=2")

	p.via.stop(t)
	must(t, os.WriteFile(file, []byte(readFile(file)[:20]), 0o600))
	if advice := refusal(); !strings.Contains(advice, "move it aside") {
		t.Fatalf("advice: got %s, want it to move the file aside", advice)
	}
	rebuild("version=1")
}
