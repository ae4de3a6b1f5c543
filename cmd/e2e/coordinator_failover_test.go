//go:build e2e && unix

package e2e

import (
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The commands start while the cluster still names a killed broker as a coordinator. Three consecutive
// letters hash to all partitions of an internal topic, so each command depends on that broker.
func TestCommandsWaitForACoordinatorFailover(t *testing.T) {
	t.Parallel()
	c := &shardCluster{
		cluster: newCluster(t, "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3").start(1, 2, 3),
		words:   strings.NewReplacer(),
	}
	c.client() // creates the admin client
	p := newProcedure(t, c.node(1))
	c.createTopic("orders", 1, 3)
	p.run("produce", "orders", "-f", p.fileWith("record\n"))
	for group := range strings.FieldsSeq("a b c d e f g h i") {
		p.run("group", "reset", group, "--topic", "orders", "--to", "0", "--yes")
	}
	for id := range strings.FieldsSeq("x y z") {
		producer, err := kgo.NewClient(kgo.SeedBrokers(c.seeds...), kgo.TransactionalID(id))
		must(t, err)
		_, _, err = producer.ProducerID(testContext(t))
		producer.Close()
		must(t, err)
	}
	c.await("the followers", isInSync, "orders", "__consumer_offsets", "__transaction_state")

	c.kill(3)
	var commands sync.WaitGroup
	for _, line := range []string{
		"group reset a --to end --yes", "group reset b --to end --yes", "group reset c --to end --yes",
		"group delete d e f --yes", "group delete g h i --topic orders --yes", "group describe a b c", "group list",
		"transaction describe x y z", "transaction abort x y z --yes",
	} {
		commands.Go(func() { c.check(line, outcome{exitOK, ""}) })
	}
	commands.Wait()
	c.check("group list", outcome{exitOK, `\na .* 0\nb .* 0\nc .* 0\n([ghi] .* -\n)*$`})
}
