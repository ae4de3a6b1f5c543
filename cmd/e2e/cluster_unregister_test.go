//go:build e2e

package e2e

import (
	"fmt"
	"testing"
)

// Broker 2 advertises an address that nothing listens on, like a broker behind a firewall. The
// status still has the controller's ISR. Once the broker has stopped, it can be unregistered.
func TestRealUnreachableBrokerIsUnregistered(t *testing.T) {
	t.Parallel()
	ports := freePorts(t, 6)
	const common = "controller.listener.names=CONTROLLER\ninter.broker.listener.name=INSIDE\n" +
		"listener.security.protocol.map=OUTSIDE:PLAINTEXT,INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT\n" +
		"log.dirs=%s\nlisteners=OUTSIDE://localhost:%d,INSIDE://localhost:%d"
	first := launchNode(t, common+",CONTROLLER://localhost:%d\nnode.id=1", t.TempDir(), ports[0], ports[1], ports[2]).waitReady(t)
	second := launchNode(t, common+"\nnode.id=2\nprocess.roles=broker\ncontroller.quorum.bootstrap.servers=localhost:%d\n"+
		"advertised.listeners=OUTSIDE://localhost:%d,INSIDE://localhost:%[3]d", t.TempDir(), ports[3], ports[4], ports[2], ports[5]).waitReady(t)
	run := func(code int, want string, args ...string) {
		t.Helper()
		requireCLI(t, code, want, append(args, "-b", first.address())...)
	}
	createTopic(t, &broker{addresses: []string{fmt.Sprint("localhost:", ports[1])}}, "orders", 1, 2)
	run(exitViolation, "under-replicated 0\nbroker 2 is unreachable from here", "cluster", "status")
	run(exitFailed, "broker 2 is still running", "cluster", "unregister", "2")
	run(exitFailed, "broker 7 is not registered", "cluster", "unregister", "7")
	second.stop(t)
	run(exitOK, "still assigned 1 replica", "cluster", "unregister", "2")
	run(exitFailed, "INVALID_REPLICATION_FACTOR", "topic", "create", "new", "-r", "2")
	run(exitOK, "", "cluster", "reassign", "--drain", "2", "-r", "1", "--yes")
	run(exitOK, "under-replicated 0", "cluster", "status")
	first.stop(t)
}
