//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

var (
	clusterKills      = flag.Int("cluster.kills", 20, "how often BenchmarkRealCluster kills the leader of a partition")
	clusterPartitions = flag.Int("cluster.partitions", 5000, "how many partitions BenchmarkRealCluster creates")
)

// benchCluster is three broker processes on one machine, with default timeouts. Each is the
// preferred leader of one partition of the topic "orders".
type benchCluster struct {
	*cluster
	eager    *kgo.Client // retries every 20 ms, and so measures the cluster's share of a failover
	standard *kgo.Client // has franz-go's default backoff and metadata age
}

func startBenchCluster(b *testing.B) *benchCluster {
	addresses, err := harness.Addresses(6)
	must(b, err)
	c := &benchCluster{cluster: newClusterAt(b, b.TempDir(), addresses[:3], addresses[3:]).start(1, 2, 3)}
	c.timeout = 4 * waitTimeout
	manual := kgo.RecordPartitioner(kgo.ManualPartitioner())
	c.eager = c.client(manual, kgo.ProducerLinger(0), kgo.RetryBackoffFn(backoff))
	c.standard, err = kgo.NewClient(kgo.SeedBrokers(c.seeds...), manual, kgo.AllowIdempotentProduceCancellation())
	must(b, err)
	b.Cleanup(c.standard.Close)
	c.createTopic("orders", 3, 3)
	return c
}

// failoverTimes holds the times from kill -9 to the next acknowledgement, for each client.
type failoverTimes struct{ eager, standard []time.Duration }

// killLeader kills the active controller or another broker, measures the failover of the partition
// that it leads, and returns the broker's ID.
func (c *benchCluster) killLeader(b *testing.B, isController bool, times *failoverTimes) int32 {
	c.await("full ISRs", isInSync, "orders")
	if _, err := c.admin.ElectLeaders(testContext(b), kadm.ElectPreferredReplica, nil); err != nil {
		b.Fatal(err)
	}
	victim, partition := c.controller(c.eager), int32(0)
	if !isController {
		victim = victim%3 + 1
	}
	c.await("the preferred leaders", func(p kadm.PartitionDetail) bool {
		if p.Leader == victim {
			partition = p.Partition
		}
		return p.Leader == p.Replicas[0]
	}, "orders")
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
	c.kill(victim)
	took := produce(start)
	times.eager, times.standard = append(times.eager, took[0]), append(times.standard, took[1])
	return victim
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
			c.start(c.killLeader(b, isController, &times[kind]))
		} else {
			fresh := startBenchCluster(b)
			fresh.killLeader(b, isController, &times[kind])
			fresh.eager.Close()
			fresh.standard.Close()
			fresh.kill(1, 2, 3)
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
//	go test -tags e2e ./cmd/e2e -run '^$' -bench '^BenchmarkRealCluster$' -benchtime 1x -timeout 30m
func BenchmarkRealCluster(b *testing.B) {
	c := startBenchCluster(b)
	measureFailover(b, c)

	start := time.Now()
	const topics = 10
	names := []string{"orders"}
	for i := range topics {
		names = append(names, fmt.Sprint("many-", i))
		_, err := c.admin.CreateTopic(testContext(b), int32(*clusterPartitions/topics), 3, nil, names[i+1])
		must(b, err)
	}
	created := time.Since(start)
	c.await("full ISRs", isInSync, names...)
	fmt.Printf("%d partitions with three replicas: created after %v, led and in sync after %v\n", *clusterPartitions, created.Round(time.Millisecond), time.Since(start).Round(time.Millisecond))
	for i, n := range c.nodes {
		fmt.Printf("broker %d: %d MiB at most\n", i+1, n.Memory("VmHWM")>>20)
	}
	start = time.Now()
	c.kill(3)
	c.await("other leaders", func(p kadm.PartitionDetail) bool { return p.Leader != 3 }, names...)
	fmt.Printf("after kill -9 of one broker others lead all of them after %v\n", time.Since(start).Round(time.Millisecond))
	start = time.Now()
	c.start(3)
	c.await("full ISRs", isInSync, names...)
	fmt.Printf("started again, it is in sync with all after %v\n", time.Since(start).Round(time.Millisecond))
}
