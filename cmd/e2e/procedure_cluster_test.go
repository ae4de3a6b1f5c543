//go:build e2e

package e2e

import (
	"os"
	"testing"
)

// The broker that first had all records and offsets is decommissioned at the end.
func TestGrowAndDecommission(t *testing.T) {
	t.Parallel()
	configs := append(quickGroups, smallJournal)
	c := newCluster(t, append(configs, shortSessions, "min.insync.replicas=2")...)
	p := newProcedure(t, startBroker(t, c.dataDir(1), setFlags(configs...)...))
	p.produce("orders")
	p.run("consume", "orders", "--group", "shop", "-n", "100")
	p.via.stop(t)

	p.via = c.start(1).start(2, 3).node(2)
	p.run("cluster", "voter", "add", "2")
	p.run("cluster", "voter", "add", "3")
	p.run("cluster", "reassign", "-r", "3", "--yes")
	p.produce("orders")
	p.verify()

	p.run("config", "alter", "--broker", "1", "--set", "cordoned.log.dirs=*")
	p.run("cluster", "reassign", "--drain", "1", "-r", "2", "--yes")
	p.run("cluster", "voter", "remove", "1")
	c.stop(1)
	p.await("cluster", "unregister", "1")
	must(t, os.RemoveAll(c.dataDir(1)))
	p.await("cluster", "status")
	p.produce("orders")
	p.verify()
	p.wantValues(p.acked["orders"][100:], "consume", "orders", "--group", "shop", "-e")
}
