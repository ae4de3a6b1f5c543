//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// restoreToThreeNodes returns a stopped cluster that was restored from a backup. The topic "orders"
// has three replicas and a transaction that was open at the cut, and "single" is only on node 3.
func restoreToThreeNodes(t *testing.T) (*cluster, *procedure) {
	c := newCluster(t, shortSessions, smallJournal, "min.insync.replicas=2", "transaction.state.log.num.partitions=1").start(1, 2, 3)
	p, backups := newProcedure(t, c.node(1)), filepath.Join(t.TempDir(), "backups")
	c.createTopic("orders", 1, 3)
	single := kmsg.NewCreateTopicsRequestTopic()
	single.Topic, single.NumPartitions, single.ReplicationFactor = "single", -1, -1
	single.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{3}}}
	create := &kmsg.CreateTopicsRequest{TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{single}}
	_, err := create.RequestWith(testContext(t), c.client())
	must(t, err)
	c.await("the topics have leaders", hasLeader, "orders", "single")
	p.produce("single")
	open, err := kgo.NewClient(kgo.SeedBrokers(c.seeds...), kgo.TransactionalID("open"))
	must(t, err)
	defer open.Close()
	must(t, open.BeginTransaction())
	must(t, open.ProduceSync(testContext(t), &kgo.Record{Topic: "orders", Value: []byte("aborted")}).FirstErr())
	p.produce("orders")
	p.run("backup", "--to", backups)
	c.kill(1, 2, 3)
	flags := []string{"--point", "latest", "--brokers", "1,2,3"}
	for id := int32(1); id <= 3; id++ {
		must(t, os.RemoveAll(c.dataDir(id)))
		output := requireCLI(t, exitOK, "--join", append([]string{"restore", "--from", backups, "--config", c.configFile(id)}, flags...)...)
		flags = strings.Fields(strings.SplitN(output[strings.Index(output, "--point"):], "\n", 2)[0])
	}
	return c, p
}

func hasLeader(p kadm.PartitionDetail) bool { return p.Leader >= 0 }

// Node 3 is first absent, then runs on an empty directory, and at last on its restored one.
func TestOnlyRestoredReplicasLead(t *testing.T) {
	t.Parallel()
	expectAlarms(t, `single-0 has no leader`)
	c, p := restoreToThreeNodes(t)
	restored := c.dataDir(3) + ".restored"
	must(t, os.Rename(c.dataDir(3), restored))

	p.via = c.start(1, 2).node(1)
	p.await("consume", "orders", "-e") // the second replica may still be joining the ISR
	p.wantValues(p.acked["orders"], "consume", "orders", "-e", "--read-committed")

	c.start(3)
	c.await("the empty replica has caught up", isInSync, "orders")
	topics, err := kadm.NewClient(c.client()).ListTopics(testContext(t), "single")
	must(t, err)
	if leader := topics["single"].Partitions[0].Leader; leader >= 0 {
		t.Fatalf("the empty replica on node %d leads\n%s", leader, c.stderr())
	}
	if stdout, stderr, code := runCLI(t, "cluster", "status", "-b", p.via.address()); code == exitOK {
		t.Errorf("cluster status exits with 0: %s%s", stdout, stderr)
	}

	c.stop(3)
	replaceDir(t, c.dataDir(3), restored)
	c.start(3).await("the restored replica leads", hasLeader, "single")
	p.wantValues(p.acked["single"], "consume", "single", "-e")
}
