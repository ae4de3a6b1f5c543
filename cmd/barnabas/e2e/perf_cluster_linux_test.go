package e2e

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	clusterKills      = flag.Int("cluster.kills", 20, "how often BenchmarkRealCluster kills the leader of a partition")
	clusterPartitions = flag.Int("cluster.partitions", 5000, "how many partitions BenchmarkRealCluster creates")
)

// benchCluster is three broker processes on one machine, with default timeouts.
type benchCluster struct {
	configFiles []string
	nodes       []*broker
	admin       *kadm.Client
}

// BenchmarkRealCluster measures the failover time after a leader is killed, and the cost of
// thousands of partitions with three replicas. Run it on an idle machine:
//
//	go test ./cmd/barnabas/e2e -run '^$' -bench '^BenchmarkRealCluster$' -benchtime 1x -timeout 30m
func BenchmarkRealCluster(b *testing.B) {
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
	producer := newClient(b, c.nodes[0], kgo.SeedBrokers(addresses...), kgo.ProducerLinger(0))
	c.admin = kadm.NewClient(producer)
	if _, err := c.admin.CreateTopic(testContext(b), 1, -1, nil, "orders"); err != nil {
		b.Fatal(err)
	}
	var took []time.Duration
	for range *clusterKills {
		c.waitFor(b, "all replicas are in sync", 1, func(p kadm.PartitionDetail) bool { return len(p.ISR) == 3 })
		if err := producer.ProduceSync(testContext(b), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			b.Fatal(err)
		}
		topics, err := c.admin.ListTopics(testContext(b), "orders")
		if err != nil {
			b.Fatal(err)
		}
		at := topics["orders"].Partitions[0].Leader - 1
		start := time.Now()
		c.nodes[at].kill()
		if err := producer.ProduceSync(testContext(b), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			b.Fatal(err)
		}
		took = append(took, time.Since(start))
		c.restart(b, int(at))
	}
	slices.Sort(took)
	fmt.Printf("\nafter kill -9 of a leader the next record is acknowledged after %v in the median, %v at most, of %d\n",
		took[len(took)/2].Round(time.Millisecond), took[len(took)-1].Round(time.Millisecond), len(took))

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
	for start := time.Now(); time.Since(start) < 4*waitTimeout; pollSleep() {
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
