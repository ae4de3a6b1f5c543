package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Broker 2 advertises an address that nothing listens on, like a broker behind a firewall. The
// status still has the controller's ISR. Once the broker has stopped, it can be unregistered.
func TestRealUnreachableBrokerIsUnregistered(t *testing.T) {
	t.Parallel()
	dir, ports := t.TempDir(), freePorts(t, 6)
	launch := func(id int, format string, values ...any) *broker {
		name := filepath.Join(dir, fmt.Sprint(id))
		text := fmt.Sprintf("node.id=%d\nlog.dirs=%s\n", id, filepath.ToSlash(name)) + fmt.Sprintf(format, values...) +
			"controller.listener.names=CONTROLLER\ninter.broker.listener.name=INSIDE\n" +
			"listener.security.protocol.map=OUTSIDE:PLAINTEXT,INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT\n"
		if err := os.WriteFile(name+".properties", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		b := launchNode(t, name+".properties")
		b.waitReady(t, time.Now())
		return b
	}
	first := launch(1, "listeners=OUTSIDE://localhost:%d,INSIDE://localhost:%d,CONTROLLER://localhost:%d\n",
		ports[0], ports[1], ports[2])
	second := launch(2, "process.roles=broker\ncontroller.quorum.bootstrap.servers=localhost:%d\n"+
		"listeners=OUTSIDE://localhost:%d,INSIDE://localhost:%[3]d\n"+
		"advertised.listeners=OUTSIDE://localhost:%d,INSIDE://localhost:%[3]d\n", ports[2], ports[3], ports[4], ports[5])
	run := func(code int, want string, args ...string) {
		t.Helper()
		p := startCLI(t, append(args, "-b", first.address())...)
		got := p.waitExit(t)
		if output := readFile(p.stdoutPath) + p.stderr(); got != code || !strings.Contains(output, want) {
			t.Errorf("%s: got exit code %d, want %d and %q:\n%s", args, got, code, want, output)
		}
	}
	inside := &broker{addresses: []string{fmt.Sprint("localhost:", ports[1])}}
	if _, err := kadm.NewClient(newClient(t, inside)).CreateTopic(testContext(t), 1, 2, nil, "orders"); err != nil {
		t.Fatal(err)
	}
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
