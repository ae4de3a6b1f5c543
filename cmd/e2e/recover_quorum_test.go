//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// recoveryCluster is a cluster whose quorum a test breaks.
type recoveryCluster struct {
	*cluster
	t       *testing.T
	records []*kgo.Record // of the topic orders
}

func newRecoveryCluster(t *testing.T) *recoveryCluster {
	return &recoveryCluster{cluster: newCluster(t, shortSessions, smallJournal), t: t}
}

// dedicateController makes node 1 the only controller, and the others brokers.
func (c *recoveryCluster) dedicateController() {
	for id := int32(1); id <= 3; id++ {
		unwanted := `,2@.*|,controller|,CONTROLLER://.*`
		if id == 1 {
			unwanted = `,2@.*|broker,|PLAINTEXT://[^,]*,`
		}
		editFile(c.t, c.configFile(id), func(p []byte) []byte { return regexp.MustCompile(unwanted).ReplaceAll(p, nil) })
	}
}

func (c *recoveryCluster) recoverQuorum(wantCode int, want string, args ...string) {
	c.t.Helper()
	requireCLI(c.t, wantCode, want, append([]string{"recover-quorum", "--config", c.configFile(1)}, args...)...)
}

// produceAndVerify appends 2,000 records, and reads back all that were ever appended.
func (c *recoveryCluster) produceAndVerify() {
	c.t.Helper()
	client := newClient(c.t, c.node(2), kgo.DefaultProduceTopic("orders"))
	defer client.Close()
	records := makeRecords(fmt.Sprint(len(c.records)), 2000)
	must(c.t, client.ProduceSync(testContext(c.t), records...).FirstErr())
	c.records = append(c.records, records...)
	requireSameRecords(c.t, c.records, consumeRecords(c.t, c.node(2), "orders", kgo.NewOffset().AtStart(), len(c.records)))
}

func (c *recoveryCluster) createOrders(replicas string) {
	requireCLI(c.t, 0, "", "topic", "create", "orders", "-r", replicas, "-b", c.node(2).address())
	c.produceAndVerify()
}

func TestRecoverQuorumAfterLosingTheMajority(t *testing.T) {
	t.Parallel()
	c := newRecoveryCluster(t)
	c.start(1, 2, 3)
	c.createOrders("3")
	c.recoverQuorum(1, "stop all nodes first", "--yes")
	c.kill(1, 2, 3)
	must(t, os.RemoveAll(c.dataDir(2)))
	must(t, os.RemoveAll(c.dataDir(3)))
	c.recoverQuorum(1, "not a data directory", "--yes", c.dataDir(2))
	c.recoverQuorum(0, "broker 2 was not compared", "--yes")
	c.start(1)
	c.launch(2, 3)
	for _, id := range []int32{2, 3} { // a node that fetches the metadata need not be ready yet
		waitFor(t, c.node(1), "a new voter", func() bool {
			_, stderr, code := runCLI(t, "cluster", "voter", "add", fmt.Sprint(id), "-b", c.node(1).address())
			if code != exitOK && !strings.Contains(stderr, "is not fetching") {
				t.Fatalf("voter add %d: exit %d\n%s", id, code, stderr)
			}
			return code == exitOK
		})
		c.node(id).waitReady(t)
	}
	requireCLI(t, 0, "will now delete", "cluster", "confirm-recovery", "--yes", "-b", c.node(1).address())
	c.produceAndVerify()
	waitFor(t, c.node(1), "a healthy cluster", func() bool {
		_, _, code := runCLI(t, "cluster", "status", "-b", c.node(1).address())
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
				must(t, os.CopyFS(backup, os.DirFS(c.dataDir(1))))
			}
			c.start(1)
		}
		c.createOrders("2")
		c.stop(2, 3, 1)
		must(t, os.RemoveAll(c.dataDir(1)))
		must(t, os.Rename(backup, c.dataDir(1)))
		c.start(1)
		for _, file := range []string{c.configFile(2), c.configFile(3)} {
			requireCLI(t, 1, "barnabas recover-quorum", "start", "--config", file)
		}
		c.stop(1)

		c.recoverQuorum(0, "orders-0 on node 2, with 2000 offsets", "--dry-run", "--from", c.dataDir(1), c.dataDir(2))
		c.recoverQuorum(2, "lost: metadata offsets", c.dataDir(2), c.dataDir(3)) // not confirmed
		c.recoverQuorum(0, "with the metadata of node", "--yes", c.dataDir(2), c.dataDir(3))
		archives, err := filepath.Glob(filepath.Join(c.dataDir(1), "metadata-before-*.tar"))
		if must(t, err); len(archives) != 1 || !strings.Contains(readFile(archives[0]), "node-1/00000000000000000000.log") {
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
	must(t, os.CopyFS(backup, os.DirFS(c.dataDir(1))))
	c.start(1)
	c.createOrders("2")
	c.stop(2, 3, 1)
	must(t, os.RemoveAll(c.dataDir(1)))
	must(t, os.Rename(backup, c.dataDir(1)))
	for plan := ""; !strings.Contains(plan, "with the metadata of node 1"); {
		c.start(1) // appends a record
		c.stop(1)
		var code int
		if plan, _, code = runCLI(t, "recover-quorum", "--config", c.configFile(1), "--dry-run", c.dataDir(2), c.dataDir(3)); code != 0 {
			t.Fatalf("--dry-run: got exit code %d, want 0", code)
		}
	}
	c.recoverQuorum(2, "choose the one to keep with --from", "--yes", c.dataDir(2), c.dataDir(3))
	c.recoverQuorum(0, "with the metadata of node 2", "--yes", "--from", c.dataDir(2), c.dataDir(3))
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
		requireCLI(t, 0, "", "topic", "create", fmt.Sprint("filler", i), "-b", c.node(2).address())
	}
	c.stop(2, 3, 1)
	path := filepath.Join(c.dataDir(1), "__cluster_metadata-0", "00000000000000000000.log")
	content := []byte(readFile(path))
	content[strings.Index(string(content), "orders")] ^= 1
	must(t, os.WriteFile(path, content, 0o600))
	requireCLI(t, 6, "barnabas recover-quorum", "doctor", "--data", c.dataDir(1))
	requireCLI(t, 1, "barnabas recover-quorum", "start", "--config", c.configFile(1))
	c.recoverQuorum(0, "the metadata of node 1 is unreadable", "--yes", c.dataDir(2), c.dataDir(3))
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
	must(t, os.RemoveAll(c.dataDir(1)))
	c.recoverQuorum(1, "no readable metadata", "--yes")
	requireCLI(t, 2, "does not include controller", "recover-quorum", "--config", c.configFile(2))
	c.recoverQuorum(0, "nothing in these directories is lost", "--yes", c.dataDir(2), c.dataDir(3))
	c.start(1, 2, 3)
	c.produceAndVerify()
}
