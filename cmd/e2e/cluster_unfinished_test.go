//go:build e2e && unix

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A transaction whose coordinator is offline is not hanging: the coordinator may have decided to commit.
func TestRealCommandsWithoutALeader(t *testing.T) {
	t.Parallel()
	c := newCluster(t, shortSessions, "transaction.state.log.num.partitions=1").start(1, 2, 3)
	p := newProcedure(t, c.node(1))
	run := func(code int, want, command string) {
		t.Helper()
		requireCLI(t, code, want, append(strings.Fields(command), "-b", p.via.address())...)
	}
	c.createTopic("orders", 2, 1)
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.seeds...), kgo.TransactionalID("checkout"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	must(t, err)
	defer producer.Close()
	must(t, producer.BeginTransaction())
	must(t, producer.ProduceSync(testContext(t), &kgo.Record{Topic: "orders"}).FirstErr())
	id, _, err := producer.ProducerID(testContext(t))
	must(t, err)
	p.run("cluster", "reassign", "orders:0", "--to", "1", "--yes")
	p.run("cluster", "reassign", "orders:1", "__transaction_state", "--to", "3", "-r", "1", "--allow", "min-isr", "--yes")
	c.stop(3)

	run(exitFailed, "has no leader", fmt.Sprintf("transaction abort --partition orders:0 --producer %d --yes", id))
	run(exitFailed, "cannot tell whether", "transaction describe orders:0")
	run(exitFailed, "the list is incomplete", "transaction list")
	run(exitFailed, "orders[1]: LEADER_NOT_AVAILABLE", "topic trim orders --to end --yes")
	run(exitOK, "nothing to delete", "topic trim orders:0 --to 0 --yes")
	run(exitFailed, "--allow space,stall", "cluster reassign orders --drain 3 --yes")
}

// The leader hides trimmed records at once, but they return if a follower that still has them takes over.
func TestRealRepeatedTrimWaitsForFollowers(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "broker.session.timeout.ms=120000", "replica.lag.time.max.ms=120000").start(1, 2, 3)
	client := c.client()
	c.createTopic("orders", 1, 3)
	leader := c.await("the ISR", isInSync, "orders")
	p := newProcedure(t, c.node(leader))
	p.run("produce", "orders", "-f", p.fileWith("a\nb\nc"))
	controller := c.controller(client)
	follower := c.node(slices.DeleteFunc([]int32{1, 2, 3}, func(id int32) bool { return id == leader || id == controller })[0])
	follower.signal(t, syscall.SIGSTOP)
	trim := []string{"topic", "trim", "orders", "--to", "2", "--yes", "-b", p.via.address()}
	first := startCLI(t, trim...)
	waitFor(t, c, "the new start offset", func() bool {
		_, stderr, _ := runCLI(t, append(trim, "--dry-run")...)
		return strings.Contains(stderr, "nothing to delete")
	})
	first.Kill()
	requireCLI(t, exitFailed, "an earlier deletion is unfinished", trim...)
	follower.signal(t, syscall.SIGCONT)
	p.await("topic", "trim", "orders", "--to", "2", "--yes")
}
