//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/objectstore/s3test"
)

// describedPartition is a tiered topic's partition in the output of topic describe.
type describedPartition struct {
	Leader int
	End    int64
	Tiered struct {
		LocalStart int64 `json:"local_start"`
		TieredEnd  int64 `json:"tiered_end"`
		Bytes      int64 `json:"remote_bytes"`
	}
}

// awaitOrders describes the topic "orders" until its first partition satisfies the condition.
func awaitOrders(t *testing.T, b *broker, what string, condition func(describedPartition) bool) (p describedPartition) {
	t.Helper()
	waitFor(t, b, what, func() bool {
		var topic struct{ Partitions []describedPartition }
		stdout, _, _ := runCLI(t, "topic", "describe", "orders", "--output", "json", "-b", b.address())
		if json.NewDecoder(strings.NewReader(stdout)).Decode(&topic) != nil || len(topic.Partitions) == 0 {
			return false
		}
		p = topic.Partitions[0]
		return condition(p)
	})
	return p
}

// TestTieredRestore loses all disks of a cluster that has had a failover, while one committed and
// one aborted transaction are uploaded without their markers. The store is a directory, unless a
// real S3 server is given.
func TestTieredRestore(t *testing.T) {
	t.Parallel()
	const fast = "remote.log.manager.task.interval.ms=20"
	url, credentials := "file://"+filepath.ToSlash(t.TempDir()), ""
	if os.Getenv(s3test.EndpointVariable) != "" {
		proxy := newStoreProxy(t)
		url = proxy.url
		credentials = strings.Join(slices.DeleteFunc(proxy.configs(), func(c string) bool { return !strings.Contains(c, ".s3.") }), "\n")
	}
	tiered := fmt.Sprintf("remote.log.storage.system.enable=true\nremote.log.storage.url=%s\n%s\n", url, credentials)
	lost := newCluster(t, shortSessions, tiered, fast, "transaction.state.log.num.partitions=1").start(1, 2, 3)
	nodes := lost.nodes
	client := func(b *broker, options ...kgo.Opt) *kgo.Client {
		c, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.address()), kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0),
			kgo.MetadataMinAge(10*time.Millisecond), kgo.RecordDeliveryTimeout(waitTimeout),
			kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))...)
		must(t, err)
		t.Cleanup(c.Close)
		return c
	}
	var want []string
	produce := func(c *kgo.Client, value string) {
		t.Helper()
		must(t, c.ProduceSync(testContext(t), kgo.StringRecord(value)).FirstErr())
		if !strings.HasPrefix(value, "aborted") {
			want = append(want, value)
		}
	}
	begin := func(b *broker, value string) *kgo.Client {
		c := client(b, kgo.TransactionalID(value))
		must(t, c.BeginTransaction())
		produce(c, value)
		return c
	}
	end := func(c *kgo.Client, outcome kgo.TransactionEndTry) { must(t, c.EndTransaction(testContext(t), outcome)) }
	isTiered := func(p describedPartition) bool { return p.End > 0 && p.Tiered.TieredEnd == p.End }

	createTopic(t, nodes[0], "orders", 1, 3, "remote.storage.enable=true", "local.retention.ms=1")
	end(begin(nodes[0], "committed"), kgo.TryCommit)
	end(begin(nodes[0], "aborted"), kgo.TryAbort)
	leader := awaitOrders(t, nodes[0], "the first upload", isTiered).Leader
	nodes[leader-1].stop(t)
	survivor := nodes[leader%3]
	produce(client(survivor), "after the failover")
	// The third transaction holds back the last stable offset, so the markers are never uploaded.
	committed, aborted := begin(survivor, "committed without its marker"), begin(survivor, "aborted without its marker")
	begin(survivor, "aborted by the loss")
	end(committed, kgo.TryCommit)
	end(aborted, kgo.TryAbort)
	awaitOrders(t, survivor, "the second upload", func(p describedPartition) bool { return p.Tiered.TieredEnd == 7 })
	lost.kill(1, 2, 3)
	must(t, os.RemoveAll(lost.dir))

	dir, config := filepath.Join(t.TempDir(), "restored"), writeConfig(t, "transaction.state.log.num.partitions=1\n%s", credentials)
	stdout, stderr, code := runCLI(t, "restore", "--from", url, "--data", dir, "--config", config, "--set", fast)
	_, command, _ := strings.Cut(stdout, " start --data "+dir)
	if code != 0 || command == "" || !strings.Contains(stdout, "orders: 1 committed transaction ended after the last upload") {
		t.Fatalf("exit %d:\n%s%s", code, stdout, stderr)
	}
	b := startBroker(t, dir, strings.Fields(strings.ReplaceAll(command, "'", ""))...)
	requireCLI(t, exitOK, "will now", "cluster", "confirm-recovery", "--take-over-store", "--yes", "-b", b.address())
	end(begin(b, "aborted after the restore"), kgo.TryAbort)
	end(begin(b, "committed"), kgo.TryCommit)
	produce(client(b), "last")
	check := func(b *broker) {
		t.Helper()
		c, ctx := client(b, kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted())), testContext(t)
		var got []string
		for !slices.Contains(got, "last") {
			for _, r := range pollRecords(t, ctx, c) {
				got = append(got, string(r.Value))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	check(b)
	awaitOrders(t, b, "the eviction of the new records", func(p describedPartition) bool { return p.End > minOffsetGap && p.Tiered.LocalStart == p.End })
	b.Kill()

	// The restored cluster can be restored again, and a new broker can take over its partition.
	dir = filepath.Join(t.TempDir(), "again")
	if stdout, stderr, code = runCLI(t, "restore", "--from", url, "--data", dir, "--config", config); code != 0 {
		t.Fatalf("exit %d:\n%s%s", code, stdout, stderr)
	}
	ports := freePorts(t, 3)
	tiered += "controller.listener.names=CONTROLLER\nremote.log.manager.task.interval.ms=3600000\n"
	nodes = []*broker{
		launchNode(t, "%slog.dirs=%s\nlisteners=PLAINTEXT://localhost:%d,CONTROLLER://localhost:%d", tiered, dir, ports[0], ports[1]),
		launchNode(t, "%slog.dirs=%s\nlisteners=PLAINTEXT://localhost:%d\ncontroller.quorum.bootstrap.servers=localhost:%d\n"+
			"node.id=2\nprocess.roles=broker", tiered, t.TempDir(), ports[2], ports[1]),
	}
	for _, n := range nodes {
		n.waitReady(t)
	}
	requireCLI(t, exitOK, "will now", "cluster", "confirm-recovery", "--take-over-store", "--yes", "-b", nodes[0].address())
	// With that task interval, only the description makes the leader list the partition.
	awaitOrders(t, nodes[0], "the remote size", func(p describedPartition) bool { return p.Tiered.Bytes > 0 })
	_, err := kadm.NewClient(client(nodes[0])).AlterPartitionAssignments(testContext(t), kadm.AlterPartitionAssignmentsReq{"orders": {0: {2}}})
	must(t, err)
	awaitOrders(t, nodes[0], "the reassignment", func(p describedPartition) bool { return p.Leader == 2 })
	check(nodes[1])
}
