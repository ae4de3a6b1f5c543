//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// repairCluster has one partition of 1 KiB records in its segment files.
type repairCluster struct{ *cluster }

func repairValue(offset int64) []byte { return bytes.Repeat(fmt.Appendf(nil, "%016d", offset), 64) }

// newRepairCluster returns a stopped cluster.
func newRepairCluster(t testing.TB, records int64) *repairCluster {
	c := &repairCluster{newCluster(t, shortSessions).start(1, 2, 3)}
	c.createTopic("orders", 1, 3, "min.insync.replicas=3")
	client := newClient(t, c.node(1), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	produced := kgo.AbortingFirstErrPromise(client)
	for i := range records {
		client.Produce(ctx, &kgo.Record{Topic: "orders", Value: repairValue(i)}, produced.Promise())
	}
	must(t, produced.Err())
	c.stop(1, 2, 3)
	return c
}

func (c *repairCluster) firstSegment(node int32) string {
	return filepath.Join(c.dataDir(node), "orders-0", "00000000000000000000.log")
}

func (c *repairCluster) flipBit(node int32, at int64) {
	f, err := os.OpenFile(c.firstSegment(node), os.O_RDWR, 0)
	must(c.t, err)
	defer f.Close()
	p := []byte{0}
	if _, err = f.ReadAt(p, at); err == nil {
		_, err = f.WriteAt([]byte{p[0] ^ 1}, at)
	}
	must(c.t, err)
}

// read verifies the records in [from, end), and returns the longest wait for one.
func (c *repairCluster) read(from, end int64) (longest time.Duration) {
	start := map[string]map[int32]kgo.Offset{"orders": {0: kgo.NewOffset().At(from)}}
	client := newClient(c.t, c.nodes[0], kgo.ConsumePartitions(start), kgo.MetadataMinAge(250*time.Millisecond))
	defer client.Close()
	for ctx, last := testContext(c.t), time.Now(); from < end; {
		for _, r := range client.PollFetches(ctx).Records() {
			if r.Offset != from || !bytes.Equal(r.Value, repairValue(from)) {
				c.t.Fatalf("got offset %d with value %.16s, want %d", r.Offset, r.Value, from)
			}
			from, longest, last = from+1, max(longest, time.Since(last)), time.Now()
		}
		if ctx.Err() != nil {
			c.t.Fatalf("the consumer stopped at offset %d of %d", from, end)
		}
	}
	return longest
}

// No replica is intact, but each batch has a copy.
func TestClusterRepairsAllReplicas(t *testing.T) {
	t.Parallel()
	expectAlarms(t, `(DAMAGED|MISSING): .*orders-0|has corrupt replicas`)
	const records = 8000
	c := newRepairCluster(t, records)
	want := readFile(c.firstSegment(1))
	c.flipBit(1, 2<<20)
	must(t, os.Truncate(c.firstSegment(2), 5<<20))
	must(t, os.RemoveAll(filepath.Dir(c.firstSegment(3))))
	c.start(1, 2, 3)
	c.read(0, records)
	for _, n := range c.nodes {
		waitFor(t, n, "the repair", func() bool { return strings.Contains(n.stderr(), "REPAIRED: orders-0") })
	}
	for i, n := range c.nodes {
		n.stop(t) // a running broker may pad the last block of the file with zeros
		if readFile(c.firstSegment(int32(i+1))) != want {
			t.Errorf("the segment of broker %d differs after the repair", i+1)
		}
	}
}

func TestAcceptTheLossOfACorruptBatch(t *testing.T) {
	t.Parallel()
	expectAlarms(t, `(DAMAGED|DATA LOSS): .*orders-0|has corrupt replicas`)
	dir := t.TempDir()
	p := newProcedure(t, startBroker(t, dir))
	p.produce("other")
	p.run("produce", "orders", "-f", p.fileWith("the lost record\n"))
	for range 5 { // checkpoints have a copy of the last block
		p.produce("orders")
	}
	p.via.stop(t)
	file := filepath.Join(dir, "orders-0", "00000000000000000000.log")
	content := []byte(readFile(file))
	content[70] ^= 1
	must(t, os.WriteFile(file, content, 0o600))
	p.via = startBroker(t, dir)
	reader := startCLI(t, "consume", "orders", "-b", p.via.address())
	waitFor(t, p.via, "the way out in the status", func() bool {
		status, _, _ := runCLI(t, "cluster", "status", "-b", p.via.address())
		return strings.Contains(status, "barnabas cluster accept-loss\n  partitions: orders[0]")
	})
	reader.Kill()

	accept := func(code int, want string, args ...string) {
		t.Helper()
		requireCLI(t, code, want, append([]string{"cluster", "accept-loss", "-b", p.via.address()}, args...)...)
	}
	accept(exitFailed, "missing", "missing", "--yes")
	accept(exitOK, "nothing to accept", "other", "--yes")
	accept(exitUsage, "add --yes")
	accept(exitOK, `"topic":"orders","partition":0,"state":"no-copy","start":0,"end":1}`, "--dry-run", "--output", "json")
	accept(exitOK, "orders  0          0      0     1        no-copy", "orders:0", "--yes")
	p.await("cluster", "status")
	p.verify()
}

// BenchmarkRepair flips a bit near the end of the leader's first segment, in a partition of 2 GiB.
// It reports the longest wait of a consumer that reads across it, with and without the flip.
func BenchmarkRepair(b *testing.B) {
	const records, damaged = 2 << 20, 900 << 10
	expectAlarms(b, `DAMAGED: .*orders-0|has corrupt replicas`)
	c := newRepairCluster(b, records)
	for b.Loop() {
		c.start(1, 2, 3)
		intact := c.read(records-50000, records)
		topics, err := kadm.NewClient(newClient(b, c.nodes[0])).ListTopics(testContext(b), "orders")
		must(b, err)
		leader := topics["orders"].Partitions[0].Leader
		c.flipBit(leader, damaged<<10)
		b.ReportMetric(intact.Seconds(), "intact-wait-s")
		b.ReportMetric(c.read(damaged-30000, damaged+20000).Seconds(), "damaged-wait-s")
		var fetched float64
		waitFor(b, c.node(leader), "the leader's repair", func() bool {
			_, line, _ := strings.Cut(c.node(leader).stderr(), "REPAIRED: orders-0 is whole again, after fetching ")
			_, err := fmt.Sscan(line, &fetched)
			return err == nil && fetched > 0
		})
		b.ReportMetric(fetched/(1<<20), "fetched-MiB")
		c.stop(1, 2, 3)
	}
}
