package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// recoveryCluster is three processes, numbered from 1, whose quorum a test breaks.
type recoveryCluster struct {
	t       *testing.T
	dir     string
	configs []string
	nodes   [4]*broker
	records []*kgo.Record // of the topic orders
}

func newRecoveryCluster(t *testing.T) *recoveryCluster {
	dir := t.TempDir()
	return &recoveryCluster{t: t, dir: dir, configs: writeClusterConfigs(t, dir)}
}

// dedicateController makes node 1 the only controller, and the others brokers.
func (c *recoveryCluster) dedicateController() {
	for i, file := range c.configs {
		unwanted := `,2@.*|,controller|,CONTROLLER://.*`
		if i == 0 {
			unwanted = `,2@.*|broker,|PLAINTEXT://[^,]*,`
		}
		c.must(os.WriteFile(file, regexp.MustCompile(unwanted).ReplaceAll([]byte(readFile(file)), nil), 0o600))
	}
}

func (c *recoveryCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *recoveryCluster) data(id int) string { return filepath.Join(c.dir, fmt.Sprint("data", id)) }

func (c *recoveryCluster) start(ids ...int) {
	c.t.Helper()
	for _, id := range ids {
		c.nodes[id] = launchNode(c.t, c.configs[id-1])
	}
	for _, id := range ids {
		c.nodes[id].waitReady(c.t, time.Now())
	}
}

func (c *recoveryCluster) stop(ids ...int) {
	for _, id := range ids {
		c.nodes[id].stop(c.t)
	}
}

// run runs a command, and checks its exit code and a part of its output.
func (c *recoveryCluster) run(wantCode int, want string, args ...string) {
	c.t.Helper()
	if stdout, stderr, code := runCLI(c.t, args...); code != wantCode || !strings.Contains(stdout+stderr, want) {
		c.t.Fatalf("%q: got exit code %d, want %d and %q:\n%s%s", args, code, wantCode, want, stdout, stderr)
	}
}

func (c *recoveryCluster) recoverQuorum(wantCode int, want string, args ...string) {
	c.t.Helper()
	c.run(wantCode, want, append([]string{"recover-quorum", "--config", c.configs[0]}, args...)...)
}

// produceAndVerify appends 2,000 records, and reads back all that were ever appended.
func (c *recoveryCluster) produceAndVerify() {
	c.t.Helper()
	client := newClient(c.t, c.nodes[2], kgo.DefaultProduceTopic("orders"))
	defer client.Close()
	records := makeRecords(fmt.Sprint(len(c.records)), 2000)
	c.must(client.ProduceSync(testContext(c.t), records...).FirstErr())
	c.records = append(c.records, records...)
	requireSameRecords(c.t, c.records, consumeRecords(c.t, c.nodes[2], "orders", kgo.NewOffset().AtStart(), len(c.records)))
}

func (c *recoveryCluster) createOrders(replicas string) {
	c.run(0, "", "topic", "create", "orders", "-r", replicas, "-b", c.nodes[2].address())
	c.produceAndVerify()
}

func TestRecoverQuorumAfterLosingTheMajority(t *testing.T) {
	t.Parallel()
	c := newRecoveryCluster(t)
	c.start(1, 2, 3)
	c.createOrders("3")
	c.recoverQuorum(1, "stop all nodes first", "--yes")
	for _, n := range c.nodes[1:] {
		n.kill()
	}
	c.must(os.RemoveAll(c.data(2)))
	c.must(os.RemoveAll(c.data(3)))
	c.recoverQuorum(1, "not a data directory", "--yes", c.data(2))
	c.recoverQuorum(0, "broker 2 was not compared", "--yes")
	c.start(1)
	c.start(2, 3)
	for _, id := range []string{"2", "3"} {
		c.run(0, "", "cluster", "voter", "add", id, "-b", c.nodes[1].address())
	}
	c.produceAndVerify()
	waitFor(t, c.nodes[1].process, "a healthy cluster", func() bool {
		_, _, code := runCLI(t, "cluster", "status", "-b", c.nodes[1].address())
		return code == 0
	})
	c.stop(1)
	c.produceAndVerify()
}

