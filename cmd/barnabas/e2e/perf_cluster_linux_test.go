package e2e

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	clusterKills      = flag.Int("cluster.kills", 20, "how often BenchmarkRealCluster kills the leader of a partition")
	clusterPartitions = flag.Int("cluster.partitions", 5000, "how many partitions BenchmarkRealCluster creates")
)

// benchCluster is three broker processes on one machine, with default timeouts. Each is the
// preferred leader of one partition of the topic "orders".
type benchCluster struct {
	configFiles []string
	nodes       []*broker
	eager       *kgo.Client // retries every 20 ms, and so measures the cluster's share of a failover
	standard    *kgo.Client // has franz-go's default backoff and metadata age
	admin       *kadm.Client
}

func startBenchCluster(b *testing.B) *benchCluster {
	c := &benchCluster{configFiles: writeClusterConfigs(b, benchDir(b))}
	var addresses []string
	for _, file := range c.configFiles {
		text, _, _ := strings.Cut(readFile(file), "# so that")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
		c.nodes = append(c.nodes, launchNode(b, file))
	}
	for _, n := range c.nodes {
		n.waitReady(b, time.Now())
		addresses = append(addresses, n.address())
	}
	seeds, manual := kgo.SeedBrokers(addresses...), kgo.RecordPartitioner(kgo.ManualPartitioner())
	c.eager = newClient(b, c.nodes[0], seeds, manual, kgo.ProducerLinger(0),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))
	var err error
	if c.standard, err = kgo.NewClient(seeds, manual, kgo.AllowIdempotentProduceCancellation()); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(c.standard.Close)
	c.admin = kadm.NewClient(c.eager)
	if _, err := c.admin.CreateTopic(testContext(b), 3, 3, nil, "orders"); err != nil {
		b.Fatal(err)
	}
	return c
}

// failoverTimes holds the times from kill -9 to the next acknowledgement, for each client.
type failoverTimes struct{ eager, standard []time.Duration }

// killLeader kills the active controller or another broker, measures the failover of the partition
// that it leads, and returns the broker's index.
func (c *benchCluster) killLeader(b *testing.B, isController bool, times *failoverTimes) int {
	c.waitFor(b, "all replicas are in sync", 3, func(p kadm.PartitionDetail) bool { return len(p.ISR) == 3 })
	if _, err := c.admin.ElectLeaders(testContext(b), kadm.ElectPreferredReplica, nil); err != nil {
		b.Fatal(err)
	}
	victim, partition := c.controller(b), int32(0)
	if !isController {
		victim = victim%3 + 1
	}
	c.waitFor(b, "the preferred replicas lead", 3, func(p kadm.PartitionDetail) bool {
		if p.Leader == victim {
			partition = p.Partition
		}
		return p.Leader == p.Replicas[0]
	})
	produce := func(start time.Time) (took [2]time.Duration) {
		var all sync.WaitGroup
		for i, client := range []*kgo.Client{c.eager, c.standard} {
			ctx := testContext(b)
			all.Go(func() {
				if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Partition: partition}).FirstErr(); err != nil {
					b.Error(err)
				}
				took[i] = time.Since(start)
			})
		}
		all.Wait()
		return took
	}
	produce(time.Now())
	start := time.Now()
	c.nodes[victim-1].kill()
	took := produce(start)
	times.eager, times.standard = append(times.eager, took[0]), append(times.standard, took[1])
	return int(victim - 1)
}

// controller returns the ID of the active controller.
func (c *benchCluster) controller(b *testing.B) int32 {
	m := kmsg.NewPtrDescribeQuorumRequest()
	m.Topics = []kmsg.DescribeQuorumRequestTopic{{
		Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}},
	}}
	response, err := m.RequestWith(testContext(b), c.eager)
	if err != nil || len(response.Topics) != 1 || response.Topics[0].Partitions[0].LeaderID < 1 {
		b.Fatalf("DescribeQuorum: %+v, %v", response, err)
	}
	return response.Topics[0].Partitions[0].LeaderID
}

// formatPercentiles returns p50, p90 and the maximum in seconds, by the nearest-rank method.
func formatPercentiles(times []time.Duration) (text string) {
	slices.Sort(times)
	for _, percent := range []int{50, 90, 100} {
		text += fmt.Sprintf(" %5.2f", times[(len(times)*percent+99)/100-1].Seconds())
	}
	return text
}

