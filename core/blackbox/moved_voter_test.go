package blackbox

import (
	"strings"
	"testing"
	"time"
)

func TestMovedVoterReportsWhyItWaits(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	c.advance(5 * time.Second)
	moved := c.nodes[0]
	moved.crash(false)
	snapshot := moved.machine.Disk.LiveSnapshot()
	moved.useBootstrapServers(moved) // its former address
	moved.machine = c.Add(disk)
	moved.machine.Disk.Restore(snapshot)
	moved.start()
	c.advance(15 * time.Second)
	reason := moved.broker.Readiness().Waits
	for _, want := range []string{"address has changed", "n0:9093", "n1:9093", "controller.quorum.voters"} {
		if !strings.Contains(reason, want) || strings.Contains(reason, "recover-quorum") {
			t.Fatalf("got %q, want %q and no advice to rebuild the quorum", reason, want)
		}
	}

	moved.crash(false)
	moved.setConfig("controller.quorum.bootstrap.servers", "")
	moved.setConfig("controller.quorum.voters", "1@"+c.Network.HostOf(moved.machine.Node)+":9093,2@n1:9093,3@n2:9093")
	moved.start()
	c.awaitAllReady()
}
