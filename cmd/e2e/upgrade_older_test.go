//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"barnabas/core/wire"
)

// The tests of releases before 0.9, which cannot run beside this one. .ci/parts/53-upgrade-older runs them.

var upgradeThrough = flag.String("upgrade.through", "", "the binary of release 0.9")

// startReleasedCluster starts three nodes of the release, and produces to the topic orders.
func startReleasedCluster(t *testing.T) (*cluster, *orderLoad) {
	t.Helper()
	skipWithoutRelease(t)
	c, released := newCluster(t, shortSessions), []string{*upgradeFrom}
	c.commands = [3][]string{released, released, released}
	c.timeout = 2 * waitTimeout
	c.start(1, 2, 3)
	c.createTopic("orders", 1, 3)
	load := &orderLoad{t: t, client: c.client()}
	load.sendSync(1000)
	c.await("full ISRs", isInSync)
	return c, load
}

// use sets the binary with which the nodes start from now on.
func (c *cluster) use(binary string, ids ...int32) {
	for _, id := range ids {
		c.commands[id-1] = []string{binary}
	}
}

// The last node is killed, so the metadata has its registration as a running broker of the release. Like
// any error, a report of an old node would fail the test.
func TestUpgradeStoppedCluster(t *testing.T) {
	c, load := startReleasedCluster(t)
	c.stop(1, 2)
	c.kill(3)
	c.use(binaryPath(t), 1, 2, 3)
	c.start(1, 2, 3).await("full ISRs", isInSync)
	p := newProcedure(t, c.node(1))
	p.await("cluster", "status")
	p.run("cluster", "feature", "upgrade")
	load.sendSync(100)
	load.verify(c.node(1))
	c.stop(1, 2, 3)
}

// The test makes each mistake, and then takes one of the two ways that the message names.
func TestOldPeerIsReported(t *testing.T) {
	expectAlarms(t, `runs a release before 0\.9`)
	c, load := startReleasedCluster(t)
	if *upgradeThrough == "" {
		t.Fatal("-upgrade.through is not set")
	}

	c.stop(1)
	c.use(binaryPath(t), 1)
	c.launch(1)
	waitFor(t, c, "the report of the old controller", func() bool {
		return strings.Contains(c.node(1).stderr(), wire.ErrOldRelease.Error())
	})
	load.sendSync(100)
	if c.node(1).isReady() {
		t.Fatalf("a node has joined a controller of the release:\n%s", c.stderr())
	}
	c.stop(1)
	c.use(*upgradeThrough, 1)
	c.start(1).await("full ISRs with release 0.9", isInSync)

	c.stop(1, 2, 3)
	c.use(binaryPath(t), 1, 2)
	c.launch(1, 2, 3)
	waitFor(t, c, "the report of the node that was left out", func() bool {
		return strings.Contains(c.node(1).stderr()+c.node(2).stderr(), fmt.Sprint("node 3 ", wire.ErrOldRelease))
	})
	c.kill(3)
	c.use(binaryPath(t), 3)
	c.start(3)
	c.node(1).waitReady(t)
	c.await("full ISRs", isInSync)
	load.sendSync(100)
	load.verify(c.node(1))
	c.stop(1, 2, 3)
}

func (b *broker) isReady() bool {
	_, err := os.Stat(b.readyFile)
	return err == nil
}