// measureFailover kills leaders. Half of the kills each hit a cluster that has just started, and
// the others follow each other in one cluster, as soon as the last victim is in sync again.
func measureFailover(b *testing.B, c *benchCluster) {
	var times [4]failoverTimes
	for i := range *clusterKills {
		kind := i % len(times)
		if isController := kind%2 == 1; kind < 2 {
			c.restart(b, c.killLeader(b, isController, &times[kind]))
		} else {
			fresh := startBenchCluster(b)
			fresh.killLeader(b, isController, &times[kind])
			fresh.eager.Close()
			fresh.standard.Close()
			for _, n := range fresh.nodes {
				n.kill()
			}
		}
	}
	const row = "%-28s %5v %20s %20s\n"
	fmt.Printf("\nseconds from kill -9 of a leader to the next acknowledgement (p50, p90, max)\n"+row,
		"victim", "kills", "retry every 20 ms", "franz-go defaults")
	for kind, name := range []string{"broker", "controller", "broker, first seconds", "controller, first seconds"} {
		if t := times[kind]; len(t.eager) > 0 {
			fmt.Printf(row, name, len(t.eager), formatPercentiles(t.eager), formatPercentiles(t.standard))
		}
	}
}

// BenchmarkRealCluster measures the failover time after a leader is killed, and the cost of
// thousands of partitions with three replicas. Run it on an idle machine:
//
//	go test ./cmd/barnabas/e2e -run '^$' -bench '^BenchmarkRealCluster$' -benchtime 1x -timeout 30m
func BenchmarkRealCluster(b *testing.B) {
	c := startBenchCluster(b)
	measureFailover(b, c)

	start := time.Now()
	const topics = 10
	count := int32(*clusterPartitions / topics)
	for i := range topics {
		if _, err := c.admin.CreateTopic(testContext(b), count, 3, nil, fmt.Sprint("many-", i)); err != nil {
			b.Fatal(err)
		}
	}
	created := time.Since(start)
	c.waitFor(b, "all partitions are led", *clusterPartitions, func(p kadm.PartitionDetail) bool { return p.Leader > 0 && len(p.ISR) == 3 })
	fmt.Printf("%d partitions with three replicas: created after %v, led and in sync after %v\n", *clusterPartitions, created.Round(time.Millisecond), time.Since(start).Round(time.Millisecond))
	for i, n := range c.nodes {
		fmt.Printf("broker %d: %d MiB at most\n", i+1, procValue(b, n, "status", peakRSS)>>10)
	}
	start = time.Now()
	c.nodes[2].kill()
	c.waitFor(b, "others lead", *clusterPartitions, func(p kadm.PartitionDetail) bool { return p.Leader > 0 && p.Leader != 3 })
	fmt.Printf("after kill -9 of one broker others lead all of them after %v\n", time.Since(start).Round(time.Millisecond))
	start = time.Now()
	c.restart(b, 2)
	c.waitFor(b, "all replicas are in sync", *clusterPartitions, func(p kadm.PartitionDetail) bool { return len(p.ISR) == 3 })
	fmt.Printf("started again, it is in sync with all after %v\n", time.Since(start).Round(time.Millisecond))
}

func (c *benchCluster) restart(b *testing.B, at int) {
	b.Helper()
	c.nodes[at] = launchNode(b, c.configFiles[at])
	c.nodes[at].waitReady(b, time.Now())
}

// waitFor waits until there are at least count partitions and all of them match.
func (c *benchCluster) waitFor(b *testing.B, what string, count int, matches func(kadm.PartitionDetail) bool) {
	b.Helper()
	for start := time.Now(); time.Since(start) < 4*waitTimeout; time.Sleep(20 * time.Millisecond) {
		topics, err := c.admin.ListTopics(testContext(b))
		if err != nil {
			continue
		}
		matching, all := 0, 0
		for _, t := range topics {
			for _, p := range t.Partitions {
				all++
				if matches(p) {
					matching++
				}
			}
		}
		if matching == all && all >= count {
			return
		}
	}
	b.Fatal("timed out waiting until " + what)
}
