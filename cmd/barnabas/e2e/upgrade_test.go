package e2e

import (
	"context"
	"flag"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

var upgradeFrom = flag.String("upgrade.from", "", "the binary of a released version, which TestUpgrade upgrades from and downgrades to")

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

// TestUpgrade does a rolling upgrade under load from a release to this version, and a rolling
// downgrade. In each, two brokers are stopped cleanly and one is killed. No acknowledged record may
// be lost or duplicated, and the group must keep consuming. .ci/parts/53-upgrade runs it.
func TestUpgrade(t *testing.T) {
	if *upgradeFrom == "" {
		t.Skip("-upgrade.from is not set; .ci/parts/53-upgrade runs this test")
	}
	c, released := newCluster(t, shortSessions), []string{*upgradeFrom}
	c.commands = [3][]string{released, released, released}
	c.timeout = 2 * waitTimeout
	c.start(1, 2, 3)
	createTopic(t, c.node(1), "orders", 1, 3)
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
	for _, to := range []struct{ what, binary string }{{"this version", binaryPath(t)}, {"the released version", *upgradeFrom}} {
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
			waitFor(t, c, fmt.Sprintf("progress of the clients when broker %d runs %s", id, to.what), func() bool {
				return load.acked.Load() >= ackedBefore+100 && read.Load() >= readBefore+100
			})
		}
		c.await("full ISRs", isInSync)
		t.Logf("all brokers run %s", to.what)
	}
	stop()
	clients.Wait()
	load.sendSync(0)
	load.verify(c.node(1))
	t.Logf("%d records were acknowledged, and the group has read %d", load.sent, read.Load())
	c.stop(1, 2, 3)
}
