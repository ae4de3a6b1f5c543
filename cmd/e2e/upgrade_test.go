//go:build e2e

package e2e

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

var upgradeFrom = flag.String("upgrade.from", "", "the binary of the release that the upgrade tests start from")

func skipWithoutRelease(t *testing.T) {
	t.Helper()
	if *upgradeFrom == "" {
		t.Skip("-upgrade.from is not set; the parts upgrade and upgrade-older run this test")
	}
}

// consumeInGroup consumes and commits after every poll until ctx ends, and counts distinct records.
func consumeInGroup(ctx context.Context, t *testing.T, member *kgo.Client, read *atomic.Int64) {
	defer member.Close()
	for seen := make(map[string]bool); ctx.Err() == nil; read.Store(int64(len(seen))) {
		member.PollFetches(ctx).EachRecord(func(r *kgo.Record) { seen[string(r.Value)] = true })
		if err := member.CommitUncommittedOffsets(ctx); err != nil && ctx.Err() == nil {
			t.Logf("the group's offsets: %v", err)
		}
	}
}

// TestUpgrade does a rolling upgrade under load from a release to this version, a rolling downgrade,
// and the upgrade again, which it completes by raising the features. In each round, two brokers are
// stopped cleanly and one is killed. No acknowledged record may be lost or duplicated, and the group
// must keep consuming. .ci/parts/53-upgrade runs it.
func TestUpgrade(t *testing.T) {
	skipWithoutRelease(t)
	c, released := newCluster(t, shortSessions), []string{*upgradeFrom}
	c.commands = [3][]string{released, released, released}
	c.timeout = 2 * waitTimeout
	c.start(1, 2, 3)
	c.createTopic("orders", 1, 3)
	load := &orderLoad{t: t, client: c.client()}
	member := c.client(kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	var read atomic.Int64
	var clients sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	t.Cleanup(func() { load.client.Close(); clients.Wait() }) // Close unblocks a producer whose buffer is full
	clients.Go(func() { consumeInGroup(ctx, t, member, &read) })
	clients.Go(func() {
		for harness.Sleep(ctx, 2*time.Millisecond) == nil {
			load.send(1)
		}
	})
	defer stop()
	for _, to := range []struct{ what, binary string }{
		{"this version", binaryPath(t)}, {"the released version", *upgradeFrom}, {"this version again", binaryPath(t)},
	} {
		for id := int32(1); id <= 3; id++ {
			c.await("full ISRs", isInSync)
			ackedBefore, readBefore := load.acked.Load(), read.Load()
			if id == 2 {
				c.kill(id)
			} else {
				c.stop(id)
			}
			c.commands[id-1] = []string{to.binary}
			c.start(id)
			newProcedure(t, c.node(id)).await("cluster", "status")
			waitFor(t, c, fmt.Sprintf("progress of the clients when broker %d runs %s", id, to.what), func() bool {
				return load.acked.Load() >= ackedBefore+100 && read.Load() >= readBefore+100
			})
		}
		c.await("full ISRs", isInSync)
		t.Logf("all brokers run %s", to.what)
	}
	requireCLI(t, exitOK, "", "cluster", "feature", "upgrade", "-b", c.node(1).address())
	stop()
	clients.Wait()
	load.sendSync(100)
	load.verify(c.node(1))
	t.Logf("%d records were acknowledged, and the group has read %d", load.sent, read.Load())
	c.stop(1, 2, 3)
}

// TestRollBackOneBroker returns to the release three times: after plain writes, after incremental
// checkpoints, and after a transaction.
func TestRollBackOneBroker(t *testing.T) {
	skipWithoutRelease(t)
	dir := t.TempDir()
	releasedArgs := []string{"start", "--data", dir, "--set", smallJournal, "--listen", fmt.Sprint("localhost:", freePorts(t, 1)[0])}
	released := func() *broker { return launch(t, exec.Command(*upgradeFrom, releasedArgs...)).waitReady(t) }
	current := func(configs ...string) *broker {
		return startBroker(t, dir, setFlags(append(configs, smallJournal)...)...)
	}
	p := newProcedure(t, nil)
	use := func(b *broker, topics ...string) {
		t.Helper()
		p.via = b
		for _, topic := range topics {
			p.produce(topic)
		}
		p.verify()
		b.stop(t)
	}
	use(released(), "orders")
	use(current(), "orders")
	use(released(), "orders")

	use(current("journal.checkpoint.bytes=4096"), numbered("topic", 0, 8)...)
	use(released(), "orders")

	b := current("transaction.state.log.num.partitions=1")
	producer, err := kgo.NewClient(kgo.SeedBrokers(b.address()), kgo.TransactionalID("checkout"), kgo.DefaultProduceTopic("orders"))
	must(t, err)
	defer producer.Close()
	must(t, producer.BeginTransaction())
	must(t, producer.ProduceSync(testContext(t), kgo.StringRecord("transactional")).FirstErr())
	must(t, producer.EndTransaction(testContext(t), kgo.TryCommit))
	p.acked["orders"] = append(p.acked["orders"], "transactional")
	use(b)
	use(released(), "orders")
}