// With one restart after the backup, the restored controller reuses the brokers' epoch. With two, it
// leads an older one.
func TestRecoverQuorumAfterRestoringTheController(t *testing.T) {
	t.Parallel()
	for restarts := 1; restarts <= 2; restarts++ {
		c := newRecoveryCluster(t)
		c.dedicateController()
		c.start(1, 2, 3)
		backup := filepath.Join(c.dir, "backup")
		for i := range restarts {
			if c.stop(1); i == 0 {
				c.must(os.CopyFS(backup, os.DirFS(c.data(1))))
			}
			c.start(1)
		}
		c.createOrders("2")
		c.stop(2, 3, 1)
		c.must(os.RemoveAll(c.data(1)))
		c.must(os.Rename(backup, c.data(1)))
		c.start(1)
		for _, file := range c.configs[1:] {
			c.run(1, "barnabas recover-quorum", "start", "--config", file)
		}
		c.stop(1)

		c.recoverQuorum(0, "orders-0 on node 2, with 2000 offsets", "--dry-run", "--from", c.data(1), c.data(2))
		c.recoverQuorum(2, "lost: metadata offsets", c.data(2), c.data(3)) // not confirmed
		c.recoverQuorum(0, "with the metadata of node", "--yes", c.data(2), c.data(3))
		archives, err := filepath.Glob(filepath.Join(c.data(1), "metadata-before-*.tar"))
		if c.must(err); len(archives) != 1 || !strings.Contains(readFile(archives[0]), "node-1/00000000000000000000.log") {
			t.Fatalf("archives: got %q, want one with the controller's log", archives)
		}
		c.start(1, 2, 3)
		c.produceAndVerify()
	}
}

// The restored controller runs alone until its log is longer than the brokers'.
func TestRecoverQuorumAsksWhichHistoryToKeep(t *testing.T) {
	t.Parallel()
	c := newRecoveryCluster(t)
	c.dedicateController()
	c.start(1, 2, 3)
	backup := filepath.Join(c.dir, "backup")
	c.stop(1)
	c.must(os.CopyFS(backup, os.DirFS(c.data(1))))
	c.start(1)
	c.createOrders("2")
	c.stop(2, 3, 1)
	c.must(os.RemoveAll(c.data(1)))
	c.must(os.Rename(backup, c.data(1)))
	for plan := ""; !strings.Contains(plan, "with the metadata of node 1"); {
		c.start(1) // appends a record
		c.stop(1)
		var code int
		if plan, _, code = runCLI(t, "recover-quorum", "--config", c.configs[0], "--dry-run", c.data(2), c.data(3)); code != 0 {
			t.Fatalf("--dry-run: got exit code %d, want 0", code)
		}
	}
	c.recoverQuorum(2, "choose the one to keep with --from", "--yes", c.data(2), c.data(3))
	c.recoverQuorum(0, "with the metadata of node 2", "--yes", "--from", c.data(2), c.data(3))
	c.start(1, 2, 3)
	c.produceAndVerify()
}

func TestRecoverQuorumOfACorruptSoleVoter(t *testing.T) {
	t.Parallel()
	c := newRecoveryCluster(t)
	c.dedicateController()
	c.start(1, 2, 3)
	c.createOrders("2")
	for i := range 30 { // the journal can restore the last block of a log, so there must be several
		c.run(0, "", "topic", "create", fmt.Sprint("filler", i), "-b", c.nodes[2].address())
	}
	c.stop(2, 3, 1)
	path := filepath.Join(c.data(1), "__cluster_metadata-0", "00000000000000000000.log")
	content := []byte(readFile(path))
	content[strings.Index(string(content), "orders")] ^= 1
	c.must(os.WriteFile(path, content, 0o600))
	c.run(6, "barnabas recover-quorum", "doctor", "--data", c.data(1))
	c.run(1, "barnabas recover-quorum", "start", "--config", c.configs[0])
	c.recoverQuorum(0, "the metadata of node 1 is unreadable", "--yes", c.data(2), c.data(3))
	c.start(1, 2, 3)
	c.produceAndVerify()
}

func TestRecoverQuorumFromBrokersAlone(t *testing.T) {
	t.Parallel()
	c := newRecoveryCluster(t)
	c.dedicateController()
	c.start(1, 2, 3)
	c.createOrders("2")
	c.stop(2, 3, 1)
	c.must(os.RemoveAll(c.data(1)))
	c.recoverQuorum(1, "no readable metadata", "--yes")
	c.run(2, "does not include controller", "recover-quorum", "--config", c.configs[1])
	c.recoverQuorum(0, "nothing in these directories is lost", "--yes", c.data(2), c.data(3))
	c.start(1, 2, 3)
	c.produceAndVerify()
}
