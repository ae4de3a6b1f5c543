package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// writeClusterConfigs writes a server.properties for each of three nodes, and returns the files.
func writeClusterConfigs(t testing.TB, dir string) (files []string) {
	t.Helper()
	ports := freePorts(t, 6)
	for i := range 3 {
		text := fmt.Sprintf(`process.roles=broker,controller
node.id=%d
controller.quorum.voters=1@localhost:%d,2@localhost:%d,3@localhost:%d
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://localhost:%d,CONTROLLER://localhost:%d
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs=%s
# so that the test need not wait for long
broker.session.timeout.ms=1500
broker.heartbeat.interval.ms=300
`, i+1, ports[0], ports[1], ports[2], ports[3+i], ports[i], filepath.ToSlash(filepath.Join(dir, fmt.Sprint("data", i+1))))
		file := filepath.Join(dir, fmt.Sprintf("server%d.properties", i+1))
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}

// launchNode starts a cluster node without waiting for it to be ready.
func launchNode(t testing.TB, file string) *broker {
	t.Helper()
	b := &broker{readyFile: filepath.Join(t.TempDir(), "ready")}
	b.process = startCLI(t, "start", "--config", file, "--ready-file", b.readyFile)
	return b
}

// TestRealCluster runs a three-process cluster and repeatedly kills a topic's leader while records
// are produced with acks=all. Every acknowledged record must be stored exactly once.
func TestRealCluster(t *testing.T) {
	t.Parallel()
	files := writeClusterConfigs(t, t.TempDir())
	var nodes []*broker
	for _, file := range files {
		nodes = append(nodes, launchNode(t, file))
	}
	var addresses []string
	for _, n := range nodes {
		n.waitReady(t, time.Now())
		addresses = append(addresses, n.address())
	}
	c := newClient(t, nodes[0], kgo.SeedBrokers(addresses...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	admin := kadm.NewClient(c)
	if _, err := admin.CreateTopic(testContext(t), 1, -1, nil, "orders"); err != nil {
		t.Fatal(err)
	}
	leader := func() int {
		for start := time.Now(); time.Since(start) < waitTimeout; pollSleep() {
			topics, err := admin.ListTopics(testContext(t), "orders")
			if err != nil || topics["orders"].Err != nil {
				continue
			}
			p := topics["orders"].Partitions[0]
			if p.Leader > 0 && len(p.ISR) == 3 {
				return int(p.Leader) - 1
			}
		}
		t.Fatal("the replicas are not all in sync")
		return 0
	}
	var acked []string
	var lock sync.Mutex
	next := 0
	write := func(count int) *sync.WaitGroup {
		var all sync.WaitGroup
		for range count {
			value := fmt.Sprint("v", next)
			next++
			all.Add(1)
			c.Produce(testContext(t), &kgo.Record{Topic: "orders", Value: []byte(value)}, func(_ *kgo.Record, err error) {
				defer all.Done()
				if err != nil {
					t.Errorf("%s: %v", value, err)
					return
				}
				lock.Lock()
				acked = append(acked, value)
				lock.Unlock()
			})
		}
		return &all
	}
	for range 3 {
		write(100).Wait()
		at := leader()
		under := write(500) // in flight when the leader dies
		nodes[at].kill()
		write(100).Wait()
		under.Wait()
		nodes[at] = launchNode(t, files[at])
		nodes[at].waitReady(t, time.Now())
	}
	leader()
	seen := make(map[string]int)
	for _, r := range consumeRecords(t, nodes[0], "orders", kgo.NewOffset().AtStart(), len(acked)) {
		seen[string(r.Value)]++
	}
	for _, value := range acked {
		if seen[value] != 1 {
			t.Errorf("%s was acknowledged, but is stored %d times", value, seen[value])
		}
	}
	if len(acked) != next {
		t.Errorf("%d of %d records were acknowledged", len(acked), next)
	}
	// A group resumes from its committed offsets after its coordinator is killed.
	member := func(want int) (values []string) {
		c := newClient(t, nodes[0], kgo.SeedBrokers(addresses...), kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit())
		defer c.Close()
		for ctx := testContext(t); len(values) < want; {
			fetches := c.PollFetches(ctx)
			if ctx.Err() != nil {
				t.Fatalf("the group has read %d records of %d: %v", len(values), want, fetches.Errors())
			}
			fetches.EachRecord(func(r *kgo.Record) { values = append(values, string(r.Value)) })
		}
		if err := c.CommitUncommittedOffsets(testContext(t)); err != nil {
			t.Fatal(err)
		}
		return values
	}
	member(len(acked))
	coordinator := admin.FindGroupCoordinators(testContext(t), "readers")["readers"]
	if coordinator.Err != nil {
		t.Fatal(coordinator.Err)
	}
	at := int(coordinator.NodeID) - 1
	nodes[at].kill()
	before := next
	write(10).Wait()
	if got := member(10); got[0] != fmt.Sprint("v", before) {
		t.Errorf("the group resumed at %s", got[0])
	}
	nodes[at] = launchNode(t, files[at])
	nodes[at].waitReady(t, time.Now())
	for i, n := range nodes {
		n.stop(t)
		if output := n.stderr(); strings.Contains(output, "failed") || strings.Contains(output, "refusing") || strings.Contains(output, "rejecting") {
			t.Errorf("node %d said:\n%s", i+1, output)
		}
	}
}
